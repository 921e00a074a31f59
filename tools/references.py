#!/usr/bin/env python3
"""Writes the pages of the manual that come from the program: commands, faults and Linux calls.

    tools/references.py PROGRAM [--check]

With --check it changes nothing, and exits with 1 if a page is out of date or the help has a gap.
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

DOCS = Path(__file__).resolve().parents[1] / "docs"

# These commands write files, serve or start a debugger. All others print a report.
WITHOUT_REPORT = {"new", "completion", "debug", "node"}

COMMANDS_HEAD = """\
# Commands

Every command with its `--help`. `tools/references.py` generates this page from the program.
"""

FAULTS_HEAD = """\
# Faults

Every line of a [schedule](schedules.md) that injects a fault. A search tries it if `--kinds` names
its kind. `partita faults APP` lists those that apply to one application or cluster file.
`tools/references.py` generates this page from the program.

| line | kind | what happens |
|---|---|---|
"""


def output_of(program: str, *arguments: str) -> str:
    return subprocess.run(
        [program, *arguments], check=True, stdout=subprocess.PIPE, text=True
    ).stdout


def commands_in(text: str) -> list[str]:
    listing = re.search(r"\n(Subcommands:|Commands ).*", text, re.S)
    return re.findall(r"\n  ([a-z][a-z-]*)", listing[0]) if listing else []


def help_texts(program: str, *command: str) -> Iterator[tuple[str, str]]:
    """The help of a command and of all commands below it."""
    text = output_of(program, *command, "--help")
    yield " ".join(command), text
    for each in commands_in(text):
        yield from help_texts(program, *command, each)


def gaps_in(command: str, text: str) -> Iterator[str]:
    """Options without a text of their own, and a report without --json."""
    entries = re.findall(r"^  (-\S+).*?(?:  +(\S.*))?$", re.sub(r"\n {8,}", "  ", text), re.M)
    uses = Counter(description for _, description in entries)
    for option, description in entries:
        if not description or uses[description] > 1:
            yield f"partita {command} {option} has no help text of its own"
    if "--json" not in dict(entries) and command not in WITHOUT_REPORT and not commands_in(text):
        yield f"partita {command} does not accept --json"


def commands_page(texts: dict[str, str]) -> str:
    page = COMMANDS_HEAD
    for command, text in texts.items():
        text = re.sub(r"  -h,--help .*\n(?: {30}.*\n)*", "", text).replace("Options:\n\n", "\n")
        lines = re.sub(r"\n\n+", "\n\n", text).strip().splitlines()
        page += f"\n## {command or 'partita'}\n\n"
        page += "".join(f"    {line}".rstrip() + "\n" for line in lines)
    return page


def faults_page(program: str) -> str:
    page = FAULTS_HEAD
    for fault in json.loads(output_of(program, "faults", "--json")):
        cells = f"`{fault['usage']}`", fault["kind"], fault["about"]
        page += "| " + " | ".join(cell.replace("|", "\\|") for cell in cells) + " |\n"
    legend = output_of(program, "faults").rpartition("\n\n")[2]
    return page + "\n" + "".join(f"    {line}\n" for line in legend.splitlines())


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("program", help="the program partita")
    parser.add_argument("--check", action="store_true", help="only compare")
    options = parser.parse_args()
    # The help would repeat a relative path.
    options.program = os.path.abspath(shutil.which(options.program) or options.program)
    try:
        texts = dict(help_texts(options.program))
    except (OSError, subprocess.CalledProcessError) as error:
        parser.exit(2, f"{parser.prog}: {error}\n")
    pages = {
        "common/commands.md": commands_page(texts),
        "common/faults.md": faults_page(options.program),
        "programs/linux-calls.md": output_of(options.program, "doctor", "--table"),
    }
    problems = [gap for command, text in texts.items() for gap in gaps_in(command, text)]
    for name, page in pages.items():
        if not options.check:
            (DOCS / name).write_text(page)
        elif (DOCS / name).read_text() != page:
            problems.append(f"docs/{name} is out of date; run tools/references.py PROGRAM")
    for problem in problems:
        print(problem, file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
