#!/usr/bin/env python3
"""Runs default searches on correct programs, and prints how often they raise a false alarm."""

import argparse
import json
import os
import shlex
import signal
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict
from pathlib import Path

sys.path.insert(1, str(Path(__file__).resolve().parents[1]))

from searches import Search, result_of  # noqa: E402
from searching import executable, pattern, positive  # noqa: E402
from suites import FOLDER, BuildError, Test, prepare, read_tests  # noqa: E402
from summary import (Row, format_cell, format_details, format_totals,  # noqa: E402
                     surprises_in, totals_of)

QUICK_PERCENT = 20


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/bench alarms", description=__doc__,
                                     exit_on_error=False)
    add = parser.add_argument
    add("--program", type=executable, help="the build to measure")
    add("--compare", type=executable, help="another build, which takes turns with it")
    add("--only", type=pattern, default="", help="only the tests whose SUITE/NAME matches")
    add("--percent", type=positive, help="of the usual budgets of trials and time")
    add("--seed", type=positive, default=1)
    add("--delay-max", help="the threshold of the measured build; default: its own")
    add("--jobs", type=positive, default=os.cpu_count(), help="searches at a time")
    add("--suites", type=Path, default=FOLDER.parents[1] / "build" / "alarms",
        help="the programs are built and kept here")
    add("--results", type=Path, help="kept here, so that a run resumes; default: SUITES/results")
    add("--quick", action="store_true", help="a few tests; none may raise an alarm")
    add("--packages", action="store_true", help="print the Debian packages that they need instead")
    add("--json", action="store_true")
    try:
        arguments = parser.parse_args()
    except argparse.ArgumentError as error:
        parser.exit(2, f"{parser.prog}: {error}\n")
    arguments.results = arguments.results or arguments.suites / "results"
    return arguments


def search_of(test: Test, build: Path, arguments: argparse.Namespace) -> Search:
    delay_max = arguments.delay_max if build == arguments.program else None
    percent = arguments.percent or (QUICK_PERCENT if arguments.quick else 100)
    return Search(test.suite.program_in(build), test, arguments.suites / test.suite.name,
                  arguments.seed, percent, delay_max, is_timed=not arguments.quick)


def measure(tests: list[Test], builds: list[Path],
            arguments: argparse.Namespace) -> dict[Path, list[Row]]:
    rows: dict[Path, list[Row]] = {build: [] for build in builds}
    pool = ThreadPoolExecutor(arguments.jobs)
    try:
        futures = {
            (test.name, build): pool.submit(
                result_of, search_of(test, build, arguments), arguments.results)
            for test in tests for build in builds}
        for test in tests:
            for build in builds:
                rows[build].append(Row(test, futures[test.name, build].result()))
            if not arguments.json:
                cells = "".join(f"{format_cell(rows[build][-1]):54}" for build in builds)
                print(f"{test.name:64}{cells}".rstrip(), flush=True)
    finally:
        pool.shutdown(cancel_futures=True)
    return rows


def print_report(rows: dict[Path, list[Row]], skipped: dict[str, str],
                 arguments: argparse.Namespace) -> None:
    if arguments.json:
        print(json.dumps([
            {"program": str(build), "totals": asdict(totals_of(own)), "skipped": skipped,
             "tests": {it.test.name: asdict(it.result) | {"outcome": it.outcome()} for it in own}}
            for build, own in rows.items()]))
        return
    for row in rows[arguments.program]:
        if details := format_details(row):
            search = search_of(row.test, arguments.program, arguments)
            print(f"\n{row.test.name}", *details, f"cd {shlex.quote(str(search.folder))}; "
                  f"{search.program.name} explore {shlex.join(search.arguments)}", sep="\n    ")
    for build, own in rows.items():
        print(f"\n{build}: {format_totals(totals_of(own))}")
    for name, reason in skipped.items():
        print(f"skipped {name}: {reason}")


def main() -> int:
    arguments = parse_arguments()
    tests = read_tests(arguments.only, arguments.quick)
    if not tests:
        print(f"tools/bench alarms: no test matches {arguments.only!r}", file=sys.stderr)
        return 2
    suites = {test.suite.name: test.suite for test in tests}
    if arguments.packages:
        print("\n".join(sorted({name for suite in suites.values() for name in suite.packages})))
        return 0
    if arguments.program is None:
        print("tools/bench alarms: expected --program", file=sys.stderr)
        return 2
    reasons = {name: prepare(suite, arguments.suites / name, arguments.program)
               for name, suite in suites.items()}
    skipped = {name: reason for name, reason in reasons.items() if reason}
    tests = [test for test in tests if test.suite.name not in skipped]
    builds: list[Path] = list(dict.fromkeys(filter(None, [arguments.program, arguments.compare])))
    rows = measure(tests, builds, arguments)
    print_report(rows, skipped, arguments)
    if arguments.quick:
        surprises = surprises_in(rows[arguments.program])
        sys.stderr.writelines(f"{it}\n" for it in surprises)
        return 1 if skipped or surprises else 0
    return 0 if tests and totals_of(rows[arguments.program]).is_acceptable else 1


if __name__ == "__main__":
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    try:
        sys.exit(main())
    except (BuildError, OSError) as error:
        sys.exit(f"tools/bench alarms: {error}")
    except KeyboardInterrupt:
        sys.exit("tools/bench alarms: interrupted; the same command resumes")
