"""Runs one search for one bug, judges what it has found, and keeps that for a later run."""

import json
import subprocess
import tempfile
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import IO, Any

from building import folder_of, protocols_of
from metering import run_metered
from searching import result_file, save_result
from subjects import NO_BUG, Bug

HOLDS, VIOLATED, INCONCLUSIVE = 0, 1, 4
# By the exit code of a counterexample without its bug.
OUTCOMES = {HOLDS: "found", VIOLATED: "alarm", INCONCLUSIVE: "alarm"}
# The benchmark ends a search itself, and a busy computer must not look like a hang.
NO_LIMITS = ["--trials", str(10**15), "--watchdog", "1m"]


@dataclass(frozen=True)
class Contestant:
    name: str
    program: Path
    options: tuple[str, ...] = ()

    def program_for(self, bug: Bug) -> str:
        return str(protocols_of(self.program) if bug.subject.has_own_actors else self.program)

    def call(self, bug: Bug, *arguments: str) -> "subprocess.CompletedProcess[str]":
        return subprocess.run([self.program_for(bug), *arguments], cwd=folder_of(bug.subject),
                              stdin=subprocess.DEVNULL, capture_output=True, text=True)

    def run(self, bug: Bug, schedule: str, *options: str,
            folder: Path | None = None) -> "subprocess.CompletedProcess[str]":
        """The paths in a stored schedule start at the folder of its corpus."""
        with tempfile.NamedTemporaryFile("w", suffix=".schedule", dir=folder) as file:
            file.write(schedule.replace("cluster=../", "cluster="))
            file.flush()
            return self.call(bug, "run", file.name, "--watchdog", "1m", *options)


@dataclass(frozen=True)
class Search:
    contestant: Contestant
    bug: Bug
    seed: int
    budget: float
    counts_work: bool = False  # otherwise the budget is processor seconds


@dataclass(frozen=True)
class Result:
    # "found"; "missed"; "alarm", a failure that does not hold without the bug; or "error"
    outcome: str
    cost: float = 0  # as a part of the budget
    trials: int = 0
    work: int = 0
    inconclusive: int = 0  # trials
    text: str = ""  # the violation or the error
    schedule: str = ""


class WorkCounter:
    """Follows the file of `--trial-log`."""

    def __init__(self, file: IO[str]) -> None:
        self.file, self.rest, self.work = file, "", 0

    def total(self) -> int:
        *lines, self.rest = (self.rest + self.file.read()).split("\n")
        self.work += sum(json.loads(line)["work"] for line in lines)
        return self.work


def judge(search: Search, report: dict[str, Any], cost: float, corpus: Path) -> Result:
    contestant, bug = search.contestant, search.bug
    figures = cost, report["trials"], report["tested"]["work"], report["inconclusive"]
    if report["verdict"] != "violated" or (cost > 1 and bug.own_name != NO_BUG):
        return Result("missed", *figures)
    entry = contestant.call(bug, "corpus", "show", report["counterexamples"][0], "--json",
                            "--corpus", str(corpus))
    schedule = json.dumps(json.loads(entry.stdout)["schedule"])
    control = contestant.run(bug, bug.switched_off(schedule), folder=corpus.parent).returncode
    return Result(OUTCOMES.get(control, "error"), *figures,
                  "{property}: {kind}: {explanation}".format(**report["violation"]), schedule)


def run(search: Search) -> Result:
    with tempfile.TemporaryDirectory() as folder, open(f"{folder}/trials", "w+") as log:
        corpus, counter = Path(folder) / "found.db", WorkCounter(log)
        command = [search.contestant.program_for(search.bug), "explore", "--seed", str(search.seed),
                   "--jobs", "1", "--json", "--no-shrink", "--corpus", str(corpus), *NO_LIMITS,
                   *(["--trial-log", log.name] if search.counts_work else []),
                   *search.contestant.options, *search.bug.target]
        process = run_metered(
            command, folder_of(search.bug.subject),
            lambda seconds: (counter.total() if search.counts_work else seconds) > search.budget)
        try:
            report = json.loads(process.stdout)
        except json.JSONDecodeError:
            return Result("error", text=process.stderr.strip())
        if report.get("nondeterminism"):
            return Result("error", text=f"nondeterminism: {json.dumps(report['nondeterminism'])}")
        if report["verdict"] != "violated" and not process.was_stopped:
            return Result("error", text=f"it ended early, as {report['verdict']}")
        cost = (report["tested"]["work"] if search.counts_work
                else process.processor_seconds_at(report["seconds"]))
        return judge(search, report, cost / search.budget, corpus)


def result_of(search: Search, store: Path) -> Result:
    """Runs the search, unless the store has its result for the same build and files."""
    contestant, bug = search.contestant, search.bug
    file = result_file(store, contestant.program, f"{bug.name}-{search.seed}",
                       [bug.subject.digest, contestant.options, search.budget, search.counts_work])
    if file.exists():
        return Result(**json.loads(file.read_text(encoding="utf-8")))
    result = run(search)
    if result.outcome != "error":
        save_result(file, asdict(result))
    return result


def problem_of_witness(contestant: Contestant, bug: Bug) -> str:
    """Empty if it fails with the bug, and holds without."""
    if not bug.witness.exists():
        return "it has no witness"
    schedule = bug.witness.read_text(encoding="utf-8")
    if (code := contestant.run(bug, schedule).returncode) != VIOLATED:
        return f"its witness ends with exit code {code}"
    if (code := contestant.run(bug, bug.switched_off(schedule)).returncode) != HOLDS:
        return f"without the bug, its witness ends with exit code {code}"
    return ""
