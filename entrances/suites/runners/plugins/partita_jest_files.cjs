// The `testSequencer` of `partita test` for Jest. It selects the files, in the order of their
// names.
"use strict";

const protocol = require("./partita_protocol.cjs");

/** `--randomize` came with Jest 29.5. @returns {boolean} */
function canShuffle() {
    const file = require.resolve("jest-cli/package.json", {paths: [require.main.filename]});
    const [major, minor] = require(file).version.split(".").map(Number);
    return major > 29 || (major === 29 && minor >= 5);
}

module.exports = class {
    /** @param {any} [options] */
    constructor(options) {
        const hasSeed = protocol.command.some((it) => /^--seed(=|$)/.test(it));
        this.shuffles = Boolean(options?.globalConfig?.randomize) && !hasSeed;
    }

    /** @param {{path: string}[]} files @returns {{path: string}[]} */
    sort(files) {
        if (protocol.isListing) {
            protocol.list({
                command: protocol.command,
                can_shuffle: Number(canShuffle()),
                shuffles: Number(this.shuffles),
            });
        }
        const selected = files.filter((it) => protocol.isFileSelected(it.path));
        return selected.sort((one, other) => (one.path < other.path ? -1 : 1));
    }

    cacheResults() {}
};
