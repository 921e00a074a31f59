// What the plug-ins of `partita test` for JavaScript share; see plugin.hpp.
"use strict";

const fs = require("fs");
const path = require("path");

// Tests may change both.
const directory = process.cwd();
const listFile = process.env.PARTITA_LIST;
const observes = process.env.PARTITA_OBSERVE !== undefined;

/** @typedef {{has: (name: string) => boolean, names: string[], retries: boolean}} Selection */
/** @type {Selection | undefined} */
let selection;

/** @returns {Selection} */
function readSelection() {
    if (selection === undefined) {
        const selects = listFile === undefined && !observes;
        const text = selects ? fs.readFileSync("/run/partita/test", "utf8") : "*\t0\t0";
        const fields = text.startsWith("*\t") ? text.split("\t") : ["*", "0", "0", text];
        const names = new Set(fields.slice(3));
        selection = {
            has: (name) => names.size === 0 || names.has(name),
            names: [...names],
            retries: fields[2] === "1",
        };
    }
    return selection;
}

/** @param {string} file @returns {string} */
const fileName = (file) => path.relative(directory, file);

/** Whether the file has a selected test. @param {string} file @returns {boolean} */
function isFileSelected(file) {
    const {names} = readSelection();
    return names.length === 0 || names.some((it) => it.startsWith(fileName(file) + "::"));
}

/** @param {string} file @param {string[]} titles of its groups and its own @returns {string} */
function nameOf(file, titles) {
    const name = `${fileName(file)}::${titles.join(" > ")}`;
    return name.replace(
        /[^ -\u{d7ff}\u{e000}-\u{10ffff}]/gu, (it) => JSON.stringify(it).slice(1, -1));
}

/** Bypasses the streams that runners capture. @param {string} line */
function print(line) {
    const bytes = Buffer.from(`\npartita: ${line}\n`);
    for (let offset = 0; offset < bytes.length;) {
        try {
            offset += fs.writeSync(1, bytes, offset);
        } catch (error) {
            if (error.code !== "EAGAIN") throw error;
        }
    }
}

/** @param {object} entry */
const list = (entry) => fs.appendFileSync(listFile, JSON.stringify(entry) + "\n");

/** @param {string} file @param {string[]} titles @returns {object} */
const listed = (file, titles) => ({
    name: nameOf(file, titles),
    file: fileName(file),
    title: titles.join(" "),
});

const isListing = listFile !== undefined;
const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];

// The runner loads this file before any process that it starts.
if (isListing && !process.env.NODE_TEST_CONTEXT && !fs.existsSync(listFile + ".variables"))
    fs.writeFileSync(listFile + ".variables", fs.readFileSync("/proc/self/environ"));

module.exports = {
    isListing,
    observes,
    command,
    readSelection,
    isFileSelected,
    nameOf,
    print,
    list,
    listed,
};
