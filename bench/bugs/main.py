#!/usr/bin/env python3
"""Gives searches equal processor time for each bug, and prints how many they find."""

import argparse
import json
import os
import re
import shlex
import signal
import sys
from collections import Counter
from concurrent.futures import Executor, ProcessPoolExecutor
from dataclasses import asdict, dataclass, field
from itertools import repeat
from pathlib import Path

sys.path.insert(1, str(Path(__file__).resolve().parents[1]))

from building import BUILT, build, build_protocols  # noqa: E402
from changes import (JUDGES, Judging, draw_changes, measure_changes, print_verdicts,  # noqa: E402
                     read_finds)
from contest import Contestant, Search, problem_of_witness, result_of  # noqa: E402
from damage import count_damage, format_damage, has_marks  # noqa: E402
from mutating import BadInput  # noqa: E402
from scores import (Results, format_searches, format_shares, gained, median_trials,  # noqa: E402
                    shares_of)
from searching import executable, pattern, positive  # noqa: E402
from subjects import BUDGETS, NO_BUG, Bug, read_subjects  # noqa: E402


@dataclass(frozen=True)
class Form:
    budgets: dict[str, int]  # by group
    seeds: int
    only: str = ""
    counts_work: bool = False
    # By group: its share of the finds that a seed must have on average.
    finds_min: dict[str, int] = field(default_factory=dict)


FULL = Form(BUDGETS, seeds=3)
RACES = Form(BUDGETS, seeds=3, only="^(threads|goroutines)/")
TUNE = Form({"mutants": 12, "actors": 5, "races": 5}, seeds=2)
# A search finds each of these with some seeds, so their number shows a loss. A seed finds about 12.
QUICK_BUGS = [
    "etcd-raft/(read-by-lease|heartbeat-commits-unmatched|half-is-a-quorum|snapshot-not-synced)",
    "leveldb/(recovery-flush-error-ignored|deletion-marker-dropped-early)",
    "pysyncobj/discarded-succeeds",
    "multi-paxos/(promise-ends-at-gap|proposals-survive-ballot)",
    "viewstamped/(transfer-keeps-normal-view|recovery-without-normal-view)",
    "zab/follower-epoch-in-memory",
    "threads/(stack-tag|queue-batch|barrier-join|table-resize)",
    "goroutines/router-relock"]
QUICK = Form({"mutants": 10_000_000, "actors": 12_000_000, "races": 5_000_000}, seeds=2,
             only="|".join(QUICK_BUGS), counts_work=True,
             finds_min={"mutants": 4, "actors": 3, "races": 3})


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/bench bugs", description=__doc__,
                                     exit_on_error=False)
    add = parser.add_argument
    add("--program", type=executable, help="the build to measure")
    add("--compare", type=executable, help="another build, which takes turns with it")
    add("--floor", action="store_true", help="also measure plain randomness")
    add("--variant", type=shlex.split, action="append", default=[], metavar="OPTIONS",
        help="also measure the build with these options, as in --variant='--examine 0'")
    add("--only", type=pattern, default="", help="only the open bugs whose name matches")
    add("--seeds", type=positive, help=f"default: {FULL.seeds}")
    add("--first-seed", type=positive, default=1, help="the other seeds follow it")
    add("--jobs", type=positive, default=len(os.sched_getaffinity(0)), help="searches at a time")
    add("--results", type=Path, default=BUILT / "results", help="kept here, so that a run resumes")
    add("--judge", choices=JUDGES, action="append", help="for --changes; default: all")
    add("--json", action="store_true")
    add("--packages", action="store_true", help="print the Debian packages that it needs instead")
    add = parser.add_mutually_exclusive_group().add_argument
    add("--tune", dest="form", action="store_const", const=TUNE, default=FULL,
        help="the open bugs, in ten minutes of two cores for each contestant")
    add("--races", dest="form", action="store_const", const=RACES,
        help="only the races, with the sealed ones; five minutes for each contestant")
    add("--quick", dest="form", action="store_const", const=QUICK,
        help="some minutes of counted work; exit 1 if the search finds too few")
    add("--witnesses", action="store_true", help="check the witness of each bug instead")
    add("--damage", action="store_true", help="count how often differing replicas are noticed")
    add("--changes", type=positive, metavar="N",
        help="count how many of N guilty and N innocent changes fail next to an open bug")
    try:
        return parser.parse_args()
    except argparse.ArgumentError as error:
        parser.exit(2, f"{parser.prog}: {error}\n")


def chosen_bugs(arguments: argparse.Namespace) -> list[Bug]:
    """With the controls, whose names end in `/none`. A selection has no sealed bug."""
    has_controls = arguments.form in (FULL, RACES) and not (
        arguments.witnesses or arguments.damage or arguments.changes)
    is_whole = arguments.witnesses or (has_controls and not arguments.only)
    bugs = [bug for subject in read_subjects()
            for bug in subject.bugs + ([subject.control] if has_controls else [])
            if (is_whole or not bug.is_sealed) and re.search(arguments.only, bug.name)
            and re.search(arguments.form.only, bug.name)
            and (has_marks(bug) or not arguments.damage)
            and (subject.group == "mutants" or not arguments.changes)]
    if not bugs:
        raise BadInput(f"no open bug matches {arguments.only!r}")
    return bugs


def contestants_of(arguments: argparse.Namespace) -> list[Contestant]:
    if arguments.program is None:
        raise BadInput("expected --program")
    contestants = [Contestant("search", arguments.program)]
    if arguments.compare:
        contestants.append(Contestant("other build", arguments.compare))
    if arguments.floor:
        contestants.append(Contestant("floor", arguments.program, ("--floor",)))
    return contestants + [Contestant(shlex.join(options), arguments.program, tuple(options))
                          for options in arguments.variant]


def check_witnesses(pool: Executor, contestant: Contestant, bugs: list[Bug]) -> int:
    failed = 0
    for bug, problem in zip(bugs, pool.map(problem_of_witness, repeat(contestant), bugs)):
        if problem:
            print(f"{bug.name}: {problem}", flush=True)
            failed += 1
    print(f"{len(bugs) - failed} of {len(bugs)} witnesses show their bugs")
    return 1 if failed else 0


def measure_damage(pool: Executor, contestants: list[Contestant], bugs: list[Bug],
                   seeds: range) -> int:
    for each in contestants:
        futures = [(bug, pool.submit(count_damage, each, bug, seed))
                   for bug in bugs for seed in seeds]
        for name in dict.fromkeys(bug.subject.name for bug in bugs):
            counts: Counter[tuple[str, bool]] = sum(
                (it.result() for bug, it in futures if bug.subject.name == name), Counter())
            print(f"{each.name}, {name}: violated are {format_damage(counts)}", flush=True)
    return 0


def seeds_of(arguments: argparse.Namespace) -> range:
    first: int = arguments.first_seed
    return range(first, first + (arguments.seeds or arguments.form.seeds))


def run_searches(pool: Executor, contestants: list[Contestant], bugs: list[Bug],
                 arguments: argparse.Namespace) -> dict[str, Results]:
    """The contestants take turns, so that a slow hour of the computer affects all alike."""
    form: Form = arguments.form
    seeds = seeds_of(arguments)
    futures = {
        (bug.name, each): [
            pool.submit(result_of, Search(each, bug, seed, form.budgets[bug.subject.group],
                                          form.counts_work), arguments.results)
            for seed in (seeds[:1] if bug.own_name == NO_BUG else seeds)]
        for bug in bugs for each in contestants}
    results: dict[str, Results] = {each.name: {} for each in contestants}
    width = 6 * len(seeds) + 6
    if not arguments.json:
        print(" " * 44 + "".join(f"{name:>{width}}" for name in results))
    for bug in bugs:
        for each in contestants:
            results[each.name][bug.name] = [it.result() for it in futures[bug.name, each]]
        if not bug.is_sealed and not arguments.json:
            cells = (f"{format_searches(it[bug.name]):>{width}}" for it in results.values())
            print(f"{bug.name:44}{''.join(cells)}", flush=True)
    return results


def problems_in(bugs: list[Bug], results: Results) -> list[str]:
    """Neither depends on the bug, so they are named by their subjects."""
    problems = [f"{each.outcome} in {bug.subject.name}: {each.text}"
                for bug in bugs for each in results[bug.name] if each.outcome in ("alarm", "error")]
    return problems + [f"the control of {bug.subject.name} has inconclusive trials" for bug in bugs
                       if bug.own_name == NO_BUG and results[bug.name][0].inconclusive]


def finds_min_of(bugs: list[Bug], form: Form) -> int:
    """Nothing is expected of a group if the selection leaves out some of its bugs."""
    partial = {subject.group for subject in read_subjects() for bug in subject.bugs
               if re.search(form.only, bug.name) and not bug.is_sealed and bug not in bugs}
    return sum(count for group, count in form.finds_min.items() if group not in partial)


def report(entries: list[Bug], results: dict[str, Results], arguments: argparse.Namespace) -> int:
    bugs = [bug for bug in entries if bug.own_name != NO_BUG]
    own, objects = results["search"], {}
    for name, each in results.items():
        shares, problems = shares_of(bugs, each), problems_in(entries, each)
        changes = {"gained": gained(bugs, own, each), "lost": gained(bugs, each, own)}
        objects[name] = {"shares": shares, "problems": problems, **changes,
                         "median_trials": median_trials(bugs, each),
                         "bugs": {it.name: each[it.name] for it in entries if not it.is_sealed}}
        if not arguments.json:
            lines = [f"against it, the search has {word}: {', '.join(names) or 'none'}"
                     for word, names in changes.items() if each is not own]
            lines.insert(0, f"median trials of a search: {median_trials(bugs, each):,}")
            print("\n    ".join([f"\n{name}:\n{format_shares(shares)}", *lines, *problems]))
    if arguments.json:
        print(json.dumps(objects, default=asdict))
    finds = sum(it.outcome == "found" for bug in bugs for it in own[bug.name])
    finds_min = finds_min_of(bugs, arguments.form) * len(seeds_of(arguments))
    if finds < finds_min:
        print(f"{finds} searches have found their bugs; expected {finds_min}", file=sys.stderr)
    return 1 if any(it["problems"] for it in objects.values()) or finds < finds_min else 0


def main() -> int:
    arguments = parse_arguments()
    bugs = chosen_bugs(arguments)
    subjects = {bug.subject.name: bug.subject for bug in bugs}.values()
    if arguments.packages:
        names = {"make", "xz-utils", *(name for each in subjects for name in each.packages)}
        print("\n".join(sorted(names)))
        return 0
    contestants = contestants_of(arguments)
    pool = ProcessPoolExecutor(arguments.jobs)
    try:
        if not arguments.changes:  # which have builds of their own
            list(pool.map(build, subjects))
        if any(each.has_own_actors for each in subjects):
            list(pool.map(build_protocols, {each.program for each in contestants}))
        if arguments.witnesses:
            return check_witnesses(pool, contestants[0], bugs)
        if arguments.damage:
            return measure_damage(pool, contestants, bugs, seeds_of(arguments))
        if arguments.changes:
            # A selection has the same changes as the whole run.
            changes = draw_changes(read_finds(), arguments.changes, arguments.first_seed)
            verdicts = measure_changes(pool, Judging(arguments.program, arguments.results),
                                       [it for it in changes if it.open_bug in bugs],
                                       arguments.judge or list(JUDGES))
            print_verdicts(verdicts, arguments.json)
            return 0
        return report(bugs, run_searches(pool, contestants, bugs, arguments), arguments)
    finally:
        pool.shutdown(cancel_futures=True)


if __name__ == "__main__":
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    try:
        sys.exit(main())
    except BadInput as problem:
        print(f"tools/bench bugs: {problem}", file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        sys.exit("tools/bench bugs: interrupted; the same command resumes")
