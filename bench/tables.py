#!/usr/bin/env python3
"""Writes the tables of RESULTS.md from the stored results in bench/results.

A table follows a line `<!-- table NAME -->`, and NAME is a key of TABLES below."""

import argparse
import json
import re
import sys
import tomllib
from pathlib import Path
from typing import Any, Callable, Iterator

from blind_reports import CONTESTANTS, STATUSES, Bug, reports, shown_bugs

FOLDER = Path(__file__).resolve().parent
TABLE = re.compile(r"^(<!-- table (\S+) -->\n)(?:\|.*\n)*", re.MULTILINE)

Row = list[object]


def hunt() -> Iterator[Row]:
    systems = tomllib.loads((FOLDER / "hunt/systems.toml").read_text(encoding="utf-8"))
    yield ["system", "minutes", "trials", "failing", "new defects", "known defects",
           "mistakes of the harness"]
    for name, system in systems.items():
        result = stored(f"hunt/{name}")
        labels = [it["label"] for it in system.get("cause", [])]
        yield [system["title"] + ("\\*" if system.get("is_new") else ""),
               round(result["processor_seconds"] / 60), result["trials"], result["failing"],
               *map(labels.count, ("new", "known", "harness"))]


def searched_bugs() -> list[Bug]:
    return [bug for bug in shown_bugs()
            if all(file_of(f"blind/{bug.version}-{it}").exists() for it in CONTESTANTS)]


def is_found(bug: Bug, contestant: str) -> bool:
    failures = stored(f"blind/{bug.version}-{contestant}")["failures"]
    return any(bug.name in it["bugs"] for it in failures)


def blind_totals() -> Iterator[Row]:
    statuses = [it["status"] for it in reports().values()]
    bugs = searched_bugs()
    yield ["reports", *reversed(STATUSES), "searched",
           *(f"found by the {it}" for it in CONTESTANTS)]
    yield [len(statuses), *map(statuses.count, reversed(STATUSES)), len(bugs),
           *(sum(is_found(bug, it) for bug in bugs) for it in CONTESTANTS)]


def blind() -> Iterator[Row]:
    yield ["version", "bug", *(each for it in CONTESTANTS for each in (it, "its trials"))]
    for bug in searched_bugs():
        cells = [each for it in CONTESTANTS
                 for each in ("found" if is_found(bug, it) else "",
                              stored(f"blind/{bug.version}-{it}")["trials"])]
        yield [bug.version.replace("-", " "), f"[{bug.about}]({bug.report})", *cells]


TABLES: dict[str, Callable[[], Iterator[Row]]] = {
    "blind-totals": blind_totals, "blind": blind, "hunt": hunt}


def file_of(name: str) -> Path:
    return FOLDER / "results" / f"{name}.json"


def stored(name: str) -> Any:
    return json.loads(file_of(name).read_text(encoding="utf-8"))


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
