#!/usr/bin/env python3
"""Measures how time and memory grow with the size of an overlay. Prints a table and can plot it.

usage: main.py --program FILE [--quick] [--rounds N] [--plot FILE.svg] [--overlay NAME]
               [--cycles N] [--nodes N]
"""

import argparse
import json
import statistics
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
import machine  # noqa: E402

SIZES = (1_000, 3_000, 10_000, 30_000, 100_000)
QUICK_SIZES = (100, 1_000)
MACHINE_KEYS = ("date", "commit", "cpu", "load average before")


def measure(program, nodes, overlay, cycles, rounds):
    """Runs one configuration several times and returns the medians."""
    runs = []
    for _ in range(rounds):
        process = subprocess.run(
            [program, str(nodes), overlay, str(cycles)], capture_output=True, text=True, check=True
        )
        runs.append(json.loads(process.stdout))
    return {key: statistics.median(run[key] for run in runs) for key in runs[0]}


def draw(rows, overlay, cycles, file):
    lines = [f"{row['nodes']} {row['seconds']} {row['mebibytes']}" for row in rows]
    script = [
        "set terminal svg size 640,420 font 'sans,12' background 'white'",
        f"set output '{file}'",
        f"set title '{overlay}: all join, then {cycles} cycles'",
        "set logscale xy; set grid; set key top left",
        "set xlabel 'nodes'; set ylabel 'seconds of processor'; set y2label 'MiB'",
        "set logscale y2; set y2tics; set ytics nomirror",
        "$rows << END",
        *lines,
        "END",
        "plot $rows using 1:2 with linespoints lw 2 pt 7 lc rgb '#009E73' title 'time', "
        "$rows using 1:3 axes x1y2 with linespoints lw 2 pt 5 lc rgb '#0072B2' title 'memory'",
    ]
    subprocess.run(["gnuplot"], input="\n".join(script) + "\n", text=True, check=True)


def main():
    parser = argparse.ArgumentParser(prog="tools/bench growth")
    parser.add_argument("--program", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("--quick", action="store_true", help="two small sizes, once: a smoke test")
    parser.add_argument("--rounds", type=int, default=3, help="runs per size (default 3)")
    parser.add_argument("--overlay", default="hyparview", help="for example cyclon:view=35")
    parser.add_argument("--cycles", type=int, default=10, help="cycles after joins (default 10)")
    parser.add_argument("--nodes", type=int, help="measure only this size")
    parser.add_argument("--plot", type=Path, help="an SVG file, drawn by gnuplot")
    options = parser.parse_args()
    if options.rounds < 1:
        parser.error("--rounds: expected 1 or more")
    if options.cycles < 0:
        parser.error("--cycles: expected 0 or more")
    if options.nodes is not None and options.nodes < 2:
        parser.error("--nodes: expected 2 or more")
    if options.program is None:
        return  # tools/bench validates the options before it builds
    description = machine.describe(options.rounds, pin=False)
    for key in MACHINE_KEYS:
        print(f"{key}: {description[key]}")
    print(f"{'nodes':>8} {'joins, s':>10} {'all, s':>10} {'MiB':>8}")
    rows = []
    sizes = (options.nodes,) if options.nodes else QUICK_SIZES if options.quick else SIZES
    for nodes in sizes:
        rounds = 1 if options.quick else options.rounds
        row = measure(options.program, nodes, options.overlay, options.cycles, rounds)
        rows.append(row)
        print(
            f"{nodes:>8,} {row['join_seconds']:>10.2f} {row['seconds']:>10.2f}"
            f" {row['mebibytes']:>8,.0f}",
            flush=True,
        )
    if options.plot:
        draw(rows, options.overlay, options.cycles, options.plot)


if __name__ == "__main__":
    main()
