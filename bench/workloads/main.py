"""Compares generated workloads with written clients: how soon a search finds a lost write.

Each search has one job and runs twice. The first run does not shrink, and gives the processor time
until the failure. The second gives the time with the shrink, and the operations that remain.
"""

import argparse
import json
import re
import resource
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any

sys.path.insert(1, str(Path(__file__).resolve().parents[1]))

from searching import executable, pattern, positive  # noqa: E402

FOLDER = Path(__file__).resolve().parent
PACKAGES = ["nats-server", "redis-server"]
TRIALS_MAX = 1000
COLUMNS = "{:<20} {:>4} {:>6} {:>8} {:>11} {:>10}  {}"
NATS_WRITTEN = FOLDER / "nats" / "written.cluster"
NATS_GENERATED = FOLDER.parents[1] / "examples" / "servers" / "nats" / "nats.cluster"
# The example of NATS leaves power losses out, because it does not survive them.
USUAL_FAULTS = ("--kinds", "usual", "--tolerance", "2")
POWER_LOSSES = ("--kinds", "crash", "--tolerance", "3")


@dataclass(frozen=True)
class Subject:
    name: str
    file: Path
    options: tuple[str, ...] = ()


SUBJECTS = [
    Subject("redis-written", FOLDER / "redis" / "written.cluster"),
    Subject("redis-generated", FOLDER / "redis" / "generated.cluster"),
    Subject("nats-usual-written", NATS_WRITTEN, USUAL_FAULTS),
    Subject("nats-usual-generated", NATS_GENERATED, USUAL_FAULTS),
    Subject("nats-crash-written", NATS_WRITTEN, POWER_LOSSES),
    Subject("nats-crash-generated", NATS_GENERATED, POWER_LOSSES)]


def processor_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def output_of(*command: object) -> str:
    return subprocess.run([str(it) for it in command], stdin=subprocess.DEVNULL, text=True,
                          capture_output=True, check=False).stdout


def search(program: Path, subject: Subject, seed: int, *options: object) -> tuple[Any, float]:
    """Returns the report and the processor time."""
    start = processor_seconds()
    report = output_of(program, "explore", subject.file, *subject.options, "--seed", seed,
                       "--trials", TRIALS_MAX, "--jobs", 1, "--json", *options)
    return json.loads(report), processor_seconds() - start


def row_of(program: Path, subject: Subject, seed: int, shrinks: bool) -> list[object]:
    report, seconds = search(program, subject, seed, "--no-shrink", "--no-save")
    kind = report["violation"]["kind"] if report["verdict"] == "violated" else "not found"
    row = [subject.name, seed, report["trials"], f"{seconds:.1f}"]
    if not shrinks or report["verdict"] != "violated":
        return row + ["-", "-", kind]
    with tempfile.TemporaryDirectory() as folder:
        corpus = "--corpus", Path(folder) / "found.db"
        report, seconds = search(program, subject, seed, *corpus)
        schedule = output_of(program, "corpus", "show", report["counterexamples"][0], *corpus)
    operations = len(re.findall(r"^ *op ", schedule, re.MULTILINE))
    return row + [f"{seconds:.1f}", operations or "-", kind]


def main() -> None:
    parser = argparse.ArgumentParser(prog="tools/bench workloads", description=__doc__)
    parser.add_argument("--program", type=executable, help=argparse.SUPPRESS)
    parser.add_argument("--packages", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("--only", type=pattern, default="", metavar="REGEX",
                        help="the searches whose name contains it")
    parser.add_argument("--seeds", type=positive, default=3, metavar="N", help="default: 3")
    parser.add_argument("--no-shrink", action="store_true", help="leave out the second run")
    options = parser.parse_args()
    if options.packages:
        print(*PACKAGES)
        return
    print(COLUMNS.format("search", "seed", "trials", "seconds", "with shrink", "operations",
                         "failure"))
    for subject in SUBJECTS:
        for seed in range(1, options.seeds + 1 if re.search(options.only, subject.name) else 1):
            row = row_of(options.program, subject, seed, not options.no_shrink)
            print(COLUMNS.format(*row), flush=True)


if __name__ == "__main__":
    main()
