"""The processor time from the start of a search to a confirmed fix: explore, why and regress."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from statistics import geometric_mean

from measuring import ROOT, Plan, Row, copy_of, measure

SERVERS = ROOT / "examples" / "servers"


@dataclass(frozen=True)
class Bug:
    """An edit of a correct cluster file."""

    name: str
    file: Path
    correct: str
    broken: str


BUGS = [
    Bug("redis", ROOT / "bench" / "waits" / "redis" / "redis.cluster", "always", "everysec"),
    Bug("shop", ROOT / "bench" / "bugs" / "programs" / "shop" / "shop.cluster",
        "node payments: ", "node payments: env BUG=two-writes "),
    Bug("etcd", SERVERS / "etcd" / "etcd.cluster", "./adapter.py", "./adapter.py stale"),
    Bug("zookeeper", SERVERS / "zookeeper" / "zookeeper.cluster", "-Xmx128m",
        "-Xmx128m -Dzookeeper.forceSync=no")]


def wait_for(program: Path, bug: Bug, seed: int) -> tuple[Row, float | None]:
    """Returns the cells of a row, and the processor time. That is None if the search has missed the
    bug or ended at another one, which the fix does not remove."""
    with copy_of(bug.file) as file:
        correct = file.read_text()
        file.write_text(correct.replace(bug.correct, bug.broken))
        search = measure(program, file.parent, "explore", file.name, "--seed", seed, "--jobs", 1,
                         "--trials", 500)
        command = re.search(r"^explain: \S+ why (\w+)", search.output, re.MULTILINE)
        if not command:
            return ["not found"], None
        why = measure(program, file.parent, "why", command[1])
        stored = measure(program, file.parent, "corpus", "show", command[1], "--json").report
        file.write_text(correct)
        regress = measure(program, file.parent, "regress", "--jobs", 1)
    trials = re.search(r"^searched +([\d,]+)", search.output, re.MULTILINE)
    neighbours = re.search(r"tried (\d+) similar", regress.output)
    times = [it.processor_seconds for it in (search, why, regress)]
    lines = len(stored["schedule"]["steps"]) + len(stored["schedule"]["deviations"])
    return ([trials[1] if trials else "?", lines, neighbours[1] if neighbours else 0,
             "fixed" if regress.code == 0 else f"exit {regress.code}", *times, sum(times)],
            sum(times) if regress.code == 0 else None)


def run(plan: Plan) -> Iterator[Row]:
    yield ["", "seed", "trials", "lines", "neighbours", "result", "explore", "why", "regress",
           "all"]
    ratios = []
    for bug in (it for it in BUGS[:1 if plan.is_quick else None] if re.search(plan.only, it.name)):
        for seed in plan.seeds:
            times = []
            for name, program in plan.builds:
                cells, seconds = wait_for(program, bug, seed)
                yield [f"{bug.name}, {name}", seed, *cells]
                times.append(seconds)
            if len(times) == 2 and times[0] and times[1]:
                ratios.append(times[0] / times[1])
    if ratios:
        yield ["this / other, geometric mean", geometric_mean(ratios)]
