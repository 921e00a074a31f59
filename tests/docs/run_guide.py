#!/usr/bin/env python3
"""Runs a page whose examples have their whole output, and checks or rewrites that output.

    run_guide.py [--write] PAGE.md FOLDER [NAME=VALUE ...]

The blocks are those of run_tutorial.py, but `...` stands for nothing. Numbers and ids depend on the
compiler and the day, so the check ignores them and the line breaks that they move. An id that a
command prints replaces the page's own in later commands.

The pages are written on Debian 12. Other versions of Python, Go or Git need other faults, so on
another system only the exit codes and the lines with a verdict must agree.
"""

import os
import pathlib
import platform
import re
import subprocess
import sys

from run_tutorial import BLOCK, PROGRESS, Disagreement, run_block

COMMAND = re.compile(r"^\$ ((?:.*\\\n)*.*)\n", re.MULTILINE)
ID = re.compile(r"\bpartita (?:why|replay) ([0-9a-f]{4,64})\b")
NUMBER = re.compile(r"\b(?:0x)?[0-9a-f]{4,}\b|\d[\d,.]*(?:\s+(?:ms|s|min)\b)?")
# A static C library selects its code by the processor, which changes the faults that are drawn.
PAGE_WITH_STATIC_PROGRAMS = "docs/guide/compose.md"
EFFECTS = re.compile(r"^effects .*(?:\n {11}.*)*", re.MULTILINE)
VERDICT = re.compile(r"^(?:verdict|property|kind|flaky|fixed):.*", re.MULTILINE)


def is_reference_system():
    release = platform.freedesktop_os_release()
    return (release.get("ID"), release.get("VERSION_ID")) == ("debian", "12")


def comparable(output, has_static_programs):
    if has_static_programs:
        output = EFFECTS.sub("effects", output)
    text = output if is_reference_system() else "\n".join(VERDICT.findall(output))
    # A count decides whether its noun has a plural.
    return re.sub(r"s\b", "", NUMBER.sub("0", text)).split()


class Page:
    def __init__(self, folder, environment, writes, has_static_programs):
        self.has_static_programs = has_static_programs
        self.folder, self.environment, self.writes = folder, environment, writes
        self.ids = {}  # from those of the page to those of this run

    def with_ids(self, text):
        return re.sub(r"\b[0-9a-f]{4,64}\b", lambda it: self.ids.get(it[0], it[0]), text)

    def run_command(self, command, expected):
        done = subprocess.run(["bash", "-c", command], cwd=self.folder, env=self.environment,
                              text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, check=False)
        output = PROGRESS.sub("", done.stdout).replace(str(self.folder), "/home/you/project")
        output = "".join(it.rstrip() + "\n" for it in output.splitlines())
        wanted = int(command.rpartition("# exit ")[2]) if "# exit " in command else 0
        if done.returncode != wanted:
            raise Disagreement(f"$ {command}\nexit {done.returncode}\n{output}")
        actual, written = (comparable(it, self.has_static_programs) for it in (output, expected))
        if not self.writes and actual != written:
            raise Disagreement(f"$ {command}\nexpected:\n{expected}but it prints:\n{output}"
                               "If that is right, run tools/guide.")
        self.ids.update(zip(ID.findall(expected), ID.findall(output)))
        return output

    def run_console(self, body):
        before, *parts = COMMAND.split(body)
        if before:
            raise Disagreement(f"console block: expected a line `$ COMMAND`, found {before!r}")
        text = ""
        for command, expected in zip(parts[::2], parts[1::2]):
            command = self.with_ids(command)
            text += f"$ {command}\n{self.run_command(command, expected)}"
        return text

    def run(self, path):
        """Returns the page with the output of this run."""
        text, result, end = path.read_text(), "", 0
        for block in BLOCK.finditer(text):
            body = block["body"]
            result += self.with_ids(text[end:block.start("body")])
            try:
                if block["info"] == "console":
                    body = self.run_console(body)
                else:
                    run_block(block["info"], body, self.folder, self.environment)
            except Disagreement as wrong:
                line = text.count("\n", 0, block.start()) + 1
                sys.exit(f"{path}:{line}: {wrong}")
            result += body
            end = block.end("body")
        if end == 0:
            sys.exit(f"{path}: no blocks")
        return result + self.with_ids(text[end:])


def main():
    writes = sys.argv[1] == "--write"
    name, folder, *pairs = sys.argv[1 + writes:]
    path, folder = pathlib.Path(name), pathlib.Path(folder).resolve()
    folder.mkdir(parents=True)
    environment = dict(os.environ, **dict(it.split("=", 1) for it in pairs))
    text = Page(folder, environment, writes, path.match(PAGE_WITH_STATIC_PROGRAMS)).run(path)
    if writes:
        path.write_text(text)
    print(f"{path}: {'written' if writes else 'agrees'}")


if __name__ == "__main__":
    main()
