"""Counts the trials in which a mutant has made replicas differ, and those that a check has noticed.

With MARKS=on, some subjects print a digest of their state for each index of their log.
"""

import json
import re
import tempfile
from collections import Counter
from pathlib import Path

from contest import Contestant
from subjects import Bug

MARK = re.compile(r"\bmark (\d+) (\w+)")
TRIALS = 60  # of one search


def has_marks(bug: Bug) -> bool:
    file = bug.subject.folder / "test.cluster"
    return file.exists() and "param MARKS=" in file.read_text(encoding="utf-8")


def shows_difference(output: str) -> bool:
    marks = set(MARK.findall(output))
    return len(marks) > len(dict(marks))


def replicas_differ(contestant: Contestant, bug: Bug, schedule: str) -> bool:
    return shows_difference(
        contestant.run(bug, schedule, "--set", "MARKS=on", "--set", "logs=on").stdout)


def count_damage(contestant: Contestant, bug: Bug, seed: int) -> Counter[tuple[bool, bool]]:
    """By whether the trial was examined, and whether it was violated. The witness shows whether
    the mutant does such damage at all."""
    counts: Counter[tuple[bool, bool]] = Counter()
    if not replicas_differ(contestant, bug, bug.witness.read_text(encoding="utf-8")):
        return counts
    with tempfile.TemporaryDirectory() as folder:
        log = Path(folder) / "trials"
        share = [] if "--examine" in contestant.options else ["--examine", "100"]
        contestant.call(bug, "explore", "--seed", str(seed), "--trials", str(TRIALS), "--jobs", "1",
                        "--keep-going", "--no-shrink", "--no-save", "--trial-log", str(log),
                        "--set", "MARKS=on", "--watchdog", "1m", *share, *contestant.options,
                        *bug.target)
        for trial in map(json.loads, log.read_text(encoding="utf-8").splitlines()):
            if replicas_differ(contestant, bug, json.dumps(trial["schedule"])):
                names = [it.get("command", {}).get("name") for it in trial["schedule"]["steps"]]
                counts["examine" in names, trial["verdict"] == "violated"] += 1
    return counts


def format_damage(counts: Counter[tuple[bool, bool]]) -> str:
    return "; ".join(
        f"{counts[is_examined, True]} of {counts[is_examined, True] + counts[is_examined, False]} "
        f"{word} an examination" for word, is_examined in (("with", True), ("without", False)))
