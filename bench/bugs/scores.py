"""Turns the results of searches into the figures of the benchmark."""

import random
import statistics
from dataclasses import dataclass

from contest import Result
from subjects import BUDGETS, Bug

# By the name of the bug, and then by seed.
Results = dict[str, list[Result]]

PARTS = {"quarter": 0.25, "half": 0.5, "all": 1.0}  # of the budget
RESAMPLES = 2000


@dataclass(frozen=True)
class Share:
    found: int
    searches: int
    low: float  # of the 95 % interval
    high: float

    def __str__(self) -> str:
        return (f"{100 * self.found / self.searches:3.0f} % "
                f"({100 * self.low:.0f} to {100 * self.high:.0f})")


def finds_in(results: list[Result], part: float = 1) -> list[bool]:
    return [each.outcome == "found" and each.cost <= part for each in results]


def share_of(bugs: list[Bug], results: Results, part: float) -> Share:
    """The interval is a bootstrap. It draws the seeds once for each subject, because the searches
    for its bugs begin with the same trials."""
    rows = [(bug.subject.name, finds_in(results[bug.name], part)) for bug in bugs]
    seeds, chance = range(len(rows[0][1])), random.Random(0)
    searches, totals = len(rows) * len(seeds), []
    for _ in range(RESAMPLES):
        drawn = {subject: chance.choices(seeds, k=len(seeds)) for subject in dict(rows)}
        totals.append(sum(finds[seed] for subject, finds in chance.choices(rows, k=len(rows))
                          for seed in drawn[subject]))
    totals.sort()
    tail = RESAMPLES // 40
    return Share(sum(sum(finds) for _, finds in rows), searches, totals[tail] / searches,
                 totals[-1 - tail] / searches)


def sets_of(bugs: list[Bug]) -> dict[str, list[Bug]]:
    """Groups and subjects have only their open bugs, or a subtraction would show sealed ones."""
    unsealed = [bug for bug in bugs if not bug.is_sealed]
    sets = {"all": bugs, "sealed": [bug for bug in bugs if bug.is_sealed]}
    faulty = [bug for bug in bugs if bug.subject.group != "races"]
    if len(unsealed) < len(bugs):
        sets["mutants and actors"] = faulty
    for group in BUDGETS:
        sets[f"open {group}"] = [bug for bug in unsealed if bug.subject.group == group]
    for bug in unsealed:
        sets.setdefault(f"open {bug.subject.name}", []).append(bug)
    return {name: members for name, members in sets.items() if members}


def shares_of(bugs: list[Bug], results: Results) -> dict[str, dict[str, Share]]:
    return {name: {label: share_of(members, results, part) for label, part in PARTS.items()}
            for name, members in sets_of(bugs).items()}


def median_trials(bugs: list[Bug], results: Results) -> int:
    """A miss counts with the trials that it has run, so this is a lower bound. 0 without bugs."""
    trials = [each.trials for bug in bugs for each in results[bug.name]]
    return statistics.median_high(trials or [0])


def gained(bugs: list[Bug], results: Results, other: Results) -> list[str]:
    """The open bugs that most seeds find, and that most seeds of the other contestant miss."""
    def lead(searches: list[Result]) -> int:
        return 2 * sum(finds_in(searches)) - len(searches)
    return [bug.name for bug in bugs
            if not bug.is_sealed and lead(results[bug.name]) > 0 > lead(other[bug.name])]


def format_searches(results: list[Result]) -> str:
    """For each seed, the part of the budget that a find has taken."""
    words = {"missed": "-", "alarm": "ALARM", "error": "ERROR"}
    return "".join(f"{words.get(each.outcome, f'{100 * each.cost:.0f} %'):>6}" for each in results)


def format_shares(shares: dict[str, dict[str, Share]]) -> str:
    lines = [f"    {'found within':24}{'searches':>8}   " + "".join(f"{it:20}" for it in PARTS)]
    lines += [f"    {name:24}{row['all'].searches:8}  " + "".join(f"{row[it]!s:20}" for it in PARTS)
              for name, row in shares.items()]
    return "\n".join(line.rstrip() for line in lines)
