"""What a trial of `partita test` costs, next to a repetition within one process on Linux."""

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
PYTHON_TEST = """import os, pytest
from concurrent.futures import ThreadPoolExecutor
@pytest.mark.parametrize("repetition", range(int(os.environ.get("RUNS", 1))))
def test_sum(repetition):
    with ThreadPoolExecutor(2) as pool:
        assert sum(pool.map(abs, range(10))) == 45
"""
REPETITIONS = 2_000
# Each with the words that repeat its test. The test of Python reads the variable RUNS.
COMMANDS: dict[str, tuple[list[str], list[str]]] = {
    "Go": (["./singleflight.test", "-test.v", "-test.run=^TestDoChan$"],
           [f"-test.count={REPETITIONS}"]),
    "pytest": (["/usr/bin/python3", "-m", "pytest", "-q", "test_sum.py"], []),
}


def processor_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def seconds_on_linux(command: list[str]) -> float:
    """Of one repetition, with its share of the start."""
    start = processor_seconds()
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL,
                   env=os.environ | {"RUNS": str(REPETITIONS)})
    return (processor_seconds() - start) / REPETITIONS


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
        for name, (command, repeats) in COMMANDS.items():
            rounds = [(seconds_on_linux(command + repeats),
                       seconds_of_a_trial(partita, command, seed))
                      for seed in range(1, ROUNDS + 1)]
            linux, trial = (statistics.median(it) for it in zip(*rounds))
            print(f"{name:8} Linux {linux * 1000:6.3f} ms   a trial {trial * 1000:6.1f} ms   "
                  f"ratio {trial / linux:.0f}", flush=True)


if __name__ == "__main__":
    main()
