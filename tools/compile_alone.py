#!/usr/bin/env python3
"""Finds sources that compile only in a unity build, where they see their neighbours.

    tools/compile_alone.py BASE BUILD    those that the changes since commit BASE can have broken
    tools/compile_alone.py --all BUILD   all of them

BUILD has a compile_commands.json with one entry per source. tools/lint calls this in the root of
the checkout. Exit code 1 means that a source does not compile.

All sources take half an hour of processor, and a third of them include the usual headers. So a
changed header selects only the sources that have lost something through it: a header that it has
stopped including, a name that it has stopped mentioning, or a type that it has stopped defining.
"""

import functools
import hashlib
import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import tidy

INCLUDE = re.compile(r'^\s*#\s*include\s*[<"](?:\.\./)*([^>"]+)[>"]', re.MULTILINE)
NOT_CODE = re.compile(r'(?:#include|//)[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"', re.DOTALL)
DEFINED_TYPE = re.compile(r"\b(?:struct|class|union|enum)\s+(?:\[\[\w+\]\]\s+)?(\w+)[^;(){]*\{")


def names_in(text: str) -> set[str]:
    return set(re.findall(r"[A-Za-z_]\w*", NOT_CODE.sub(" ", text)))


def types_in(text: str) -> set[str]:
    """Those that it defines. A forward declaration keeps the name, but not the members."""
    return set(DEFINED_TYPE.findall(NOT_CODE.sub(" ", text)))


class Tree:
    """The C++ files of the checkout, and what they include."""

    def __init__(self) -> None:
        listed = tidy.git("ls-files", "--cached", "--others", "--exclude-standard", *tidy.PATTERNS)
        self.texts = {it: Path(it).read_text(errors="replace")
                      for it in listed.splitlines() if Path(it).exists()}
        self.included = {name: [self.resolve(name, it) for it in INCLUDE.findall(text)]
                         for name, text in self.texts.items()}

    @functools.cache
    def files_ending_in(self, spelling: str) -> list[str]:
        return [it for it in self.texts if f"/{it}".endswith(f"/{spelling}")]

    def resolve(self, includer: str, spelling: str) -> str:
        """The nearest file with that name. A header from outside the checkout keeps its name."""
        return max(self.files_ending_in(spelling), default=spelling,
                   key=lambda it: (len(os.path.commonpath([it, includer])), -len(it)))

    @functools.cache
    def closure(self, name: str) -> frozenset[str]:
        """The file, and all that it includes."""
        reached, pending = {name}, [name]
        while pending:
            further = set(self.included.get(pending.pop(), [])) - reached
            reached |= further
            pending += further
        return frozenset(reached)


def changes_since(base: str) -> dict[str, str]:
    """The former text of each file that differs; empty for a new one."""
    former = dict.fromkeys(
        tidy.git("ls-files", "--others", "--exclude-standard", *tidy.PATTERNS).splitlines(), "")
    for line in tidy.git("diff", "-M", "--name-status", base, "--", *tidy.PATTERNS).splitlines():
        status, *names = line.split("\t")
        if status != "D":
            former[names[-1]] = "" if status == "A" else tidy.git("show", f"{base}:{names[0]}")
    return former


def files_at_risk(tree: Tree, former: dict[str, str]) -> set[str]:
    selected = set(former)
    for header in (it for it in former if it.endswith(".hpp")):
        text = tree.texts[header]
        dropped = {tree.resolve(header, it)
                   for it in set(INCLUDE.findall(former[header])) - set(INCLUDE.findall(text))}
        lost_names = names_in(former[header]) - names_in(text)
        lost_names |= types_in(former[header]) - types_in(text)
        for name in (it for it in tree.texts if header in tree.closure(it)):
            has_lost_header = name.endswith(".cpp") and not dropped <= tree.closure(name)
            if has_lost_header or (lost_names and lost_names & names_in(tree.texts[name])):
                selected.add(name)
    return selected


def main() -> int:
    if len(sys.argv) != 3:
        print("tools/compile_alone.py: expected a commit or --all, and a build directory",
              file=sys.stderr)
        return 2
    build = Path(sys.argv[2]).resolve()
    commands = tidy.read_commands(build)
    tree = Tree()
    is_all = sys.argv[1] == "--all"
    selected = set(tree.texts) if is_all else files_at_risk(tree, changes_since(sys.argv[1]))
    names = sorted(it for it in selected if not tidy.NOT_CHECKED.match(it))
    (build / "alone").mkdir(exist_ok=True)

    def compiles(name: str) -> bool:
        flags = tidy.command_for(Path.cwd() / name, commands, build).flags
        inputs = [flags, [(it, tree.texts.get(it)) for it in sorted(tree.closure(name))], name]
        stamp = build / "alone" / hashlib.sha256(repr(inputs).encode()).hexdigest()
        if stamp.exists():
            return True
        result = subprocess.run(
            ["clang++", *flags, "-fsyntax-only", "-w", "-x", "c++", name],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
        if result.returncode == 0:
            stamp.touch()
        else:
            print(f"{name} does not compile alone:\n{result.stdout}", end="", flush=True)
        return result.returncode == 0

    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        results = list(pool.map(compiles, names))
    print(f"{sum(results)} of {len(names)} files compile alone")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
