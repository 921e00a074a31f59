"""What untouched data and many machines add to the cost of a trial."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from subprocess import run as run_command
from tempfile import TemporaryDirectory

from measuring import ROOT, Plan, Row, measure

CHAIN = ["app processes", "param STAGES=Xd MARK=none PAUSE_MS=400",
         "env STAGES=${STAGES} MARK=${MARK}", "node front: ./chain front",
         "node back: ./chain back", "client: ./chain client 12 ${PAUSE_MS}"]


@contextmanager
def folder_with(program: str) -> Iterator[Path]:
    """Builds one of the programs that the tests have too."""
    with TemporaryDirectory() as scratch:
        source = ROOT / "tests" / "support" / "programs" / f"{program}.cpp"
        run_command(["c++", "-std=c++20", "-O1", "-static", source, "-o", program], cwd=scratch,
                    check=True)
        yield Path(scratch)


def write_cluster(folder: Path, *lines: str) -> str:
    (folder / "test.cluster").write_text("\n".join(lines) + "\n")
    return "test.cluster"


def run_disk(plan: Plan) -> Iterator[Row]:
    """The difference between a long and a short search leaves the set-up out."""
    few, many = 4, 40 if plan.is_quick else 404
    sizes = ["1M", "10M" if plan.is_quick else "1G"]
    yield ["ms per trial", "seed", *sizes, "ratio"]
    with folder_with("chain") as folder:
        for seed in plan.seeds:
            for build, program in plan.builds:
                # A build that repeats the set-up would take many minutes for the long search.
                trials = many if program == plan.program else few + 12
                costs = []
                for size in sizes:
                    file = write_cluster(
                        folder, *CHAIN, "setup front: dd if=/dev/urandom of=data bs=8k "
                        f"count={size} iflag=count_bytes status=none")
                    short, long = (
                        measure(program, folder, "explore", file, "--seed", seed, "--jobs", 1,
                                "--kinds", "kill,crash", "--trials", it).processor_seconds
                        for it in (few, trials))
                    costs.append(1000 * (long - short) / (trials - few))
                yield [build, seed, *costs, costs[1] / costs[0]]


def run_machines(plan: Plan) -> Iterator[Row]:
    """Pairs of servers that send each other heartbeats."""
    counts = [2, 10] if plan.is_quick else [10, 30, 100]
    yield ["ms per trial, machine", "seed", *counts]
    with folder_with("takeover") as folder:
        for seed in plan.seeds:
            for build, program in plan.builds:
                costs = []
                for count in counts:
                    file = write_cluster(
                        folder, "app processes", "client: sleep 2",
                        *(f"node: ./takeover 10.0.0.{(it ^ 1) + 1} fixed" for it in range(count)))
                    search = measure(program, folder, "explore", file, "--seed", seed, "--jobs", 1,
                                     "--trials", 24, "--budget", "2m", "--json")
                    costs.append(1000 * search.processor_seconds / search.report["trials"] / count)
                yield [build, seed, *costs]
