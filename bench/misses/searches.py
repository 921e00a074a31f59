"""Runs the search of one variant, and judges its result."""

import json
import os
import re
import subprocess
import tempfile
from dataclasses import dataclass
from enum import Enum
from pathlib import Path
from typing import Any

from variants import Variant

FIRST_SCREEN_LINES = 24
FAILING_STATUSES = ("flaky", "always failing")  # of a test
# Searches are bounded by trials. This ends one that is stuck.
SEARCH_SECONDS_MAX = 600


class Outcome(Enum):
    HOLDS = "holds"  # of a correct system, as is the next
    ALARM = "alarm"
    FOUND = "found"
    EXCUSED = "named by an excuse"
    MISSED = "missed"
    LATER = "later"


@dataclass(frozen=True)
class Report:
    """What the benchmark reads of Partita's JSON."""

    verdict: str  # or "error"
    violations: list[str]  # "PROPERTY: KIND: EXPLANATION", or the error
    excuses: dict[str, str]  # the sentence of each name


@dataclass(frozen=True)
class Row:
    variant: Variant
    outcome: Outcome
    detail: str

    @property
    def is_expected(self) -> bool:
        """A variant that passes must lose its key `later`, or it could be missed again unseen."""
        if self.variant.later:
            return self.outcome is Outcome.LATER
        return self.outcome not in (Outcome.MISSED, Outcome.ALARM)


def violations_in(document: dict[str, Any]) -> list[str]:
    """Leaves out the failures that a result only lists, such as missed timeouts."""
    parts = [document, *document.get("failures", []), *document.get("bugs", [])]
    for test in document.get("tests", []):
        parts += [it for it in test["failures"] if it["status"] in FAILING_STATUSES]
    return ["{property}: {kind}: {explanation}".format(**it["violation"])
            for it in parts if it.get("violation")]


def report_in(process: subprocess.CompletedProcess[str]) -> Report:
    try:
        document = json.loads(process.stdout)
    except json.JSONDecodeError:
        document = {}
    verdict = {0: "holds", 1: "violated", 4: "inconclusive"}.get(process.returncode)
    if verdict is None or not document:
        return Report("error", [f"exit code {process.returncode}", process.stderr.strip()], {})
    return Report(verdict, violations_in(document) if verdict == "violated" else [],
                  {it["name"]: it["sentence"] for it in document.get("excuses", [])})


def is_on_first_screen(sentence: str, text: str) -> bool:
    """The text may break the sentence into lines."""
    screen = " ".join(text.splitlines()[:FIRST_SCREEN_LINES])
    return bool(sentence) and " ".join(sentence.split()) in " ".join(screen.split())


def run(program: Path, variant: Variant, folder: Path,
        *options: str) -> subprocess.CompletedProcess[str]:
    command, *arguments = variant.arguments
    line = [str(program), command, "--jobs", "1", "--no-save", *options, *arguments]
    environment = os.environ | {"PARTITA_CACHE": str(folder / "cache")}
    # A new directory, because `test` would resume from the progress of another search.
    with tempfile.TemporaryDirectory(dir=folder) as directory:
        for file in filter(Path.is_file, folder.iterdir()):
            if not file.name.startswith("partita.db"):
                os.link(file, Path(directory, file.name))
        try:
            return subprocess.run(line, cwd=directory, env=environment, stdin=subprocess.DEVNULL,
                                  capture_output=True, text=True, check=False,
                                  timeout=SEARCH_SECONDS_MAX)
        except subprocess.TimeoutExpired:
            return subprocess.CompletedProcess(line, -1, "", "the search did not end")


def measure(program: Path, variant: Variant, folder: Path) -> Row:
    report = report_in(run(program, variant, folder, "--json"))
    detail = "; ".join([report.verdict, *report.violations])
    if variant.is_correct:
        return Row(variant, Outcome.HOLDS if report.verdict == "holds" else Outcome.ALARM, detail)
    if report.verdict == "violated":
        if any(re.search(variant.symptom, it, re.DOTALL) for it in report.violations):
            return Row(variant, Outcome.FOUND, detail)
    elif names := [it for it in variant.excuses if it in report.excuses]:
        text = run(program, variant, folder).stdout
        for name in names:
            if is_on_first_screen(report.excuses[name], text):
                return Row(variant, Outcome.EXCUSED, report.excuses[name])
        detail += f"; the first screen does not name {', '.join(names)}"
    is_later = variant.later and report.verdict == "holds"
    return Row(variant, Outcome.LATER if is_later else Outcome.MISSED, detail)
