"""Turns the results of searches into the figures of the benchmark."""

import statistics
from collections import defaultdict
from dataclasses import asdict, dataclass

from entries import Entry
from searches import Result


@dataclass
class Row:
    entry: Entry
    results: list[Result]  # by seed

    def count(self, outcome: str) -> int:
        return sum(result.outcome == outcome for result in self.results)

    def median(self, key: str) -> float | None:
        """A search that missed the bug counts as more expensive than all others."""
        costs = sorted(getattr(each, key) for each in self.results if each.outcome == "found")
        middle = (len(self.results) - 1) // 2
        return costs[middle] if middle < len(costs) else None


def median_of(rows: list[Row], key: str) -> float | None:
    values = [getattr(each, key) for row in rows for each in row.results if each.outcome == "found"]
    values = [each for each in values if each is not None]
    return statistics.median(values) if values else None


@dataclass
class Finds:
    bugs: int
    bugs_found_by_most_seeds: int
    searches: int
    searches_that_found: int


def finds_of(bugs: list[Row]) -> Finds:
    return Finds(
        bugs=len(bugs),
        bugs_found_by_most_seeds=sum(2 * row.count("found") > len(row.results) for row in bugs),
        searches=sum(len(row.results) for row in bugs),
        searches_that_found=sum(row.count("found") for row in bugs))


@dataclass
class Shape:
    trials: int = 0
    failing: int = 0  # trials, also those with another or a known failure
    finds: int = 0  # searches that found their bug with it


def shapes_of(rows: list[Row]) -> dict[str, Shape]:
    """Those with most finds come first."""
    shapes: defaultdict[str, Shape] = defaultdict(Shape)
    for result in (each for row in rows for each in row.results):
        for name, counts in result.shapes.items():
            shapes[name].trials += counts["trials"]
            shapes[name].failing += counts["finds"]
        if result.outcome == "found" and result.shape:
            shapes[result.shape].finds += 1
    return dict(sorted(shapes.items(), key=lambda it: (-it[1].finds, it[0])))


@dataclass
class Totals(Finds):
    released: Finds  # a planted bug says less about a search than one that its authors missed
    planted: Finds
    false_alarms: int
    errors: int
    median_shrink_seconds: float | None
    median_why_seconds: float | None
    shapes: dict[str, dict[str, Shape]]  # of "actors" and of "programs", without the controls


def totals_of(rows: list[Row]) -> Totals:
    bugs = [row for row in rows if not row.entry.is_control]
    programs = [row for row in bugs if row.entry.is_program]
    actors = [row for row in bugs if not row.entry.is_program]
    return Totals(
        **asdict(finds_of(bugs)),
        released=finds_of([row for row in bugs if not row.entry.is_planted]),
        planted=finds_of([row for row in bugs if row.entry.is_planted]),
        false_alarms=sum(row.count("other") for row in rows if row.entry.is_control),
        errors=sum(row.count("error") for row in rows),
        median_shrink_seconds=median_of(programs, "shrink_seconds"),
        median_why_seconds=median_of(programs, "why_seconds"),
        shapes={"actors": shapes_of(actors), "programs": shapes_of(programs)})


def format_cell(row: Row) -> str:
    if row.entry.is_control:
        text = "ALARM" if row.count("other") else "silent"
        text += f" in {sum(each.trials for each in row.results):,} trials"
    else:
        text = f"{row.count('found'):2} of {len(row.results)}"
        trials, seconds = row.median("trials"), row.median("processor_seconds")
        if trials is not None:
            text += f" {trials:7,} trials {seconds:5.1f} s CPU"
        if row.count("other"):
            text += f" ({row.count('other')} other)"
    return text + (" ERROR" if row.count("error") else "")


def format_totals(totals: Totals) -> str:
    text = "".join(
        f"{origin} bugs: {finds.searches_that_found} of {finds.searches} searches found theirs; "
        f"{finds.bugs_found_by_most_seeds} of {finds.bugs} bugs by most seeds\n    "
        for origin, finds in (("released", totals.released), ("planted", totals.planted))
        if finds.bugs)
    text += f"false alarms: {totals.false_alarms}"
    if totals.median_shrink_seconds is not None and totals.median_why_seconds is not None:
        text += (f"\n    median: shrunk in {totals.median_shrink_seconds:.1f} s, "
                 f"explained in {totals.median_why_seconds:.1f} s")
    for system, shapes in totals.shapes.items():
        if shapes:
            text += f"\n    {'shapes of ' + system:24}{'trials':>12}{'failing':>9}{'finds':>7}"
        for name, shape in shapes.items():
            text += f"\n    {name:24}{shape.trials:12,}{shape.failing:9,}{shape.finds:7,}"
    return text
