#!/usr/bin/env python3
"""Searches current versions of real systems, and stores each result in bench/results/hunt.

systems.toml lists the systems, whose programs must be on the PATH. Exits with 1 if that file has no
cause for a failure. The counterexamples are in build/hunt/NAME.db."""

import argparse
import sys
import tomllib
from pathlib import Path
from typing import Any

sys.path.insert(1, str(Path(__file__).resolve().parents[1]))

from long_search import result_of, search, store  # noqa: E402
from machine import ROOT  # noqa: E402
from searching import executable, positive  # noqa: E402

SYSTEMS = tomllib.loads((ROOT / "bench/hunt/systems.toml").read_text(encoding="utf-8"))


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/bench hunt", description=__doc__)
    add = parser.add_argument
    add("names", nargs="*", metavar="NAME", help=f"default: {' '.join(SYSTEMS)}")
    add("--program", type=executable, help="the build that searches")
    add("--seconds", type=positive, default=1800, help="the processor time of each search")
    add("--results", type=Path, default=ROOT / "bench/results/hunt")
    add("--corpora", type=Path, default=ROOT / "build/hunt")
    add("--packages", action="store_true", help="print the Debian packages that they need instead")
    arguments = parser.parse_args()
    for name in set(arguments.names) - set(SYSTEMS):
        parser.exit(2, f"{parser.prog}: found {name}; expected some of {' '.join(SYSTEMS)}\n")
    arguments.names = arguments.names or list(SYSTEMS)
    return arguments


def failures_without_cause(name: str, result: dict[str, Any]) -> list[str]:
    explained = {each for cause in SYSTEMS[name].get("cause", []) for each in cause["failures"]}
    return [it["id"] for it in result["failures"] if it["id"] not in explained]


def main() -> int:
    arguments = parse_arguments()
    if arguments.packages:
        print(*{each for it in arguments.names for each in SYSTEMS[it].get("packages", [])})
        return 0
    if arguments.program is None:
        print("tools/bench hunt: expected --program", file=sys.stderr)
        return 2
    status = 0
    for name in arguments.names:
        report = search(arguments.program, ROOT / SYSTEMS[name]["file"], arguments.seconds,
                        arguments.corpora / f"{name}.db")
        result = result_of(arguments.program, report)
        store(arguments.results / f"{name}.json", result)
        print(f"{name}: {result['trials']} trials, {result['failing']} failing", flush=True)
        for each in failures_without_cause(name, result):
            print(f"    no cause: partita why {each} --corpus {arguments.corpora / name}.db")
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
