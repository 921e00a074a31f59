"""Replays the trials of a search on paper, with more cores than this computer has.

The trials, their costs and what each had to wait for come from `explore --trial-log` with one job.
The model has the rules of the real dispatch: an idle core takes the trial whose report is due
first, and the search reads the reports in order. It knows nothing of caches,
memory bandwidth or the locks of Linux.
"""

import heapq
import json
import random
from dataclasses import dataclass, replace
from pathlib import Path

# The parent's share of each trial, which no other core can take.
SERIAL_SECONDS = 0.002


@dataclass(frozen=True)
class Trial:
    seconds: float
    drawn_after: int  # this many reports


def read_log(file: Path) -> list[Trial]:
    entries = [json.loads(line) for line in file.read_text().splitlines()]
    starts = [0.0] + [it["seconds"] for it in entries]
    return [Trial(it["seconds"] - start, it["drawn_after"])
            for it, start in zip(entries, starts)]


def window_after(trials: int) -> int:
    """As in engine/drawing/src/trial_window.cpp."""
    return max(min(max(trials // 3, 4), 48), min(trials // 16, 1024))


def lengthened(trials: list[Trial], count: int) -> list[Trial]:
    """Adds copies of trials of the second half. Each is as many windows late as its original."""
    dice = random.Random(1)
    longer = list(trials)
    while len(longer) < count:
        index = dice.randrange(len(trials) // 2, len(trials))
        windows = (index + 1 - trials[index].drawn_after) / window_after(index)
        drawn_after = max(len(longer) + 1 - round(windows * window_after(len(longer))), 1)
        longer.append(replace(trials[index], drawn_after=drawn_after))
    return longer


def speed_up(trials: list[Trial], cores: int) -> float:
    drawn: dict[int, list[int]] = {}
    for index, trial in enumerate(trials):
        drawn.setdefault(trial.drawn_after, []).append(index)
    due = sorted(drawn.pop(0))
    running: list[tuple[float, int]] = []
    ended: set[int] = set()
    now, reports = 0.0, 0
    while reports < len(trials):
        while len(running) < cores and due:
            index = heapq.heappop(due)
            heapq.heappush(running, (now + trials[index].seconds, index))
        if reports not in ended:
            end, index = heapq.heappop(running)
            now = max(now, end)
            ended.add(index)
            continue
        reports += 1
        now += SERIAL_SECONDS
        for index in drawn.pop(reports, []):
            heapq.heappush(due, index)
    return sum(it.seconds for it in trials) / now
