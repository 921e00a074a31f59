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

MARK = re.compile(r"^(\S+) prints .*?\bmark (\d+) (\w+)", re.MULTILINE)
TRIALS = 60  # of one search


def has_marks(bug: Bug) -> bool:
    file = bug.subject.folder / "test.cluster"
    return file.exists() and "param MARKS=" in file.read_text(encoding="utf-8")


def difference_in(output: str) -> str:
    """Empty without one. It is `repaired` if all replicas agree again before an examination."""
    digests = Counter(index for index, _ in {it[1:] for it in MARK.findall(output)})
    before, _, after = output.partition("\nexamine : ")
    last = {server: index for server, index, _ in MARK.findall(before)}
    if any(digests[each] > 1 for each in [*last.values(), *(it[1] for it in MARK.findall(after))]):
        return "lasting"
    return "repaired" if max(digests.values(), default=0) > 1 else ""


def difference_of(contestant: Contestant, bug: Bug, schedule: str) -> str:
    return difference_in(
        contestant.run(bug, schedule, "--set", "MARKS=on", "--set", "logs=on").stdout)


def count_damage(contestant: Contestant, bug: Bug, seed: int) -> Counter[tuple[str, bool]]:
    """By the sort of trial, and whether it was violated. The witness shows whether the mutant does
    such damage at all."""
    counts: Counter[tuple[str, bool]] = Counter()
    if not difference_of(contestant, bug, bug.witness.read_text(encoding="utf-8")):
        return counts
    with tempfile.TemporaryDirectory() as folder:
        log = Path(folder) / "trials"
        share = [] if "--examine" in contestant.options else ["--examine", "100"]
        contestant.call(bug, "explore", "--seed", str(seed), "--trials", str(TRIALS), "--jobs", "1",
                        "--keep-going", "--no-shrink", "--no-save", "--trial-log", str(log),
                        "--set", "MARKS=on", "--watchdog", "1m", *share, *contestant.options,
                        *bug.target)
        for trial in map(json.loads, log.read_text(encoding="utf-8").splitlines()):
            if difference := difference_of(contestant, bug, json.dumps(trial["schedule"])):
                names = [it.get("command", {}).get("name") for it in trial["schedule"]["steps"]]
                sort = "examined" if "examine" in names else "unexamined"
                counts[f"{sort} trials with a {difference} difference",
                       trial["verdict"] == "violated"] += 1
    return counts


def format_damage(counts: Counter[tuple[str, bool]]) -> str:
    return "; ".join(f"{counts[sort, True]} of {counts[sort, True] + counts[sort, False]} {sort}"
                     for sort in sorted({sort for sort, _ in counts})) or "0 of 0 trials"
