#!/usr/bin/env python3
"""Searches current versions of real systems, and stores each result in bench/results/hunt.

systems.toml lists the systems, whose programs must be on the PATH. Exits with 1 if that file has no
cause for a failure. The counterexamples are in build/hunt/NAME.db."""

import argparse
import json
import re
import subprocess
import sys
import textwrap
import tomllib
from pathlib import Path
from typing import Any

sys.path.insert(1, str(Path(__file__).resolve().parents[1]))

from machine import ROOT, cpu_model  # noqa: E402
from metering import run_metered  # noqa: E402
from searching import executable, positive  # noqa: E402

SYSTEMS = tomllib.loads((ROOT / "bench/hunt/systems.toml").read_text(encoding="utf-8"))
REAL_SECONDS_MAX = 86_400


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


def excerpt_of(explanation: str) -> list[str]:
    """Its first lines, without the directories of this computer."""
    return textwrap.wrap(re.sub(r"(?<!\S)/\S*/", "", explanation), width=80, max_lines=5)


def search(name: str, arguments: argparse.Namespace) -> dict[str, Any]:
    """The processor time includes the shrinks."""
    file = ROOT / SYSTEMS[name]["file"]
    corpus = arguments.corpora.resolve() / f"{name}.db"
    corpus.parent.mkdir(parents=True, exist_ok=True)
    run = run_metered(
        [str(arguments.program), "explore", file.name, "--seed=1", "--jobs=1", "--keep-going",
         f"--budget={REAL_SECONDS_MAX}s", "--json", f"--corpus={corpus}"],
        file.parent, lambda seconds: seconds >= arguments.seconds, REAL_SECONDS_MAX)
    if not run.stdout:
        sys.stderr.write(run.stderr)
        sys.exit(2)
    corpus.with_suffix(".json").write_text(run.stdout, encoding="utf-8")
    result = json.loads(run.stdout)
    build = subprocess.check_output([arguments.program, "--version"], text=True).strip()
    return {
        "build": build, "processor": cpu_model(),
        "processor_seconds": round(run.samples[-1][1]),
        **{key: result[key] for key in ("trials", "inconclusive", "failing")},
        "operated": result["tested"].get("operated", {}),
        "failures": [
            {"id": it["id"], "trials": it["failures"], "kind": it["violation"]["kind"],
             "explanation": excerpt_of(it["violation"]["explanation"])}
            for it in result.get("bugs", [])]}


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
    arguments.results.mkdir(parents=True, exist_ok=True)
    status = 0
    for name in arguments.names:
        result = search(name, arguments)
        (arguments.results / f"{name}.json").write_text(
            json.dumps(result, indent=1) + "\n", encoding="utf-8")
        print(f"{name}: {result['trials']} trials, {result['failing']} failing", flush=True)
        for each in failures_without_cause(name, result):
            print(f"    no cause: partita why {each} --corpus {arguments.corpora / name}.db")
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
