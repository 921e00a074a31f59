// The reporter of `partita test` for Vitest. It selects the tests, and reports their results.
import {fileURLToPath} from "node:url";

import protocol from "./partita_protocol.cjs";

/** @param {any} task @returns {string[]} */
const titlesOf = (task) =>
    (!task || "filepath" in task ? [] : [...titlesOf(task.suite), task.name]);

/** @param {any} task @returns {any[]} */
const testsIn = (task) => (task.type === "suite" ? task.tasks.flatMap(testsIn) : [task]);

/**
 * A file must run only in the projects whose patterns match it. Early versions return only a list.
 * @param {any} project
 */
function selectFiles(project) {
    const glob = project.globTestFiles;
    project.globTestFiles = async (/** @type {any[]} */...words) => {
        const files = await glob.apply(project, words);
        if (Array.isArray(files)) return files.filter(protocol.isFileSelected);
        return {...files, testFiles: files.testFiles.filter(protocol.isFileSelected)};
    };
}

export default class {
    /** @param {any} vitest */
    onInit(vitest) {
        this.vitest = vitest;
        this.pattern = vitest.config.testNamePattern;
        const setUp = fileURLToPath(new URL("partita_vitest_setup.mjs", import.meta.url));
        for (const each of vitest.projects) {
            each.config.setupFiles = [...each.config.setupFiles, setUp];
            selectFiles(each);
        }
        if (!protocol.isListing) return;
        for (const each of [vitest, ...vitest.projects]) each.config.testNamePattern = /(?!)/;
        // Unless the user has set a seed, it is the time at which Vitest has read its settings.
        const {shuffle, seed} = vitest.config.sequence;
        const isDrawn = seed >= Math.floor(performance.timeOrigin) && seed <= Date.now();
        const shuffles = Number(Boolean(shuffle) && (seed === undefined || isDrawn));
        protocol.list({command: protocol.command, can_shuffle: 1, shuffles});
    }

    /** Vitest 3 calls both this and onTestRunEnd(). */
    onFinished() {
        if (this.hasEnded) return;
        this.hasEnded = true;
        const files = this.vitest.state.getFiles();
        for (const file of files.sort((one, other) => (one.filepath < other.filepath ? -1 : 1))) {
            const tests = testsIn(file).filter((it) => this.matches(titlesOf(it).join(" ")));
            if (protocol.isListing) {
                protocol.list(
                    {tests: tests.map((it) => protocol.listed(file.filepath, titlesOf(it)))});
                continue;
            }
            tests.sort(
                (one, other) => (one.result?.startTime ?? 0) - (other.result?.startTime ?? 0));
            for (const each of tests) this.report(file.filepath, each);
        }
    }

    onTestRunEnd() {
        this.onFinished();
    }

    /** Older versions begin a full name with a blank. @param {string} title @returns {boolean} */
    matches(title) {
        return !this.pattern || this.pattern.test(title) || this.pattern.test(" " + title);
    }

    /** @param {string} file @param {any} test */
    report(file, test) {
        const name = protocol.nameOf(file, titlesOf(test));
        const event = {pass: "passed", fail: "failed"}[test.result?.state] ?? "skipped";
        if (protocol.readSelection().has(name)) protocol.print(`${event} ${name}`);
    }
}
