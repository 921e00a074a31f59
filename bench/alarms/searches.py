"""Runs one search of a correct program, and keeps its failures for a later run."""

import json
import math
import subprocess
import tempfile
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from searching import result_file, save_result
from suites import Test

TEST_TRIALS = 200
TEST_SECONDS = 10
SERVER_SECONDS = 60
ACTOR_TRIALS = 10_000
# A search ends its last trial and shrinks after its budget. This bounds a search that is stuck.
OVERTIME_SECONDS_MAX = 600


@dataclass(frozen=True)
class Search:
    program: Path
    test: Test
    folder: Path
    seed: int
    percent: int  # of the usual budget
    delay_max: str | None
    is_timed: bool  # otherwise only trials are counted, so the load of the computer has no effect

    @property
    def seconds(self) -> int:
        usual = SERVER_SECONDS if self.test.suite.kind == "servers" else TEST_SECONDS
        return math.ceil(usual * self.percent / 100)

    @property
    def arguments(self) -> list[str]:
        kind = self.test.suite.kind
        seed = self.seed + (int(self.test.case) - 1 if kind == "actors" else 0)
        options = ["--seed", str(seed)]
        if self.is_timed:
            options += ["--budget", f"{self.seconds}s"]
        if kind != "servers" or not self.is_timed:
            trials = ACTOR_TRIALS if kind == "actors" else TEST_TRIALS
            options += ["--trials", str(math.ceil(trials * self.percent / 100))]
        if self.delay_max is not None and kind in ("tests", "locks"):
            options += ["--delay-max", self.delay_max]
        return options + self.test.subject


@dataclass
class Failure:
    violation: str  # "PROPERTY: KIND: EXPLANATION"
    delay_min_us: int | None  # None if no threshold excuses it, or the build does not measure it
    is_finding: bool  # otherwise the search has listed it as sensitive to time
    schedule: Any
    sleep_us: int | None = None  # that the test relies on

    def is_alarm(self, threshold_us: int | None) -> bool:
        """Without a threshold, that of the search applies."""
        if threshold_us is None or self.delay_min_us is None:
            return self.is_finding
        return self.delay_min_us <= threshold_us


@dataclass
class Result:
    verdict: str  # of the search, or "error"
    trials: int = 0
    seconds: float = 0
    remark: str = ""  # why it is inconclusive, or the error
    failures: list[Failure] = field(default_factory=list)


def failure_in(part: dict[str, Any], is_finding: bool) -> Failure:
    violation = "{property}: {kind}: {explanation}".format(**part["violation"])
    return Failure(violation, part.get("delay_min_us"), is_finding, part.get("schedule"),
                   part.get("sleep_us"))


def result_in(report: dict[str, Any]) -> Result:
    if report.get("nondeterminism"):
        return Result("error", remark="nondeterministic")
    result = Result(report["verdict"], report["trials"], report["seconds"])
    if result.verdict == "violated":
        finding = failure_in(report, is_finding=True)
        # A crash or a deadlock is a finding even above the threshold.
        if (finding.delay_min_us or 0) > report.get("delay_max_us", 0):
            finding.delay_min_us = None
        result.failures.append(finding)
    elif result.verdict == "inconclusive":
        reason = report.get("reason") or (report["first_inconclusive"] or {}).get("reason") or {}
        result.remark = reason.get("explanation", "")
    result.failures += [failure_in(it, False) for it in report.get("sensitive_to_time", [])]
    return result


def run(search: Search) -> Result:
    with tempfile.TemporaryDirectory() as folder:
        command = [str(search.program), "explore", "--jobs", "1", "--json", "--no-save",
                   "--corpus", f"{folder}/unused.db", *search.arguments]
        try:
            process = subprocess.run(
                command, cwd=search.folder, stdin=subprocess.DEVNULL, capture_output=True,
                text=True, check=False, timeout=search.seconds + OVERTIME_SECONDS_MAX)
        except subprocess.TimeoutExpired:
            return Result("error", remark="the search did not end")
    try:
        report = json.loads(process.stdout)
    except json.JSONDecodeError:
        return Result("error", remark=process.stderr.strip())
    if report.get("interrupted"):
        return Result("error", remark="interrupted")
    if report.get("verdict") == "holds" and (process.returncode != 0 or not report["trials"]):
        return Result("error", remark=f"exit code {process.returncode}, {report['trials']} trials")
    return result_in(report)


def result_of(search: Search, store: Path) -> Result:
    """Runs the search, unless the store has its result for the same build and program."""
    if not search.program.is_file():
        return Result("error", remark=f"no program {search.program}")
    file = result_file(store, search.program, search.test.name.replace("/", "-"),
                       [search.test.suite.identity, search.arguments])
    if file.exists():
        keys = json.loads(file.read_text(encoding="utf-8"))
        return Result(**keys | {"failures": [Failure(**it) for it in keys["failures"]]})
    result = run(search)
    if result.verdict != "error":
        save_result(file, asdict(result))
    return result
