"""What tools/run costs at HEAD and at another commit, and how fast their trials are."""

import argparse
import json
import os
import resource
import statistics
import subprocess
import tempfile
from collections.abc import Iterator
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


def turns_in(checkouts: list[Path], rounds: int) -> Iterator[tuple[str, list[list[float]]]]:
    """Each turn has the seconds of each checkout. Searches are only of use in a comparison."""
    runs = [[first_run(it) for it in checkouts] for _ in range(rounds)]
    yield "`tools/run`", runs
    rest = [seconds_of(["./tools/partita", "--version"], it) for it in checkouts]
    yield "with the whole program", [[a + b for a, b in zip(it, rest)] for it in runs]
    for line in SEARCHES if len(checkouts) > 1 else ():
        yield (f"`{line.replace(f'{ROOT}/', '')}`",
               [[search(it, line) for it in checkouts] for _ in range(SEARCH_ROUNDS)])


def main() -> None:
    parser = argparse.ArgumentParser(prog="tools/bench build", description=__doc__)
    parser.add_argument("commit", nargs="?", help="default: no comparison")
    parser.add_argument("--rounds", type=int, default=1, choices=range(1, 10), metavar="N")
    parser.add_argument("--json", action="store_true")
    arguments = parser.parse_args()
    commits = ["HEAD", *filter(None, [arguments.commit])]
    figures = {}
    with tempfile.TemporaryDirectory() as folder:
        checkouts = [Path(folder, name) for name in ("head", "other")[:len(commits)]]
        for checkout, commit in zip(checkouts, commits):
            subprocess.run(["git", "clone", "--quiet", ROOT, checkout], check=True)
            if subprocess.run(["git", "-C", checkout, "checkout", "--quiet", commit]).returncode:
                parser.error(f"expected a commit, found {commit}")
        for name, turns in turns_in(checkouts, arguments.rounds):
            head, *others = figures[name] = [round(statistics.median(it), 2) for it in zip(*turns)]
            if not arguments.json:
                print(f"{name}: {head} s", *(f"{it} s at {commits[1]}, ratio {head / it:.2f}"
                                             for it in others), sep="; ", flush=True)
    if arguments.json:
        print(json.dumps(figures))


if __name__ == "__main__":
    main()
