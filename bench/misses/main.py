#!/usr/bin/env python3
"""Runs default searches on broken programs, and prints which bugs they pass over in silence."""

import argparse
import json
import os
import shlex
import signal
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(1, str(Path(__file__).resolve().parents[1]))

from building import PACKAGES, BuildError, build  # noqa: E402
from searches import Outcome, Row, measure  # noqa: E402
from searching import executable, pattern, positive  # noqa: E402
from variants import ENTRANCES, FOLDER, TableError, Variant, select_variants  # noqa: E402

COLUMNS = (Outcome.FOUND, Outcome.EXCUSED, Outcome.MISSED, Outcome.LATER)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/bench misses", description=__doc__,
                                     exit_on_error=False)
    add = parser.add_argument
    add("--program", type=executable, help="the build to measure")
    add("--entrance", choices=ENTRANCES, action="append", help="default: all; may be repeated")
    add("--only", type=pattern, default="", metavar="VARIANT",
        help="only the variants whose name matches, and their correct systems")
    add("--jobs", type=positive, default=os.cpu_count(), help="searches at a time")
    add("--systems", type=Path, default=FOLDER.parents[1] / "build" / "misses",
        help="the programs are built and kept here")
    add("--quick", action="store_true", help="a few variants of each entrance")
    add("--verbose", action="store_true", help="print each result when it arrives")
    add("--json", action="store_true", help="the outcome of each variant")
    add("--packages", action="store_true", help="print the Debian packages that they need instead")
    try:
        return parser.parse_args()
    except argparse.ArgumentError as error:
        parser.exit(2, f"{parser.prog}: {error}\n")


def measure_all(variants: list[Variant], arguments: argparse.Namespace) -> list[Row]:
    folder = arguments.systems.resolve()
    build(variants, folder)
    rows = []
    pool = ThreadPoolExecutor(arguments.jobs)
    try:
        for row in pool.map(lambda it: measure(arguments.program, it, folder), variants):
            rows.append(row)
            if arguments.verbose:
                print(f"{row.variant.label:44}{row.outcome.value}", flush=True)
    finally:
        pool.shutdown(cancel_futures=True)
    return rows


def format_table(rows: list[Row]) -> str:
    broken = [row for row in rows if not row.variant.is_correct]
    groups = {name: [row for row in broken if row.variant.entrance == name]
              for name in dict.fromkeys(row.variant.entrance for row in rows)} | {"all": broken}
    lines = [f"{'entrance':12}variants" + "".join(f"  {it.value}" for it in COLUMNS)]
    for name, group in groups.items():
        counts = Counter(row.outcome for row in group)
        lines.append(f"{name:12}{len(group):8}"
                     + "".join(f"  {counts[it]:{len(it.value)}}" for it in COLUMNS))
    return "\n".join(lines)


def format_json(rows: list[Row]) -> str:
    return json.dumps({row.variant.label: row.outcome.value for row in rows})


def format_failure(row: Row, arguments: argparse.Namespace) -> str:
    variant = row.variant
    lines = [f"{row.outcome.value}: {variant.label}"]
    if not variant.is_correct:
        lines += [f"{variant.category}: {variant.about}",
                  "expected: " + ", or the excuse ".join([repr(variant.symptom), *variant.excuses])]
    lines += [f"result: {row.detail}", f"cd {shlex.quote(str(arguments.systems))}; "
              + shlex.join([str(arguments.program), *variant.arguments])]
    return "\n    ".join(lines)


def format_later(row: Row) -> str:
    if row.outcome is Outcome.LATER:
        return f"later: {row.variant.label} waits for {row.variant.later}"
    return f"now {row.outcome.value}: {row.variant.label}; remove its key `later`"


def main() -> int:
    arguments = parse_arguments()
    variants = select_variants(arguments.entrance or ENTRANCES, arguments.only, arguments.quick)
    if not variants:
        print(f"tools/bench misses: no variant matches {arguments.only!r}", file=sys.stderr)
        return 2
    if arguments.packages:
        print("\n".join(PACKAGES))
        return 0
    if arguments.program is None:
        print("tools/bench misses: expected --program", file=sys.stderr)
        return 2
    rows = measure_all(variants, arguments)
    failures = [row for row in rows if row.outcome in (Outcome.MISSED, Outcome.ALARM)]
    paragraphs = [*(format_failure(row, arguments) for row in failures),
                  "\n".join(format_later(row) for row in rows
                            if row.variant.later and row not in failures),
                  format_table(rows)]
    print(format_json(rows) if arguments.json else "\n\n".join(filter(None, paragraphs)))
    return 0 if all(row.is_expected for row in rows) else 1


if __name__ == "__main__":
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    try:
        sys.exit(main())
    except (BuildError, TableError, OSError) as error:
        sys.exit(f"tools/bench misses: {error}")
    except KeyboardInterrupt:
        sys.exit("tools/bench misses: interrupted")
