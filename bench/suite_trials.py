"""What a trial of `partita test` costs, next to a repetition and a new process on Linux."""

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


def seconds_of_a_process(command: list[str]) -> float:
    """Starts it again and again for about a second."""
    start, count = processor_seconds(), 0
    while processor_seconds() - start < 1:
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
        count += 1
    return (processor_seconds() - start) / count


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
    parser.add_argument("--json", action="store_true", help="seconds, by runner")
    options = parser.parse_args()
    seconds = {}
    with tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        Path("test_sum.py").write_text(PYTHON_TEST)
        subprocess.run(["go", "test", "-vet=off", "-c", GO_PACKAGE], check=True,
                       env=os.environ | {"GO111MODULE": "off", "GOPATH": "/usr/share/gocode"})
        for name, (command, repeats) in COMMANDS.items():
            rounds = [(seconds_on_linux(command + repeats), seconds_of_a_process(command),
                       seconds_of_a_trial(options.partita, command, seed))
                      for seed in range(1, ROUNDS + 1)]
            linux, process, trial = (statistics.median(it) for it in zip(*rounds))
            seconds[name] = {"trial": trial, "repetition": linux, "process": process}
            if not options.json:
                print(f"{name:8} a trial {trial * 1000:.1f} ms   "
                      f"a repetition {linux * 1000:.3f} ms, ratio {trial / linux:.0f}   "
                      f"a process {process * 1000:.2f} ms, ratio {trial / process:.2f}", flush=True)
    if options.json:
        print(json.dumps(seconds))


if __name__ == "__main__":
    main()
