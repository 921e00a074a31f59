"""What a trial of `partita test` costs, next to a run of the test on Linux; see tools/bench."""

import argparse
import json
import os
import resource
import statistics
import subprocess
import tempfile
from pathlib import Path

from searching import executable

ROUNDS = 3
BUDGET = "10s"
GO_PACKAGE = "golang.org/x/sync/singleflight"
PYTHON_TEST = """from concurrent.futures import ThreadPoolExecutor
def test_sum():
    with ThreadPoolExecutor(2) as pool:
        assert sum(pool.map(abs, range(10))) == 45
"""
# Each with the number of its runs on Linux.
COMMANDS = {
    "Go": (["./singleflight.test", "-test.v", "-test.run=^TestDoChan$"], 500),
    "pytest": (["/usr/bin/python3", "-m", "pytest", "-q", "test_sum.py"], 5),
}


def processor_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def seconds_on_linux(command: list[str], runs: int) -> float:
    start = processor_seconds()
    for _ in range(runs):
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return (processor_seconds() - start) / runs


def seconds_of_a_trial(partita: Path, command: list[str], seed: int) -> float:
    """Includes its share of the listing, the first run and the surveys."""
    start = processor_seconds()
    result = subprocess.run(
        [partita, "test", "--json", "--jobs=1", f"--seed={seed}", "--budget", BUDGET, "--",
         *command], check=True, capture_output=True)
    return (processor_seconds() - start) / int(json.loads(result.stdout)["trials"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("partita", type=executable)
    partita = parser.parse_args().partita
    with tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        Path("test_sum.py").write_text(PYTHON_TEST)
        subprocess.run(["go", "test", "-vet=off", "-c", GO_PACKAGE], check=True,
                       env=os.environ | {"GO111MODULE": "off", "GOPATH": "/usr/share/gocode"})
        for name, (command, runs) in COMMANDS.items():
            rounds = [(seconds_on_linux(command, runs), seconds_of_a_trial(partita, command, seed))
                      for seed in range(1, ROUNDS + 1)]
            linux, trial = (statistics.median(it) for it in zip(*rounds))
            print(f"{name:8} Linux {linux * 1000:6.1f} ms   a trial {trial * 1000:6.1f} ms   "
                  f"ratio {trial / linux:.2f}", flush=True)


if __name__ == "__main__":
    main()
