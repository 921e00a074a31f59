#!/usr/bin/env python3
"""Runs clang-tidy on the C++ code that differs from a commit. tools/lint calls it.

    tools/tidy.py BASE BUILD PASSES

BUILD has a compile_commands.json with one entry per source, and with the header checks. Run it in
the root of the checkout. Exit code 1 means that there are findings. Files that have passed are
remembered in the directory PASSES, and are checked again only after they, their headers or the
settings have changed.
"""

import itertools
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from sources import PATTERNS, git, is_current, read_checkout, stamp_of

# The files of this commit are older than the checks. Only their changed lines are checked, and
# without the static analyzer, which would spend its time on their other functions.
OLDER_FILES = "086d31c"

# Several files are compiled in one batch, which takes less than half the time.
BATCH_FILES_MAX = 16

# The lines that change only because a file has moved to another library.
MOVED_LINES = r"^(#include |$|(\}  // )?namespace partita)"
# Sources that must not compile or change, and those that need the code of other projects.
NOT_CHECKED = re.compile(
    r"tests/runtime/mistakes/|tests/compatibility/releases/|bench/peers/|bench/\w+_peer_\w+\.cpp"
    r"|bench/bugs/subjects/leveldb/repairs\.hpp")

# For programs under test, which the build compiles with commands of their own.
PLAIN_FLAGS = ("-std=c++20",)


@dataclass(frozen=True)
class File:
    """A changed source or header."""

    path: Path
    flags: tuple[str, ...]
    # Files of one target and folder can be compiled together. Empty for a program of its own.
    target: str
    # The first and last line of each change in an older file. None for any other file.
    lines: list[tuple[int, int]] | None


@dataclass(frozen=True)
class Command:
    """How the build compiles a source."""

    flags: tuple[str, ...]
    target: str


def read_commands(build: Path) -> dict[Path, Command]:
    commands: dict[Path, Command] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        words = shlex.split(entry["command"])
        output = words.index("-o")
        target = words[output + 1].partition(".dir/")[0]
        commands[Path(entry["file"])] = Command(tuple(words[1:output]), target)
    return commands


def command_for(path: Path, commands: dict[Path, Command], build: Path) -> Command:
    """The command of a source. A header gets that of its header check or of the nearest source."""
    if path in commands:
        return commands[path]
    if "arm64" in path.relative_to(Path.cwd()).parts:
        return command_for_arm64(path, commands)
    if path.suffix == ".cpp":
        return Command(PLAIN_FLAGS, "")
    library, _, name = str(path.relative_to(Path.cwd())).partition("/include/")
    header_check = build / library / "header_checks" / f"{name}.cpp"
    if header_check in commands:
        return commands[header_check]
    nearest = max(
        sorted(commands), key=lambda it: (len(os.path.commonpath([it, path])), -len(it.parts))
    )
    return commands[nearest]


def command_for_arm64(path: Path, commands: dict[Path, Command]) -> Command:
    """That of a source for x86-64 in the same place, with the other target."""
    twin = Path.cwd() / str(path.parent.relative_to(Path.cwd())).replace("arm64", "x86_64")
    sources = sorted(it for it in commands if it.is_relative_to(twin))
    flags = commands[sources[0]].flags if sources else PLAIN_FLAGS
    return Command((*flags, "--target=aarch64-linux-gnu", "-fcf-protection=none"), "")


def changed_lines(base: str) -> dict[str, list[tuple[int, int]]]:
    """The first and last line of each change, by file. Moving a file changes no line."""
    changes: dict[str, list[tuple[int, int]]] = {}
    name = ""
    pending: list[tuple[int, int]] = []  # the current change, until one of its lines has code
    options = ("-M", "-U0", "--no-prefix", "--diff-filter=d")
    for line in git("diff", *options, base, "--", *PATTERNS).split("\n"):
        if line.startswith("diff "):
            pending = []
        elif line.startswith("+++ "):
            name = line.removeprefix("+++ ").rstrip("\t")
        elif hunk := re.match(r"@@ \S+ \+(\d+),?(\d*) @@", line):
            first = int(hunk[1]) + (hunk[2] == "0")  # for a deletion, the line after it
            pending = [(first, first + max(int(hunk[2] or 1) - 1, 0))]
        elif pending and line.startswith(("+", "-")) and not re.match(MOVED_LINES, line[1:]):
            changes.setdefault(name, []).append(pending.pop())
    return changes


def changed_files(base: str, build: Path) -> list[File]:
    commands = read_commands(build)
    added = git("diff", "-M", "--name-only", "--diff-filter=A", OLDER_FILES, "--", *PATTERNS)
    newer = set(added.splitlines())
    files = []
    for name, lines in changed_lines(base).items():
        if not NOT_CHECKED.match(name):
            path = Path.cwd() / name
            command = command_for(path, commands, build)
            checked_lines = None if name in newer else lines
            files.append(File(path, command.flags, command.target, checked_lines))
    return files


def settings_of(file: File) -> object:
    """What decides about its findings, apart from the code."""
    paths = [Path(__file__), *(each / ".clang-tidy" for each in file.path.parents)]
    return file.flags, file.lines, [it.read_text() for it in paths if it.exists()]


def in_batches(files: list[File]) -> list[list[File]]:
    """The largest batches come first, so that the processors finish together."""
    groups: dict[object, list[File]] = {}
    for file in files:
        # An older file needs no analyzer, so it costs little and any number fit into a batch.
        folder = file.path.parent if file.lines is None else None
        groups.setdefault((file.target or file.path, file.flags, folder), []).append(file)
    batches = []
    for group in groups.values():
        sources = [file for file in group if file.path.suffix == ".cpp"]
        headers = [file for file in group if file.path.suffix != ".cpp"]
        batches.append(headers + sources[:BATCH_FILES_MAX])
        for start in range(BATCH_FILES_MAX, len(sources), BATCH_FILES_MAX):
            batches.append(sources[start:start + BATCH_FILES_MAX])
    return sorted(batches, key=len, reverse=True)


def write_unit(batch: list[File], scratch: Path) -> Path:
    """Writes a source that includes the batch, below copies of the settings that apply to it."""
    folder = batch[0].path.parent.relative_to(Path.cwd())
    shutil.rmtree(scratch, ignore_errors=True)
    (scratch / folder).mkdir(parents=True)
    for each in (folder, *folder.parents):
        if (each / ".clang-tidy").exists():
            shutil.copy(each / ".clang-tidy", scratch / each)
    # The analyzer follows included sources only from a file with such a name.
    unit = scratch / folder / "UnifiedSource.cpp"
    unit.write_text("".join(f'#include "{file.path}"  // NOLINT\n' for file in batch))
    return unit


def check(batch: list[File], headers: list[File], scratch: Path) -> bool:
    """Prints the findings, and returns whether there are none. The changed `headers` count too,
    because some findings in a template appear only where it is instantiated."""
    first = batch[0]
    is_one_source = len(batch) == 1 and first.path.suffix == ".cpp"
    unit = first.path if is_one_source else write_unit(batch, scratch)
    line_filter = [{"name": str(it.path), "lines": it.lines or []} for it in batch + headers]
    options = [f"--line-filter={json.dumps(line_filter)}"]
    if first.lines is not None:
        options.append("--checks=-clang-analyzer-*")
    result = subprocess.run(
        ["clang-tidy", "--quiet", "--header-filter=.*", *options, unit, "--", *first.flags],
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
    )
    if result.returncode != 0:
        print(result.stdout, end="", flush=True)
    return result.returncode == 0


def main() -> int:
    if len(sys.argv) != 4:
        print("tools/tidy.py: expected a commit and two directories", file=sys.stderr)
        return 2
    build = Path(sys.argv[2]).resolve()
    changed = changed_files(sys.argv[1], build)
    tree = read_checkout()
    stamps = {file.path: stamp_of(str(file.path.relative_to(Path.cwd())), tree, settings_of(file),
                                  Path(sys.argv[3])) for file in changed}
    files = [file for file in changed if not stamps[file.path].exists()]
    headers = [file for file in changed if file.path.suffix == ".hpp"]

    def check_and_remember(index: int, batch: list[File]) -> bool:
        has_passed = check(batch, headers, build / "batches" / str(index))
        if has_passed and is_current(tree):
            for file in batch:
                stamps[file.path].touch()
        return has_passed

    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        results = list(pool.map(check_and_remember, itertools.count(), in_batches(files)))
    print(f"clang-tidy has checked {len(files)} files; {len(stamps) - len(files)} passed earlier")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
