"""Labels the alarms, and turns the results of searches into the figures of the benchmark."""

import re
import tomllib
from collections import Counter
from dataclasses import dataclass
from functools import cache

from searches import Failure, Result
from suites import FOLDER, Test

FALSE_PERCENT_MAX = 5
THRESHOLDS_MS = (1, 2, 5, 10, 15, 25, 50, 100, 250, 1_000, 10_000)
# The worst comes first.
LABELS = ("false", "unlabelled", "real")


@dataclass(frozen=True)
class Label:
    """One table of labels.toml."""

    tests: str
    symptom: str
    label: str
    reason: str


@cache
def read_labels() -> list[Label]:
    with open(FOLDER / "labels.toml", "rb") as file:
        labels = [Label(**keys) for keys in tomllib.load(file)["alarm"]]
    assert all(it.label in ("real", "false") for it in labels)
    return labels


@dataclass
class Row:
    test: Test
    result: Result

    def label_of(self, failure: Failure) -> str:
        if self.test.suite.kind != "tests":
            return "false"
        for each in read_labels():
            if re.fullmatch(each.tests, self.test.name) and re.search(
                    each.symptom, failure.violation):
                return each.label
        return "unlabelled"

    def outcome(self, threshold_us: int | None = None) -> str:
        """The label of its worst alarm, or else "silent", "inconclusive" or "error"."""
        labels = [self.label_of(it) for it in self.result.failures if it.is_alarm(threshold_us)]
        if labels:
            return min(labels, key=LABELS.index)
        return "silent" if self.result.verdict in ("holds", "violated") else self.result.verdict


def surprises_in(rows: list[Row]) -> list[str]:
    """The short form has too few tests for a rate, so none may raise an alarm."""
    return [f"{row.test.name}: found {row.outcome()}, expected silent"
            for row in rows if row.outcome() != "silent"]


Counts = dict[str, int]  # by outcome


@dataclass
class Totals:
    by_kind: dict[str, Counts]
    by_suite: dict[str, Counts]
    by_threshold_ms: dict[int, Counts]  # of the kind `tests`

    @property
    def is_acceptable(self) -> bool:
        """An alarm without a label counts as false."""
        tests = Counter(self.by_kind.get("tests", {}))
        others = {it for kind, counts in self.by_kind.items() if kind != "tests" for it in counts}
        return (100 * (tests["false"] + tests["unlabelled"]) <= FALSE_PERCENT_MAX * tests.total()
                and not tests["error"] and others <= {"silent"})


def counts_of(rows: list[Row], threshold_us: int | None = None) -> Counts:
    return dict(Counter(row.outcome(threshold_us) for row in rows).most_common())


def totals_of(rows: list[Row]) -> Totals:
    tests = [row for row in rows if row.test.suite.kind == "tests"]
    has_delays = any(it.delay_min_us is not None for row in tests for it in row.result.failures)
    return Totals(
        by_kind={kind: counts_of([it for it in rows if it.test.suite.kind == kind])
                 for kind in dict.fromkeys(row.test.suite.kind for row in rows)},
        by_suite={name: counts_of([it for it in tests if it.test.suite.name == name])
                  for name in dict.fromkeys(row.test.suite.name for row in tests)},
        by_threshold_ms={it: counts_of(tests, 1_000 * it) for it in THRESHOLDS_MS if has_delays})


def format_cell(row: Row) -> str:
    outcome = row.outcome()
    text = f"{outcome.upper()} ALARM" if outcome in LABELS else outcome
    text += f" in {row.result.trials:,} trials"
    delays = [it.delay_min_us for it in row.result.failures if it.delay_min_us is not None]
    sleeps = [it.sleep_us for it in row.result.failures if it.sleep_us is not None]
    text += f", fails at {min(delays) / 1_000:g} ms" if delays else ""
    return text + (f", sleeps for {min(sleeps) / 1_000:g} ms" if sleeps else "")


def format_counts(counts: Counts) -> str:
    total = sum(counts.values())
    suspect = counts.get("false", 0) + counts.get("unlabelled", 0)
    outcomes = ", ".join(f"{count} {outcome}" for outcome, count in counts.items())
    return f"{suspect:3} of {total:3} ({100 * suspect / total:4.1f} %): {outcomes}"


def format_totals(totals: Totals) -> str:
    lines = {**totals.by_suite, **{f"all {kind}": it for kind, it in totals.by_kind.items()},
             **{f"tests at {ms:,} ms": it for ms, it in totals.by_threshold_ms.items()}}
    return "false or unlabelled alarms" + "".join(
        f"\n    {name:20}{format_counts(counts)}" for name, counts in lines.items())


def format_details(row: Row) -> list[str]:
    """What a person needs to examine: its alarms, or why it has no verdict."""
    lines = [f"{row.label_of(it)}: {it.violation}" for it in row.result.failures if it.is_finding]
    return lines + ([f"{row.result.verdict}: {row.result.remark}"] if row.result.remark else [])
