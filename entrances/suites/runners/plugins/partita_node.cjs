// The plug-in of `partita test` for node:test, which has no way to list tests or to select one by
// its whole name. Each of its tests is an asynchronous resource, so a hook finds their class.
"use strict";

const {createHook, executionAsyncResource} = require("async_hooks");
const fs = require("fs");
const path = require("path");

const protocol = require("./partita_protocol.cjs");

// It starts a process for each file, unless the user has turned that off.
const isRunner = process.execArgv.includes("--test");
const kindOf = (/** @type {any} */ test) => test.constructor.name;

/** @param {any} test @returns {string[]} */
const titlesOf = (test) => (test.parent ? [...titlesOf(test.parent), test.name] : []);

/** @param {any} test @returns {string} */
function fileOf(test) {
    if (!isRunner) return process.argv[1];
    return test.parent.parent ? fileOf(test.parent) : test.entryFile ?? test.loc.file;
}

/** A subtest runs with its parent. @param {any} test @returns {boolean} */
function isOwnTest(test) {
    if (!test.parent || ["TestHook", "Suite", "FileTest"].includes(kindOf(test))) return false;
    return !test.parent.parent || kindOf(test.parent) === "Suite";
}

/** @param {any} test @param {() => Promise<void>} run */
async function runTest(test, run) {
    const file = fileOf(test);
    const name = protocol.nameOf(file, titlesOf(test));
    const isFiltered = test.skipped && /does not match pattern/.test(test.message);
    if (protocol.isListing && !isFiltered) tests.push(protocol.listed(file, titlesOf(test)));
    if (protocol.isListing || isFiltered || !protocol.readSelection().has(name)) {
        test.skipped = true;
        test.fn = () => {};
        return run();
    }
    const body = test.fn;
    test.fn = function(/** @type {any[]} */...words) {
        protocol.print("the body begins");
        return body.apply(this, words);
    };
    // The number of parameters says whether the test takes a callback.
    Object.defineProperty(test.fn, "length", {value: body.length});
    protocol.print("begins " + name);
    await run();
    const event = test.skipped || test.isTodo ? "skipped" : test.passed ? "passed" : "failed";
    return protocol.print(`${event} ${name}`);
}

/** @type {object[]} */
const tests = [];

const hook = createHook({
    init(id, type, trigger, resource) {
        if (type !== "Test") return;
        hook.disable();
        let prototype = Object.getPrototypeOf(resource);
        while (kindOf(prototype) !== "Test") prototype = Object.getPrototypeOf(prototype);
        const run = prototype.run;
        prototype.run = function(/** @type {any[]} */...words) {
            if (protocol.isListing && kindOf(this) === "TestHook") this.fn = () => {};
            const plain = () => run.apply(this, words);
            return isOwnTest(this) ? runTest(this, plain) : plain();
        };
    },
});

const stringOrComment = /("(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*')|\/\/.*|\/\*[^]*?\*\//g;

/**
 * A file that does not use node:test is one test as a whole, whatever its functions are called.
 * @param {string} entry @returns {boolean}
 */
function isPlainScript(entry) {
    const files = new Set([entry]);
    for (const file of files) {
        const text = fs.readFileSync(file, "utf8").replace(stringOrComment, "$1");
        if (/(require|import|from)[\s(]*["'`]node:test["'`]/.test(text)) return false;
        for (const [, name] of text.matchAll(/(?:require|import|from)[\s(]*["'](\.[^"']*)["']/g)) {
            const stem = path.resolve(path.dirname(file), name).replace(/\.js$/, "");
            const imported = ["", ".js", ".cjs", ".mjs", ".ts", "/index.js", "/index.ts"]
                                 .map((it) => stem + it)
                                 .find((it) => fs.existsSync(it) && fs.statSync(it).isFile());
            if (imported !== undefined) files.add(imported);
        }
    }
    return true;
}

/** Without isolation, the runner loads each file itself. A plain script is then empty. */
function skipPlainScripts() {
    const {registerHooks} = /** @type {any} */ (require("module"));
    const {pathToFileURL} = require("url");
    const root = executionAsyncResource();  // the parent of all tests has loaded this file
    const options = [...process.execArgv, process.env.NODE_OPTIONS].join(" ");
    if (registerHooks === undefined && /test-isolation[= ]none/.test(options))
        throw new Error("this Node.js cannot list tests without isolation; remove that option");
    registerHooks?.({
        load(/** @type {string} */ url, /** @type {any} */ context, /** @type {any} */ next) {
            const entry = root.entryFile;
            return entry && url === pathToFileURL(fs.realpathSync(entry)).href &&
                    isPlainScript(entry) ?
                {format: "module", source: "", shortCircuit: true} :
                next(url, context);
        },
    });
}

hook.enable();
if (protocol.isListing) {
    process.on("exit", () => {
        protocol.list({command: protocol.command, tests});
        // A file that fails while it loads does so in its trial too, and so does a threshold.
        process.exitCode = 0;
    });
    // Loading it would run that test on the real computer.
    if (!isRunner && isPlainScript(process.argv[1])) process.exit();
    if (isRunner) skipPlainScripts();
}
