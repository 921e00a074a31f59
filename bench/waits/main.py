"""Measures what a user waits for, what more cores bring, and how deep a search gets.

The whole takes several hours with --compare.
"""

import argparse
import json
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

sys.path.insert(1, str(Path(__file__).resolve().parents[1]))

import depth  # noqa: E402
import many_jobs  # noqa: E402
import sizes  # noqa: E402
import whole_wait  # noqa: E402
from measuring import Plan, Row, print_row  # noqa: E402
from searching import executable, pattern, positive  # noqa: E402

SHOP = ["python3-flask", "python3-redis", "python3-requests", "redis-server"]
# Each yields a heading and its rows, and comes with the packages that it needs.
PARTS: dict[str, tuple[Callable[[Plan], Iterator[Row]], list[str]]] = {
    "wait": (whole_wait.run, [*SHOP, "etcd-client", "etcd-server", "python3-kazoo", "zookeeper"]),
    "jobs": (many_jobs.run, [*SHOP, "postgresql"]),
    "model": (many_jobs.run_model, [*SHOP, "postgresql"]),
    "disk": (sizes.run_disk, []),
    "machines": (sizes.run_machines, []),
    "chains": (depth.run_chains, []),
    "nights": (depth.run_nights, SHOP)}


def main() -> None:
    parser = argparse.ArgumentParser(prog="tools/bench waits", description=__doc__)
    parser.add_argument("--program", type=executable, help=argparse.SUPPRESS)
    parser.add_argument("--packages", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("--part", action="append", choices=PARTS, help="default: all")
    parser.add_argument("--compare", type=executable, metavar="PROGRAM",
                        help="another build of partita, which takes turns with this one")
    parser.add_argument("--only", type=pattern, default="", metavar="REGEX",
                        help="in wait, jobs and model: the systems whose name contains it")
    parser.add_argument("--seeds", type=positive, default=3, metavar="N", help="default: 3")
    parser.add_argument("--quick", action="store_true", help="fewer systems and shorter searches")
    parser.add_argument("--json", action="store_true", help="the rows of each part")
    options = parser.parse_args()
    parts = options.part or list(PARTS)
    if options.packages:
        print(*sorted({name for it in parts for name in PARTS[it][1]}))
        return
    builds = [("this", options.program)] + ([("other", options.compare)] if options.compare else [])
    plan = Plan(builds, range(1, options.seeds + 1), options.only, options.quick)
    if options.json:
        print(json.dumps({name: list(PARTS[name][0](plan)) for name in parts}))
        return
    for name in parts:
        print(f"== {name}", flush=True)
        for row in PARTS[name][0](plan):
            print_row(row)


if __name__ == "__main__":
    main()
