"""Runs a command for a limited processor time, which includes that of all its descendants."""

import ctypes
import os
import signal
import subprocess
import tempfile
import time
from contextlib import suppress
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from typing import Callable

import psutil  # type: ignore

PR_SET_CHILD_SUBREAPER = 36
SAMPLE_SECONDS = 0.5
REAL_SECONDS_MAX = 1200  # after which the command must be stuck


@dataclass(frozen=True)
class Metered:
    stdout: str
    stderr: str
    samples: list[tuple[float, float]]  # real and processor seconds, from (0, 0) to the end
    was_stopped: bool

    def processor_seconds_at(self, real_seconds: float) -> float:
        for (start, before), (end, after) in pairwise(self.samples):
            if real_seconds <= end:
                return before + (after - before) * (real_seconds - start) / (end - start)
        return self.samples[-1][1]


def seconds_of_descendants() -> float:
    with_ended = os.times()
    total = with_ended.children_user + with_ended.children_system
    for each in psutil.Process().children(recursive=True):
        with suppress(psutil.Error):
            times = each.cpu_times()
            total += times.user + times.system + times.children_user + times.children_system
    return total


def reap_orphans(command: int) -> None:
    for each in psutil.Process().children():
        if each.pid != command:
            os.waitpid(each.pid, os.WNOHANG)


def run_metered(command: list[str], folder: Path, is_over: Callable[[float], bool],
                real_seconds_max: float = REAL_SECONDS_MAX,
                sample_seconds: float = SAMPLE_SECONDS,
                environment: dict[str, str] | None = None) -> Metered:
    """Sends SIGINT once `is_over(processor seconds)`. This process must have no other children."""
    # The time of an orphan would otherwise be added to that of process 1.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    earlier, start = seconds_of_descendants(), time.monotonic()
    samples, was_stopped = [(0.0, 0.0)], False
    with tempfile.TemporaryFile("w+") as output, tempfile.TemporaryFile("w+") as errors:
        with subprocess.Popen(command, cwd=folder, env=environment, stdin=subprocess.DEVNULL,
                              stdout=output, stderr=errors) as child:
            while child.returncode is None:
                with suppress(subprocess.TimeoutExpired):
                    child.wait(sample_seconds)
                reap_orphans(child.pid)
                # A process that ends during a sample may be missing from it.
                seconds = max(seconds_of_descendants() - earlier, samples[-1][1])
                samples.append((time.monotonic() - start, seconds))
                if child.returncode is None and not was_stopped and is_over(seconds):
                    child.send_signal(signal.SIGINT)
                    was_stopped = True
                if samples[-1][0] > real_seconds_max:
                    child.kill()
        output.seek(0)
        errors.seek(0)
        return Metered(output.read(), errors.read(), samples, was_stopped)
