#!/usr/bin/env python3
"""Looks for behaviour that real nodes have and the simulator lacks.

It runs drawn schedules of stock applications on real nodes. It rewrites each run as a schedule of
the simulator's own faults, which must then have the same verdict and responses, and in which
each incarnation of each node must receive the same messages in the same order. Exit code 1 means
that some run differs. A timer that is late on a busy computer can cause that too.
"""

import argparse
import json
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from itertools import zip_longest
from pathlib import Path
from typing import Any

Json = dict[str, Any]

# These become quiescent. With periodic timers, each tick would be a race to imitate.
APPLICATIONS = ["lampson-2pc", "bernstein-ctp", "skeen-3pc", "atomic-commit", "causal-broadcast",
                "payments"]
KINDS = "omission,delay,duplication,partition,crash,pause"
WAITS_NS_MAX = 6_000_000_000
CORRECTIONS_MAX = 8


def partita(program: str, *words: str) -> str:
    return subprocess.run([program, *words], capture_output=True, text=True, check=False).stdout


def run(program: str, command: str, schedule: Json) -> Json | None:
    """Returns None if the schedule is refused."""
    with tempfile.NamedTemporaryFile("w", suffix=".json") as file:
        json.dump(schedule, file)
        file.flush()
        output = partita(program, command, file.name, "--json", "--trace")
    return json.loads(output) if output else None


def drawn_schedules(program: str, application: str, seed: int) -> Iterator[Json]:
    """Keeps the lines that real nodes can apply, and the schedules that take only seconds."""
    with tempfile.NamedTemporaryFile("r") as log:
        partita(program, "explore", application, "--seed", str(seed), "--trials", "600", "--jobs",
                "1", "--kinds", KINDS, "--latency", "50us", "--commands", "3", "--without",
                "ambushes", "--keep-going", "--no-shrink", "--no-save", "--trial-log", log.name)
        trials = [json.loads(line) for line in log]
    for schedule in (it["schedule"] for it in trials if it["shape"] == "dense"):
        schedule["deviations"] = [it for it in schedule["deviations"]
                                  if it["action"] in ("omit", "delay", "duplicate")]
        if (any("command" in it for it in schedule["steps"])
                and any("fault" in it for it in schedule["steps"])
                and sum(it.get("wait_ns", 0) for it in schedule["steps"]) <= WAITS_NS_MAX
                and (simulated := run(program, "run", schedule))
                and simulated["virtual_time_ns"] <= 2 * WAITS_NS_MAX):
            yield schedule


def label_of(event: Json) -> str:
    return "{source} -> {destination} {type} #{ordinal}".format(**event)


def times_of(trial: Json, kind: str) -> dict[str, list[int]]:
    """Of the messages between nodes, by their labels."""
    times: dict[str, list[int]] = {}
    for event in trial["trace"]:
        if event["kind"] == kind and event.get("ordinal"):
            times.setdefault(label_of(event), []).append(event["at_ns"])
    return times


def steps_of(real: Json) -> list[Json]:
    """The commands and the faults of whole nodes, at their real times."""
    starts = {it["text"]: it["at_ns"] for it in real["trace"] if it["kind"] == "spawn"
              and "text" in it}
    timed: list[tuple[int, Json]] = [
        (it["at_ns"], {"fault": {"name": it["kind"], "arguments": [it["node"]]}})
        for it in real["trace"] if it["kind"] in ("crash", "restart", "pause", "resume")]
    for number, operation in enumerate(real["history"], 1):
        node, name, *words = operation["command"].removesuffix(" &").split()
        command = {"node": node, "name": name, "arguments": words, "background": True}
        start = starts.get(f"command {number}", operation["invoked_ns"])
        timed.append((start, {"command": command}))
    steps, now = [], 0
    for time, step in sorted(timed, key=lambda it: it[0]):
        steps += [{"wait_ns": time - now}, step]
        now = time
    return steps


def deviations_of(real: Json, sends: dict[str, list[int]]) -> Iterator[Json]:
    """They give the messages that are sent at these times their real fates. A delay keeps the order
    of a connection, and a backlog has its limits, so not every fate can be written."""
    def line(action: str, site: str, delay: int | None = None) -> Json:
        words = [] if delay is None else ["by", f"{max(delay, 1)}ns"]
        return {"action": action, "site": site, "arguments": words}

    deliveries = times_of(real, "deliver")
    for label, (start, *_) in sends.items():
        if label not in deliveries:
            yield line("omit", label)
            continue
        first, *copies = deliveries[label]
        yield line("delay", label, first - start)
        for copy in copies:
            yield line("duplicate", label, copy - first)
    crashes = [it["node"] for it in real["trace"] if it["kind"] == "crash"]
    for index, node in enumerate(crashes):
        yield line("deliver", f"{node} at backlog #{crashes[:index + 1].count(node)}")


def observations_in(trial: Json) -> list[str]:
    lines = [f"{it['node']} restarts" if it["kind"] == "restart"
             else f"{label_of(it)} {it['message']}"
             for it in sorted(trial["trace"], key=lambda it: str(it["node"]))
             if it["kind"] == "restart" or (it["kind"] == "deliver" and it.get("ordinal"))]
    return [*lines, *(it["response"] for it in trial["history"]), trial["verdict"]]


def imitate(program: str, schedule: Json, real: Json) -> str | None:
    """Returns the first difference. Real timers are a little late, so it corrects the delays."""
    parameters = schedule["application"]["parameters"] | {"latency": "1ns"}
    parameters.pop("preconditions", None)
    base = schedule | {"steps": steps_of(real),
                       "application": schedule["application"] | {"parameters": parameters}}
    sends, difference = times_of(real, "send"), None
    for _ in range(CORRECTIONS_MAX):
        simulated = run(program, "run", base | {"deviations": list(deviations_of(real, sends))})
        if simulated is None:
            return "`run` refuses its imitation"
        pairs = zip_longest(observations_in(real), observations_in(simulated))
        difference = next((f"real: {one}; simulated: {other}" for one, other in pairs
                           if one != other), None)
        if difference is None:
            break
        sends |= times_of(simulated, "send")
    return difference


def try_schedule(program: str, schedule: Json) -> str | None:
    real = run(program, "cluster", schedule)
    problem = imitate(program, schedule, real) if real else "`cluster` refuses it"
    return problem and f"{json.dumps(schedule)}\n    {problem}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path)
    parser.add_argument("applications", nargs="*", default=APPLICATIONS)
    parser.add_argument("--runs", type=int, default=10, help="for each application")
    parser.add_argument("--seed", type=int, default=1)
    arguments = parser.parse_args()
    program, has_failed = str(arguments.program), False
    for name in arguments.applications:
        drawn = drawn_schedules(program, name, arguments.seed)
        schedules = [it for _, it in zip(range(arguments.runs), drawn)]
        with ThreadPoolExecutor(4) as pool:  # real nodes mostly wait
            problems = list(filter(None, pool.map(lambda it: try_schedule(program, it), schedules)))
        print(*problems, f"{name}: {len(schedules) - len(problems)} of {len(schedules)} real runs "
              "can happen in the simulator", sep="\n", flush=True)
        has_failed = has_failed or bool(problems) or not schedules
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
