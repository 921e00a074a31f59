#!/usr/bin/env python3
"""Writes the tables of RESULTS.md from the stored results in bench/results.

A table follows a line `<!-- table NAME -->`, and NAME is a key of TABLES below."""

import argparse
import re
import sys
from collections.abc import Callable, Iterator

import search_tables
import speed_tables
from stored_results import FOLDER, Row

TABLE = re.compile(r"^(<!-- table (\S+) -->\n)(?:\|.*\n)*", re.MULTILINE)
TABLES: dict[str, Callable[[], Iterator[Row]]] = {
    it.__name__.replace("_", "-"): it for it in (
        search_tables.blind_totals, search_tables.blind, search_tables.hunt,
        search_tables.planted_bugs, search_tables.false_alarms, search_tables.missed_bugs,
        search_tables.flaky_tests, speed_tables.search_rates, speed_tables.system_calls,
        speed_tables.suite_trials, speed_tables.crash_states, speed_tables.histories,
        speed_tables.exhaustive_searches, speed_tables.messages, speed_tables.actor_memory,
        speed_tables.sockets, speed_tables.commits, search_tables.changes, speed_tables.waits,
        speed_tables.sizes, speed_tables.jobs, search_tables.live_bugs, speed_tables.build_times,
        speed_tables.growth)}


def format_table(rows: Iterator[Row]) -> str:
    head, *body = ([f"{it:,}" if isinstance(it, int) else str(it) for it in row] for row in rows)
    return "".join(f"| {' | '.join(row)} |\n" for row in [head, ["---"] * len(head), *body])


def with_tables(page: str) -> str:
    return TABLE.sub(lambda it: it[1] + format_table(TABLES[it[2]]()), page)


def main() -> int:
    parser = argparse.ArgumentParser(prog="tools/bench tables", description=__doc__)
    parser.add_argument("--check", action="store_true", help="exit with 1 instead of writing")
    arguments = parser.parse_args()
    file = FOLDER / "RESULTS.md"
    page = file.read_text(encoding="utf-8")
    if not arguments.check:
        file.write_text(with_tables(page), encoding="utf-8")
    elif with_tables(page) != page:
        print("bench/RESULTS.md differs from bench/results; run tools/bench tables")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
