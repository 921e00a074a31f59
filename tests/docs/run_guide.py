#!/usr/bin/env python3
"""Runs the examples of a page in an empty folder, and checks or rewrites their whole output.

    run_guide.py [--write] PAGE.md FOLDER [NAME=VALUE ...]

NAME=VALUE pairs are put into the environment of the commands. Blocks are taken in order. A block
whose info string is

    LANGUAGE FILE       is the whole of that file
    diff FILE           changes it; each part begins with a line `@@`, and must match once
    console             has lines `$ COMMAND`, run by bash, each with all that it prints below it;
                        a command with a nonzero exit code must state it: `# exit 1`

The numbers and ids of programs depend on the compiler and the day, so the check ignores them and
the line breaks that they move. An id that a command prints replaces the page's own in later
commands.
The pages on actors and histories must agree exactly on any system, with their pictures.

The others are written on Debian 12, and on another system only the exit codes and the lines with a
verdict must agree. The same holds everywhere for a random search of programs, whose course depends
on the processor and on each library, and for all later commands that may show what it has found.
"""

import os
import pathlib
import platform
import re
import subprocess
import sys

BLOCK = re.compile(r"^```(?P<info>[^\n`]*)\n(?P<body>.*?)^```$", re.MULTILINE | re.DOTALL)
LANGUAGES = {"c", "cpp", "cmake", "go", "json", "python", "sh", "text", "yaml"}
# How many of these lines a command prints depends on the speed of the machine.
PROGRESS = re.compile(
    r"^\d+ (s|min): ([\d,]+ (trials?, .* faults?|of .* failing)|shrinking, .* so far)\n"
    r"|^a trial violates .*\n(    .*\n)*shrinking it; .*\n", re.MULTILINE)
COMMAND = re.compile(r"^\$ ((?:.*\\\n)*.*)\n", re.MULTILINE)
ID = re.compile(r" (?:why|replay) ([0-9a-f]{4,64})\b")
NUMBER = re.compile(r"\b(?:0x)?[0-9a-f]{4,}\b|\d[\d,.]*(?:\s+(?:ms|s|min)\b)?")
PROGRAM_SEARCH = re.compile(
    r"partita (test|maelstrom|explore\b.*(\.cluster|\.json|\.ya?ml| -- ))", re.DOTALL)
WITHOUT_CORPUS = re.compile(r"partita (check|crash-test|doctor|exhaust|run) (?!partita\.db)")
# These run no program under test.
EXACT_PAGES = ("docs/actors/*.md", "docs/tutorial/README.md", "docs/common/campaigns.md",
               "docs/common/checking.md", "docs/common/schedules.md")
PLOTS = pathlib.Path(__file__).resolve().parents[2] / "docs/plots"
VERDICT = re.compile(r"^(?:verdict|property|kind|flaky|fixed):.*", re.MULTILINE)


class Disagreement(Exception):
    pass


def is_reference_system():
    release = platform.freedesktop_os_release()
    return (release.get("ID"), release.get("VERSION_ID")) == ("debian", "12")


def is_exact(path):
    return any(path.match(it) for it in EXACT_PAGES)


def comparable(output, path, follows_seed):
    if is_exact(path):
        return output
    if follows_seed or not is_reference_system():
        output = "\n".join(VERDICT.findall(output))
    # A count decides whether its noun has a plural.
    return re.sub(r"s\b", "", NUMBER.sub("0", output)).split()


def apply_diff(path, diff):
    """Applies a diff without line numbers. Each hunk must match exactly once."""
    text = path.read_text()
    for hunk in diff.split("@@\n")[1:]:
        lines = hunk.splitlines()
        before = "".join(line[1:] + "\n" for line in lines if line[:1] != "+")
        after = "".join(line[1:] + "\n" for line in lines if line[:1] != "-")
        if text.count(before) != 1:
            raise Disagreement(f"{path.name}: this is there {text.count(before)} times:\n{before}")
        text = text.replace(before, after)
    path.write_text(text)


def write_file(info, body, folder):
    words = info.split()
    if len(words) == 2 and words[0] == "diff":
        apply_diff(folder / words[1], body)
    elif len(words) == 2 and words[0] in LANGUAGES:
        (folder / words[1]).parent.mkdir(parents=True, exist_ok=True)
        (folder / words[1]).write_text(body)
    else:
        raise Disagreement(f"block {info!r}: expected console, diff FILE, or a language and a FILE")


class Page:
    def __init__(self, path, folder, environment, writes):
        self.path, self.folder, self.environment, self.writes = path, folder, environment, writes
        self.ids = {}  # from those of the page to those of this run
        self.has_searched_programs = False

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
        self.has_searched_programs |= bool(PROGRAM_SEARCH.search(command))
        follows_seed = self.has_searched_programs and not WITHOUT_CORPUS.match(command)
        if not self.writes and (comparable(output, self.path, follows_seed)
                                != comparable(expected, self.path, follows_seed)):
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

    def run(self):
        """Returns the page with the output of this run."""
        text, result, end = self.path.read_text(), "", 0
        for block in BLOCK.finditer(text):
            body = block["body"]
            result += self.with_ids(text[end:block.start("body")])
            try:
                if block["info"] == "console":
                    body = self.run_console(body)
                else:
                    write_file(block["info"], body, self.folder)
            except Disagreement as wrong:
                line = text.count("\n", 0, block.start()) + 1
                sys.exit(f"{self.path}:{line}: {wrong}")
            result += body
            end = block.end("body")
        if end == 0:
            sys.exit(f"{self.path}: no blocks")
        return result + self.with_ids(text[end:])


def main():
    writes = sys.argv[1] == "--write"
    name, folder, *pairs = sys.argv[1 + writes:]
    path, folder = pathlib.Path(name), pathlib.Path(folder).resolve()
    folder.mkdir(parents=True)
    environment = dict(os.environ, **dict(it.split("=", 1) for it in pairs))
    text = Page(path, folder, environment, writes).run()
    if writes:
        path.write_text(text)
    elif is_exact(path):
        for picture in folder.glob("*.svg"):
            if picture.read_bytes() != (PLOTS / picture.name).read_bytes():
                sys.exit(f"{path}: {picture.name} has changed. If that is right, run tools/guide.")
    print(f"{path}: {'written' if writes else 'agrees'}")


if __name__ == "__main__":
    main()
