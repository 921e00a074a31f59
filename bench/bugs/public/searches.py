"""Runs one search of the benchmark, judges its result, and keeps that for a later run."""

import json
import os
import subprocess
import tempfile
import time
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from entries import FOLDER, Entry
from searching import digest_of, result_file, save_result

VIOLATED = 1
OTHER_BUGS_MAX = 4


@dataclass(frozen=True)
class Search:
    program: Path
    entry: Entry
    seed: int
    limit: tuple[str, ...]  # `--trials N`, `--budget DURATION`, or nothing; and `--floor`


@dataclass
class Result:
    outcome: str  # "found", "other" (another failure), "none" or "error"
    trials: int = 0
    seconds: float = 0
    operations: int | None = None  # of the clients; older builds do not count them
    shape: str = ""
    violation: str = ""
    schedule: str = ""
    shrink_seconds: float | None = None
    why_seconds: float | None = None
    # Of the whole command and its workers, with the confirmation and any shrinking.
    command_processor_seconds: float = 0
    # Up to the first failure: the part of the above that `seconds` is of the command's real time.
    processor_seconds: float = 0
    shapes: dict[str, dict[str, int]] = field(default_factory=dict)  # `tested.shapes`


@dataclass(frozen=True)
class Process:
    returncode: int
    stdout: str
    stderr: str
    processor_seconds: float


def partita(search: Search, *arguments: str) -> Process:
    """Uses wait4(), because getrusage() would include the searches of the other threads."""
    with tempfile.TemporaryFile("w+") as output, tempfile.TemporaryFile("w+") as errors:
        with subprocess.Popen([str(search.program), *arguments], cwd=search.entry.directory,
                              env=search.entry.environment, stdin=subprocess.DEVNULL,
                              stdout=output, stderr=errors) as child:
            _, status, usage = os.wait4(child.pid, 0)
            child.returncode = os.waitstatus_to_exitcode(status)
        output.seek(0)
        errors.seek(0)
        return Process(child.returncode, output.read(), errors.read(),
                       usage.ru_utime + usage.ru_stime)


def operations_in(report: dict[str, Any]) -> int | None:
    counts = report.get("tested", {}).get("operations")
    return None if counts is None else sum(sum(each.values()) for each in counts.values())


def seconds_to_explain(search: Search, counterexample: str, corpus: Path) -> float:
    start = time.monotonic()
    partita(search, "why", counterexample, "--corpus", str(corpus))
    return time.monotonic() - start


def judge(search: Search, report: dict[str, Any], corpus: Path) -> Result:
    entry = search.entry
    result = Result("none", report["trials"], report["seconds"], operations_in(report))
    if report["verdict"] != "violated":
        return result
    result.violation = "{property}: {kind}: {explanation}".format(**report["violation"])
    result.shape = report.get("found_by", "")
    if report["counterexamples"]:
        counterexample = report["counterexamples"][0]
        shown = partita(search, "corpus", "show", counterexample, "--corpus", str(corpus))
        result.schedule = shown.stdout[shown.stdout.find("partita schedule"):]
        if entry.is_program:
            result.why_seconds = seconds_to_explain(search, counterexample, corpus)
    is_expected = not entry.is_control and entry.is_shown_by(result.violation, result.schedule)
    result.outcome = "found" if is_expected else "other"
    return result


def explore(search: Search, corpus: Path, options: list[str]) -> Result:
    start = time.monotonic()
    process = partita(
        search, "explore", search.entry.subject, *search.entry.options, *search.limit,
        "--seed", str(search.seed), "--jobs", "1", "--json", "--corpus", str(corpus), *options)
    seconds = time.monotonic() - start
    try:
        report = json.loads(process.stdout)
    except json.JSONDecodeError:
        return Result("error", violation=process.stderr.strip())
    if report.get("nondeterminism"):
        return Result("error", violation="nondeterministic")
    result = judge(search, report, corpus)
    result.command_processor_seconds = process.processor_seconds
    result.processor_seconds = process.processor_seconds * result.seconds / seconds
    result.shapes = report.get("tested", {}).get("shapes", {})
    if "--no-shrink" not in options and process.returncode == VIOLATED:
        # With the confirmation of the counterexample, which the user waits for too.
        result.shrink_seconds = seconds - result.seconds
    return result


def run(search: Search, shrinks: bool) -> Result:
    with tempfile.TemporaryDirectory() as folder:
        corpus = Path(folder) / "found.db"
        result = explore(search, corpus, [] if shrinks else ["--no-shrink", "--no-save"])
        for _ in range(OTHER_BUGS_MAX if search.entry.skips_others else 0):
            if result.outcome != "other":
                break
            later = explore(search, corpus, ["--skip-known"])
            if later.outcome == "error":  # an older build does not have the option
                break
            result = later
    return result


def result_of(search: Search, store: Path, shrinks: bool) -> Result:
    """Runs the search, unless the store has its result for the same build and programs."""
    entry = search.entry
    shrinks = entry.skips_others or (shrinks and (entry.is_program or bool(entry.needs)))
    identity = [asdict(entry), search.limit, shrinks, list(asdict(Result("none"))),
                entry.is_program and digest_of(FOLDER / "programs")]
    file = result_file(store, search.program, f"{entry.name}-{search.seed}", identity)
    if file.exists():
        return Result(**json.loads(file.read_text(encoding="utf-8")))
    result = run(search, shrinks)
    if result.outcome != "error":
        save_result(file, asdict(result))
    return result
