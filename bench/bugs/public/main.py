#!/usr/bin/env python3
"""The slower tier: default searches for known bugs, which are recognised by their symptoms."""

import argparse
import json
import math
import os
import shlex
import shutil
import signal
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict
from pathlib import Path

sys.path.insert(1, str(Path(__file__).resolve().parents[2]))

from entries import COPY, Entry, prepare, read_entries  # noqa: E402
from searches import Result, Search, result_of, run  # noqa: E402
from searching import executable, pattern, positive  # noqa: E402
from summary import Row, format_cell, format_totals, totals_of  # noqa: E402

ACTOR_SEEDS = 20
PROGRAM_SEEDS = 3
CAMPAIGN_ACTOR_TRIALS = 100_000


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/bench bugs --public", description=__doc__,
                                     exit_on_error=False)
    add = parser.add_argument
    add("--program", type=executable, help="the build to measure")
    add("--compare", type=executable, help="another build, which takes turns with it")
    add("--actors", action="store_true", help="only the bugs of actors")
    add("--programs", action="store_true", help="only the bugs of programs")
    add("--unseen", action="store_true", help="only the bugs that the search was not tuned on")
    add("--only", type=pattern, default="", help="only the bugs whose name matches")
    add("--seeds", type=positive, help=f"default: {ACTOR_SEEDS}, for programs {PROGRAM_SEEDS}")
    add("--first-seed", type=positive, default=1, help="the other seeds follow it")
    add("--trials", type=positive, help="per search of actors; default: as `explore` decides")
    add("--budget", type=positive, default=180, help="seconds per search of programs")
    add("--jobs", type=positive, default=os.cpu_count(), help="searches at a time")
    add("--no-shrink", action="store_true", help="faster, but `needs` cannot be judged")
    add("--results", type=Path, default=COPY / "results", help="kept here, so that a run resumes")
    add("--floor", action="store_true", help="plain randomness in place of the default search")
    add("--speed", action="store_true", help="measure trials and operations per second instead")
    add("--campaign", action="store_true", help="print a campaign file of the searches instead")
    add("--packages", action="store_true", help="print the Debian packages that they need instead")
    add("--json", action="store_true")
    try:
        arguments = parser.parse_args()
    except argparse.ArgumentError as error:
        parser.exit(2, f"{parser.prog}: {error}\n")
    return arguments


def chosen_entries(arguments: argparse.Namespace) -> list[Entry]:
    tables = [name for name in ("actors", "programs", "unseen") if getattr(arguments, name)]
    tables = ["speed"] if arguments.speed else tables or ["actors", "programs"]
    return [entry for table in tables for entry in read_entries(table, arguments.only)]


def seeds_of(entry: Entry, arguments: argparse.Namespace) -> range:
    usual = PROGRAM_SEEDS if entry.is_program else ACTOR_SEEDS
    count = 1 if entry.is_control else arguments.seeds or usual
    return range(arguments.first_seed, arguments.first_seed + count)


def limit_of(entry: Entry, arguments: argparse.Namespace) -> tuple[str, ...]:
    floor = ("--floor",) if arguments.floor else ()
    if entry.is_program:
        return "--budget", f"{arguments.budget}s", *floor
    return ("--trials", str(arguments.trials), *floor) if arguments.trials else floor


def print_campaign(entries: list[Entry], arguments: argparse.Namespace) -> None:
    """A campaign has no budget of real time, so a search of programs gets two trials a second."""
    actor_trials = arguments.trials or CAMPAIGN_ACTOR_TRIALS
    for entry in entries:
        target = str(entry.directory / entry.subject) if entry.is_program else entry.target
        trials = 2 * arguments.budget if entry.is_program else actor_trials
        words = ["explore", target, *entry.options, "--trials", str(trials),
                 "--seeds", f"{arguments.first_seed}..{seeds_of(entry, arguments)[-1]}"]
        print(f"{shlex.join(words)}  # {entry.name}")


def measure_bugs(entries: list[Entry], builds: list[Path], arguments: argparse.Namespace) -> int:
    rows: dict[Path, list[Row]] = {build: [] for build in builds}
    pool = ThreadPoolExecutor(arguments.jobs)
    try:
        futures = {
            (entry.name, seed, build): pool.submit(
                result_of, Search(build, entry, seed, limit_of(entry, arguments)),
                arguments.results, not arguments.no_shrink)
            for entry in entries for seed in seeds_of(entry, arguments) for build in builds}
        for entry in entries:
            for build in builds:
                seeds = seeds_of(entry, arguments)
                results = [futures[entry.name, it, build].result() for it in seeds]
                rows[build].append(Row(entry, results))
            if not arguments.json:
                cells = "".join(f"{format_cell(rows[build][-1]):48}" for build in builds)
                print(f"{entry.name:22}{cells}".rstrip(), flush=True)
    finally:
        pool.shutdown(cancel_futures=True)
    totals = {build: totals_of(rows[build]) for build in builds}
    if arguments.json:
        print(json.dumps([
            {"program": str(build), "totals": asdict(totals[build]),
             "bugs": {row.entry.name: [asdict(it) for it in row.results] for row in rows[build]}}
            for build in builds]))
    else:
        for build in builds:
            print(f"{build}:\n    {format_totals(totals[build])}")
    own = totals[builds[0]]
    return 1 if own.false_alarms or own.errors else 0


def measure_speed(entries: list[Entry], builds: list[Path], arguments: argparse.Namespace) -> int:
    """The builds take turns on one core. A build that does not count operations is credited with as
    many per trial as the first."""
    os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
    rates: dict[str, list[dict[str, float]]] = {}
    for entry in entries:
        results: dict[Path, list[Result]] = {build: [] for build in builds}
        for seed in range(arguments.first_seed, arguments.first_seed + (arguments.seeds or 1)):
            for build in builds:
                search = Search(build, entry, seed, limit_of(entry, arguments))
                results[build].append(run(search, shrinks=False))
        errors = [it.violation for each in results.values() for it in each if it.outcome == "error"]
        if errors:
            print(f"{entry.name}: {errors[0]}", file=sys.stderr)
            return 1
        first = results[builds[0]]
        per_trial = sum(it.operations or 0 for it in first) / sum(it.trials for it in first)
        rates[entry.name] = [rate_of(results[build], per_trial) for build in builds]
        if not arguments.json:
            cells = "".join(f"{it['trials']:8.2f} trials/s {it['operations']:8.1f} operations/s"
                            for it in rates[entry.name])
            print(f"{entry.name:10}{cells}", flush=True)
    if arguments.json:
        print(json.dumps(rates))
    elif len(builds) > 1:
        ratios = [own["operations"] / other["operations"] for own, other in rates.values()]
        print(f"geometric mean: {math.prod(ratios) ** (1 / len(ratios)):.2f} times the operations")
    return 0


def rate_of(results: list[Result], operations_per_trial: float) -> dict[str, float]:
    seconds = sum(it.seconds for it in results)
    operations = sum(it.trials * operations_per_trial if it.operations is None else it.operations
                     for it in results)
    trials = sum(it.trials for it in results)
    return {"trials": trials / seconds, "operations": operations / seconds}


def main() -> int:
    arguments = parse_arguments()
    entries = chosen_entries(arguments)
    if not entries:
        print(f"tools/bench bugs: no bug matches {arguments.only!r}", file=sys.stderr)
        return 2
    if arguments.packages:
        print("\n".join(sorted({name for entry in entries for name in entry.packages}
                               | {"npm" for it in entries if it.npm and not shutil.which("npm")})))
        return 0
    prepare(entries)
    if arguments.campaign:
        print_campaign(entries, arguments)
        return 0
    if arguments.program is None:
        print("tools/bench bugs: expected --program", file=sys.stderr)
        return 2
    builds: list[Path] = list(dict.fromkeys(filter(None, [arguments.program, arguments.compare])))
    return (measure_speed if arguments.speed else measure_bugs)(entries, builds, arguments)


if __name__ == "__main__":
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit("tools/bench bugs: interrupted; the same command resumes")
