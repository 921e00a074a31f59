"""Runs commands of Partita, and measures them."""

import ctypes
import json
import os
import resource
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
PR_SET_CHILD_SUBREAPER = 36

Row = list[object]


@dataclass(frozen=True)
class Plan:
    """What all parts of the benchmark share."""

    builds: list[tuple[str, Path]]  # this build, then the one that it is compared with
    seeds: range
    only: str
    is_quick: bool

    @property
    def program(self) -> Path:
        return self.builds[0][1]


@dataclass(frozen=True)
class Run:
    output: str
    code: int
    processor_seconds: float  # of all its processes
    seconds: float

    @property
    def report(self) -> Any:
        return json.loads(self.output)


def processor_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def measure(program: Path, folder: Path, *words: object) -> Run:
    """Adopts the processes that the command leaves behind, so that their time counts too."""
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    processor_start, start = processor_seconds(), time.monotonic()
    process = subprocess.run([str(it) for it in (program, *words)], cwd=folder, text=True,
                             stdin=subprocess.DEVNULL, capture_output=True, check=False)
    seconds = time.monotonic() - start
    with suppress(ChildProcessError):
        while True:
            os.wait()
    if process.returncode == 2:
        raise SystemExit(process.stderr.strip())
    return Run(process.stdout, process.returncode, processor_seconds() - processor_start, seconds)


@contextmanager
def copy_of(file: Path) -> Iterator[Path]:
    """A copy of the cluster file, with its folder and the files next to that."""
    with tempfile.TemporaryDirectory() as scratch:
        folder = Path(shutil.copytree(file.parent, Path(scratch) / file.parent.name))
        for each in file.parents[1].glob("*.py"):
            shutil.copy(each, scratch)
        yield folder / file.name


def print_row(cells: Row) -> None:
    texts = [f"{it:.2f}" if isinstance(it, float) else str(it) for it in cells]
    print(f"{texts[0]:<22}", *(f"{it:>11}" for it in texts[1:]), flush=True)
