"""What tools/run costs at HEAD and at another commit, and how fast their trials are."""

import argparse
import os
import resource
import statistics
import subprocess
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
SEARCH_ROUNDS = 5
SEARCHES = (
    "explore raft --seed 1 --trials 3000",
    "explore kv --seed 1 --trials 5000",
    "explore atomic-commit --seed 1 --trials 5000",
    "exhaust skeen-3pc --nodes 6",
    "explore --seed 1 --trials 1000 -- sort --parallel=2 /etc/passwd",
    f"explore {ROOT}/examples/workload/test.cluster --seed 1 --trials 6 --no-shrink --keep-going",
)
VIOLATED = 1


def seconds_of(command: list[str], folder: Path, code_max: int = 0) -> float:
    """The processor time of the command and of all that it starts."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    result = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False,
                            env={**os.environ, "CCACHE_DIR": str(folder / "build/cache")})
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    if not 0 <= result.returncode <= code_max:
        raise SystemExit(f"{' '.join(command)} failed:\n{result.stdout}{result.stderr}")
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def first_run(checkout: Path) -> float:
    subprocess.run(["rm", "-rf", checkout / "build"], check=True)
    return seconds_of(["./tools/run"], checkout)


def search(checkout: Path, line: str) -> float:
    command, *words = line.split()
    return seconds_of(["build/release/bin/partita", command, "--jobs=1", "--no-save", *words],
                      checkout, VIOLATED)


def report(name: str, turns: list[list[float]]) -> None:
    other, head = (statistics.median(it) for it in zip(*turns))
    print(f"| {name} | {head:.2f} s | {other:.2f} s | {head / other:.2f} |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="tools/bench build", description=__doc__)
    parser.add_argument("commit")
    parser.add_argument("--rounds", type=int, default=1, choices=range(1, 10), metavar="N")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        checkouts = [Path(folder, "other"), Path(folder, "head")]
        for checkout, commit in zip(checkouts, (arguments.commit, "HEAD")):
            subprocess.run(["git", "clone", "--quiet", ROOT, checkout], check=True)
            if subprocess.run(["git", "-C", checkout, "checkout", "--quiet", commit]).returncode:
                parser.error(f"expected a commit, found {commit}")
        print(f"| processor time | HEAD | {arguments.commit} | ratio |\n|---|---|---|---|")
        runs = [[first_run(it) for it in checkouts] for _ in range(arguments.rounds)]
        report("`tools/run`", runs)
        rest = [seconds_of(["./tools/partita", "--version"], it) for it in checkouts]
        report("with the whole program", [[a + b for a, b in zip(it, rest)] for it in runs])
        for line in SEARCHES:
            report(f"`{line.replace(f'{ROOT}/', '')}`",
                   [[search(it, line) for it in checkouts] for _ in range(SEARCH_ROUNDS)])


if __name__ == "__main__":
    main()
