#!/usr/bin/env python3
"""Finds sources that compile only in a unity build, where they see their neighbours.

    tools/compile_alone.py BASE BUILD PASSES    those that the changes since BASE can have broken
    tools/compile_alone.py --all BUILD PASSES   all of them

BUILD has a compile_commands.json with one entry per source. tools/lint calls this in the root of
the checkout. Exit code 1 means that a source does not compile. The directory PASSES remembers
those that do.

All sources take half an hour of processor, and a third of them include the usual headers. So a
changed header selects only the sources that have lost something through it: a header that it has
stopped including, a name that it has stopped mentioning, or a type that it has stopped defining.
"""

import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import tidy
from sources import INCLUDE, PATTERNS, Tree, git, is_current, read_checkout, stamp_of

NOT_CODE = re.compile(r'(?:#include|//)[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"', re.DOTALL)
DEFINED_TYPE = re.compile(r"\b(?:struct|class|union|enum)\s+(?:\[\[\w+\]\]\s+)?(\w+)[^;(){]*\{")


def names_in(text: str) -> set[str]:
    return set(re.findall(r"[A-Za-z_]\w*", NOT_CODE.sub(" ", text)))


def types_in(text: str) -> set[str]:
    """Those that it defines. A forward declaration keeps the name, but not the members."""
    return set(DEFINED_TYPE.findall(NOT_CODE.sub(" ", text)))


def changes_since(base: str) -> dict[str, str]:
    """The former text of each file that differs; empty for a new one."""
    former = dict.fromkeys(
        git("ls-files", "--others", "--exclude-standard", *PATTERNS).splitlines(), "")
    for line in git("diff", "-M", "--name-status", base, "--", *PATTERNS).splitlines():
        status, *names = line.split("\t")
        if status != "D":
            former[names[-1]] = "" if status == "A" else git("show", f"{base}:{names[0]}")
    return former


def dropped_headers(tree: Tree, name: str, former_text: str) -> set[str]:
    """A spelling that names no file now, next to one with its last part, has only moved."""
    current = set(tree.included[name])
    file_names = {Path(it).name for it in current if it in tree.texts}
    headers = {tree.resolve(name, it) for it in INCLUDE.findall(former_text)} - current
    return {it for it in headers if it in tree.texts or Path(it).name not in file_names}


def has_same_code(text: str, other: str) -> bool:
    return INCLUDE.sub("", text).split() == INCLUDE.sub("", other).split()


def files_at_risk(tree: Tree, former: dict[str, str]) -> set[str]:
    changed = {name for name, text in former.items()
               if not text or dropped_headers(tree, name, text)
               or not has_same_code(text, tree.texts[name])}
    selected = set(changed)
    for header in (it for it in changed if it.endswith(".hpp")):
        text = tree.texts[header]
        dropped = dropped_headers(tree, header, former[header])
        # What has moved to a header that it now includes is not lost.
        for added in set(INCLUDE.findall(text)) - set(INCLUDE.findall(former[header])):
            text += tree.texts.get(tree.resolve(header, added), "")
        lost_names = names_in(former[header]) - names_in(text)
        # Nor is a word that it has only used, such as a keyword or a function of another header.
        for included in tree.closure(header):
            lost_names -= names_in(tree.texts.get(included, ""))
        lost_names |= types_in(former[header]) - types_in(text)
        for name in (it for it in tree.texts if header in tree.closure(it)):
            has_lost_header = name.endswith(".cpp") and not dropped <= tree.closure(name)
            if has_lost_header or (lost_names and lost_names & names_in(tree.texts[name])):
                selected.add(name)
    return selected


def main() -> int:
    if len(sys.argv) != 4:
        print("tools/compile_alone.py: expected a commit or --all, and two directories",
              file=sys.stderr)
        return 2
    build = Path(sys.argv[2]).resolve()
    commands = tidy.read_commands(build)
    tree = read_checkout()
    is_all = sys.argv[1] == "--all"
    selected = set(tree.texts) if is_all else files_at_risk(tree, changes_since(sys.argv[1]))
    names = sorted(it for it in selected if not tidy.NOT_CHECKED.match(it))

    def compiles(name: str) -> bool:
        flags = tidy.command_for(Path.cwd() / name, commands, build).flags
        stamp = stamp_of(name, tree, (Path(__file__).read_text(), flags), Path(sys.argv[3]))
        if stamp.exists():
            return True
        result = subprocess.run(
            ["clang++", *flags, "-fsyntax-only", "-w", "-x", "c++", name],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
        if result.returncode != 0:
            print(f"{name} does not compile alone:\n{result.stdout}", end="", flush=True)
        elif is_current(tree):
            stamp.touch()
        return result.returncode == 0

    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        results = list(pool.map(compiles, names))
    print(f"{sum(results)} of {len(names)} files compile alone")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
