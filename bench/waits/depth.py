"""Bugs that need several faults, and searches that continue each other."""

from collections.abc import Iterator
from pathlib import Path

from measuring import ROOT, Plan, Row, Run, copy_of, measure
from sizes import CHAIN, folder_with, write_cluster

TRIALS_MAX = 1500
TAKEOVER = ["app processes", "node left: ./takeover 10.0.0.2 racy",
            "node right: ./takeover 10.0.0.1 racy", "client: sleep 3"]


def trials_until_failure(program: Path, folder: Path, seed: int, *words: str) -> object:
    report = measure(program, folder, "explore", *words, "--seed", seed, "--trials", TRIALS_MAX,
                     "--no-shrink", "--no-save", "--json").report
    return report["trials"] if report["verdict"] == "violated" else "not found"


def run_chains(plan: Plan) -> Iterator[Row]:
    yield ["trials, by seed", "", *plan.seeds]

    def rows_of(label: str, folder: Path, *words: str) -> Iterator[Row]:
        for build, program in plan.builds:
            yield [label, build,
                   *(trials_until_failure(program, folder, it, *words) for it in plan.seeds)]

    with folder_with("chain") as folder:
        file = write_cluster(folder, *CHAIN)
        for stages in ["PdDbMdSb"] if plan.is_quick else ["PdDbMdSb", "SbSdPbDd"]:
            for mark in "sometimes", "log":
                for pause in 400, 100:
                    yield from rows_of(
                        f"{stages} {mark} {pause}", folder, file, f"--set=STAGES={stages}",
                        f"--set=MARK={mark}", f"--set=PAUSE_MS={pause}")
    with folder_with("takeover") as folder:
        yield from rows_of("partition and stall", folder, write_cluster(folder, *TAKEOVER))


def tried_points(search: Run) -> int:
    return sum(it["tried"] for it in search.report["tested"]["inventory"])


def run_nights(plan: Plan) -> Iterator[Row]:
    """Fault points that were tried in the shop: four searches in a row, and one as long as all."""
    seconds = 30 if plan.is_quick else 300
    yield [f"searches of {seconds} s", "1", "2", "3", "4", "one of all", "ratio"]
    for seed in plan.seeds:
        with copy_of(ROOT / "bench" / "bugs" / "programs" / "shop" / "shop.cluster") as file:
            def search(budget: int, *words: str) -> int:
                return tried_points(measure(
                    plan.program, file.parent, "explore", file.name, "--seed", seed, "--jobs", 1,
                    "--budget", f"{budget}s", "--keep-going", "--no-shrink", "--no-save", "--json",
                    *words))

            steps = [search(seconds, "--continue", "searches.db") for _ in range(4)]
            whole = search(4 * seconds)
        yield [f"seed {seed}", *steps, whole, steps[-1] / whole]
