// Runs in Vitest's worker before each file, for `partita test`. See partita_vitest.mjs.
import {beforeAll, beforeEach} from "vitest";

import protocol from "./partita_protocol.cjs";

/** @param {any} task @returns {string[]} */
const titlesOf = (task) =>
    (!task || "filepath" in task ? [] : [...titlesOf(task.suite), task.name]);

/**
 * Returns whether it has a selected test.
 * @param {any} task @param {string} file @param {string[]} titles @returns {boolean}
 */
function select(task, file, titles) {
    const selection = protocol.readSelection();
    const isSelected = task.type === "suite" ?
        task.tasks.filter((it) => select(it, file, [...titles, it.name])).length !== 0 :
        selection.has(protocol.nameOf(file, titles));
    if (!isSelected) task.mode = "skip";
    if (!selection.retries) task.retry = 0;
    return isSelected;
}

// The first parameter of this hook differs between versions, but the worker's state does not.
beforeAll(() => {
    const {file} = globalThis.__vitest_worker__.current;
    select(file, file.filepath, []);
});
beforeEach(({task}) => {
    protocol.print("begins " + protocol.nameOf(task.file.filepath, titlesOf(task)));
    protocol.print("the body begins");
});
