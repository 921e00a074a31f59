"""Searches the application `traffic` on each overlay, in worlds that it draws from a seed.

A world has its own names of nodes, links and limits. Exits with 1 if a search does not hold, or
needs too much memory. FOLDER receives the counterexamples.
"""

import argparse
import json
import os
import pathlib
import random
import shlex
import subprocess
import sys
import time

OVERLAYS = ["none", "full-mesh", "client-server", "static", "ring", "hyparview", "cyclon", "scamp",
            "scamp-v2", "hiscamp"]
WORLD_SECONDS = 20
SHORT_WORLDS = 2
SHORT_TRIALS = 8
MEMORY_MB_MAX = 1500


def draw_names(chance, count):
    """Short names are stored inline, and long ones as digests."""
    forms = ["n{}", "node-{}", "chat-node-{}", "web-{}.eu-west-1.example.org"]
    return [chance.choice(forms).format(number) for number in chance.sample(range(1, 100), count)]


def draw_world(chance, overlay, has_small_limits, is_short):
    # A partial view holds all of a few nodes, so that they would need no relay.
    count = chance.randint(3, 5) + (0 if overlay in OVERLAYS[:5] else 2 if is_short else 4)
    world = {"overlay": overlay,
             "nodes": ",".join(draw_names(chance, count)),
             "latency": chance.choice(["1ms", "uniform:1ms..20ms", "exponential:1ms+4ms"])}
    if chance.random() < 0.6:
        world["bandwidth"] = chance.choice(["300KB/s", "1MB/s", "10MB/s"])
    if has_small_limits:
        world["queue-limits"] = "drawn"
        if "bandwidth" in world and chance.random() < 0.7:
            world["queue"] = chance.choice(["2KB", "16KB", "256KB"])
    # Short flows exceed small limits, and leave time for more trials.
    if has_small_limits or is_short:
        world["count_max"] = 41 if is_short else 150
    return world


def explore(words):
    """Returns the exit code, the report, and the most MB that one of its processes needed."""
    with subprocess.Popen([*words, "--json"], stdout=subprocess.PIPE) as process:
        output = process.stdout.read()
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
    return process.returncode, json.loads(output or "{}"), usage.ru_maxrss // 1024


def search(options, overlay):
    """Returns whether the overlay holds."""
    chance = random.Random(f"{options.seed} {overlay}")
    end = time.monotonic() + options.seconds
    worlds = trials = memory = 0
    while worlds < SHORT_WORLDS if options.short else time.monotonic() < end:
        world = draw_world(chance, overlay, worlds % 3 != 1, options.short)
        seed = str(chance.randrange(1 << 31))
        words = [options.program, "explore", "traffic", "--seed", seed, "--world-seed", seed,
                 "--corpus", str(options.folder / "partita.db")]
        for name, value in world.items():
            words += ["--set", f"{name}={value}"]
        if options.short:
            words += ["--trials", str(SHORT_TRIALS), "--commands", "5", "--jobs", "1"]
        else:
            words += ["--budget", f"{min(WORLD_SECONDS, options.seconds)}s", "--trials", "1000000"]
        code, report, peak = explore(words)
        # On a slow computer, the time of a world can end before a fault has acted.
        is_cut_short = code == 4 and report["out_of_time"] and report["inconclusive"] == 0
        if (code != 0 and not is_cut_short) or peak > MEMORY_MB_MAX:
            print(json.dumps(report, indent=1))
            print(f"{overlay}: exit code {code}, {peak} MB: {shlex.join(words)}", flush=True)
            return False
        worlds, trials, memory = worlds + 1, trials + report["trials"], max(memory, peak)
    print(f"{overlay}: holds in {trials} trials of {worlds} worlds, with at most {memory} MB",
          flush=True)
    return True


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="partita_traffic")
    parser.add_argument("folder", type=pathlib.Path)
    parser.add_argument("overlays", nargs="*", default=OVERLAYS)
    parser.add_argument("--seconds", type=int, default=300, help="for each overlay")
    parser.add_argument("--short", action="store_true", help="a fixed number of short trials")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 31))
    options = parser.parse_intermixed_args()
    for overlay in options.overlays:
        if overlay.partition(":")[0] not in OVERLAYS:
            parser.exit(2, f"unknown overlay '{overlay}': expected {', '.join(OVERLAYS)}\n")
    options.folder.mkdir(parents=True, exist_ok=True)
    print(f"search of traffic with seed {options.seed}", flush=True)
    failures = [overlay for overlay in options.overlays if not search(options, overlay)]
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
