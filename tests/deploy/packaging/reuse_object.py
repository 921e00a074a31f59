#!/usr/bin/env python3
"""A compiler launcher for a project that uses Partita through add_subdirectory. If our own build
compiled an object with the same command, copies that object. Otherwise runs the compiler.

usage: reuse_object.py OUR-BUILD THEIR-BUILD COMPILER ARGUMENT...

A compiler cache would miss: CMake generates the unity sources at different paths in each build.
"""

import json
import shlex
import shutil
import subprocess
import sys
from pathlib import Path


def as_ours(command, ours, theirs):
    """Rewrites a command for our build: removes the folder `partita` and dependency files."""
    words = []
    left_out = 0
    for word in command:
        if left_out or word in ("-MD", "-MT", "-MF"):
            left_out = 0 if left_out else int(word != "-MD")
            continue
        words.append(word.removeprefix("partita/").replace(f"{theirs}/partita", ours))
    return words


def object_of(words, ours):
    """Returns the object that our build compiled with the same command, or None."""
    commands = Path(ours, "compile_commands.json")
    if "-o" not in words or not commands.exists():
        return None
    output = words[words.index("-o") + 1]
    for entry in json.loads(commands.read_text()):
        command = entry["command"]
        if f" -o {output} " in command and shlex.split(command) == words:
            return Path(ours, output)
    return None


def main():
    ours, theirs, *command = sys.argv[1:]
    known = object_of(as_ours(command, ours, theirs), ours)
    if known is None or not known.exists():
        sys.exit(subprocess.run(command, check=False).returncode)
    shutil.copyfile(known, command[command.index("-o") + 1])


main()
