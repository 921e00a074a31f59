// Tests for the variants of the entrance `suite` that need a runner of JavaScript.
"use strict";

const assert = require("node:assert");
const fs = require("node:fs");
const {test} = require("node:test");
const {setTimeout} = require("node:timers/promises");

const hasBug = (name) => process.env.BUG === name;

test("writes the log", async () => {
    const written = fs.promises.writeFile("log.txt", "paid");
    await (hasBug("write-not-awaited") ? setTimeout(3) : written);
    assert(fs.existsSync("log.txt") && fs.statSync("log.txt").size > 0, "the log is empty");
});

test("adds (1 + 1)", () => assert(!hasBug("name-is-a-pattern"), "the sum is wrong"));
