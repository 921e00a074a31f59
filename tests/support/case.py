"""The base class of tests that run programs through the command line.

The first argument of a script that imports it is the program `partita`. The script finds this
folder through PYTHONPATH.
"""
import errno
import itertools
import json
import os
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Sequence
from typing import Any

from seeds import until_failure, with_seed

PARTITA = os.path.abspath(sys.argv.pop(1))
ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAMS = ROOT / "tests" / "support" / "programs"
EXAMPLES = ROOT / "examples" / "processes"
IMPORTS = "import ctypes, os, socket, sys, time\n"
# What a search prints while it runs. Most of it depends on the speed of the computer.
PROGRESS = re.compile(
    r"^.*: ([\d,]+ (trials?, .* faults?|of .* failing)|shrinking, .* so far)\n"
    r"|^a trial violates .*\n(    .*\n)*shrinking it; .*\n", re.MULTILINE)
os.environ["PATH"] = "/usr/bin:/bin"
os.environ.pop("PYTHONPATH", None)  # not for the programs under test


def take_one_processor() -> socket.socket:
    """Spreads the tests that run together over the processors. The result holds the place.

    CTest's PROCESSOR_AFFINITY has no effect in Debian's build."""
    place, processors = socket.socket(socket.AF_UNIX), sorted(os.sched_getaffinity(0))
    for number in itertools.count():
        try:
            place.bind(f"\0partita-tests-{number}")
            break
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                raise
    os.sched_setaffinity(0, {processors[number % len(processors)]})
    return place


PLACE = take_one_processor() if os.environ.pop("PARTITA_ONE_PROCESSOR", None) else None


def with_details(words: Sequence[str]) -> list[str]:
    """Most tests check what a search has tried; check_output.py has the short results."""
    has_option = bool(words) and words[0] in ("explore", "doctor", "crash-test")
    return [words[0], "--verbose", *words[1:]] if has_option else list(words)


class Case(unittest.TestCase):
    maxDiff = None

    def setUp(self) -> None:
        os.chdir(self.enterContext(tempfile.TemporaryDirectory()))

    def partita(self, *words: str, code: int = 0) -> str:
        bounded = until_failure(words) if code == 1 else words
        command = [PARTITA, *with_details(with_seed(bounded))]
        result = subprocess.run(command, capture_output=True, text=True)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        return result.stdout + PROGRESS.sub("", result.stderr)

    def cluster(self, *lines: str) -> str:
        pathlib.Path("a.cluster").write_text("\n".join(["app processes", *lines]))
        return "a.cluster"

    def servers(self, *programs: str) -> str:
        """A cluster of Python programs that keep running."""
        for index, program in enumerate(programs):
            pathlib.Path(f"{index}.py").write_text(IMPORTS + program + "\ntime.sleep(1e6)\n")
        return self.cluster(*(f"node: python3 -u {index}.py" for index in range(len(programs))))

    def printed(self, file: str, *steps: str, seed: int | None = None) -> list[str]:
        """The lines that the nodes print."""
        words = [f"--with={it}" for it in steps] + ([] if seed is None else [f"--set=seed={seed}"])
        text = self.partita("run", file, "--set=logs=on", *words)
        return re.findall(r"^n\d prints (.*)  \(", text, re.MULTILINE)

    def doctor(self, program: str, code: int = 0) -> dict[str, Any]:
        words = ["doctor", "--json", "--", "python3", "-c", IMPORTS + program]
        return json.loads(self.partita(*words, code=code))
