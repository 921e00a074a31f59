// The `testRunner` of `partita test` for Jest. It runs jest-circus, and listens to its events.
"use strict";

const protocol = require("./partita_protocol.cjs");

/** Jest's packages need not be visible from the project. @returns {Function} */
function loadCircus() {
    let file = require.main.filename;
    for (const each of ["jest-cli", "jest-config", "jest-circus/runner"])
        file = require.resolve(each, {paths: [file]});
    const circus = require(file);
    return circus.default ?? circus;
}

/** @param {any} block a test or a `describe` @returns {string[]} */
const titlesOf = (block) => (block.parent ? [...titlesOf(block.parent), block.name] : []);

/** @param {any} block @returns {any[]} */
const testsIn = (block) => (block.type === "test" ? [block] : block.children.flatMap(testsIn));

/** @param {string} file @param {any} environment @returns {(event: any, state: any) => void} */
function listenerFor(file, environment) {
    const selected = new Set();
    /** @param {any} state */
    const select = (state) => {
        const selection = protocol.readSelection();
        if (!selection.retries) environment.global[Symbol.for("RETRY_TIMES")] = 0;
        const tests = testsIn(state.rootDescribeBlock);
        const matching =
            tests.filter((it) => state.testNamePattern?.test(titlesOf(it).join(" ")) ?? true);
        if (protocol.isListing) {
            protocol.list({tests: matching.map((it) => protocol.listed(file, titlesOf(it)))});
        } else {
            for (const each of matching)
                if (selection.has(protocol.nameOf(file, titlesOf(each)))) selected.add(each);
        }
        for (const each of tests)
            if (!selected.has(each)) each.mode = "skip";
    };
    return (event, state) => {
        if (event.name === "run_start") select(state);
        if (!selected.has(event.test)) return;
        const name = protocol.nameOf(file, titlesOf(event.test));
        if (event.name === "test_start") protocol.print("begins " + name);
        if (event.name === "test_fn_start") protocol.print("the body begins");
        if (event.name === "test_skip" || event.name === "test_todo")
            protocol.print("skipped " + name);
        if (event.name === "test_done")
            protocol.print((event.test.errors.length === 0 ? "passed " : "failed ") + name);
    };
}

/**
 * @type {(options: any, project: any, environment: any, runtime: any, file: string, send: any) =>
 *     any}
 */
module.exports = (options, project, environment, runtime, file, send) => {
    const earlier = environment.handleTestEvent?.bind(environment);
    const listener = listenerFor(file, environment);
    environment.handleTestEvent = (event, state) => {
        listener(event, state);
        return earlier?.(event, state);
    };
    return loadCircus()(options, project, environment, runtime, file, send);
};
