"""Measures each structure of the runtime at one size and at ten times that size."""

import json
import re
import statistics
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

FACTOR_MAX = 15
SECONDS_MAX = 120  # of one trial, on the clock
QUICK_DIVISOR = 100
HEADING = f"{'':<40} {'size':>10} {'s':>8} {'x 10, s':>8} {'MiB':>6} {'factor':>7}"

Figures = dict[str, Any]


def medians_of(command: list[Any], rounds: int, timeout: float | None = None) -> Figures:
    """Of each number in the JSON object that the command prints."""
    runs = [json.loads(subprocess.run(command, capture_output=True, text=True, check=True,
                                      timeout=timeout).stdout) for _ in range(rounds)]
    return {key: statistics.median(run[key] for run in runs) for key in runs[0]}


def measure_row(program: Path, name: str, size: int, rounds: int) -> Figures:
    try:
        small, large = (medians_of([program, name, str(it)], rounds, SECONDS_MAX)
                        for it in (size, 10 * size))
    except subprocess.TimeoutExpired:
        return {"size": size, "problem": f"stopped after {SECONDS_MAX} s"}
    except subprocess.CalledProcessError as error:
        return {"size": size, "problem": error.stderr.strip() or f"exit code {error.returncode}"}
    return {"size": size, **{key: [small[key], large[key]] for key in small},
            "factor": round(large["seconds"] / small["seconds"], 1)}


def measure(program: Path, only: str, rounds: int, is_quick: bool) -> Iterator[tuple[str, Figures]]:
    for line in subprocess.check_output([program], text=True).splitlines():
        size, name = line.split(" ", 1)
        if re.search(only, name):
            smaller = max(2, int(size) // QUICK_DIVISOR) if is_quick else int(size)
            yield name, measure_row(program, name, smaller, rounds)


def has_missed(row: Figures, is_quick: bool) -> bool:
    """The times of a quick run mean nothing."""
    return "problem" in row or (not is_quick and row["factor"] > FACTOR_MAX)


def line_of(name: str, row: Figures) -> str:
    start = f"{name:<40} {row['size']:>10,}"
    if "problem" in row:
        return f"{start} {row['problem']}"
    small, large = row["seconds"]
    return f"{start} {small:>8.3f} {large:>8.3f} {row['mebibytes'][1]:>6,.0f} {row['factor']:>7.1f}"
