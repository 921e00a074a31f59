#!/usr/bin/env python3
"""Measures how time and memory grow: with the size of each structure of the runtime, and with the
size of an overlay. Exits with 1 if ten times a structure's size takes over 15 times as long.

usage: main.py --programs DIR [--quick] [--rounds N] [--only REGEX] [--json]
               [--plot FILE.svg] [--overlay NAME] [--cycles N] [--nodes N]
"""

import argparse
import json
import re
import subprocess
import sys
from pathlib import Path

import structures

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
import machine  # noqa: E402

SIZES = (1_000, 3_000, 10_000, 30_000, 100_000)
QUICK_SIZES = (100, 1_000)
MACHINE_KEYS = ("date", "commit", "cpu", "load average before")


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


def measure_structures(options: argparse.Namespace) -> int:
    rows = {}
    if not options.json:
        print(structures.HEADING)
    for name, row in structures.measure(options.programs / "structure_growth", options.only or "",
                                        options.rounds, options.quick):
        rows[name] = row
        if not options.json:
            print(structures.line_of(name, row), flush=True)
    if options.json:
        print(json.dumps(rows))
    return int(any(structures.has_missed(it, options.quick) for it in rows.values()))


def measure_overlay(options: argparse.Namespace) -> None:
    overlay = options.overlay or "hyparview"
    cycles = 10 if options.cycles is None else options.cycles
    print(f"{'nodes':>8} {'joins, s':>10} {'all, s':>10} {'MiB':>8}")
    rows = []
    sizes = (options.nodes,) if options.nodes else QUICK_SIZES if options.quick else SIZES
    for nodes in sizes:
        command = [options.programs / "overlay_growth", str(nodes), overlay, str(cycles)]
        row = structures.medians_of(command, options.rounds)
        rows.append(row)
        print(
            f"{nodes:>8,} {row['join_seconds']:>10.2f} {row['seconds']:>10.2f}"
            f" {row['mebibytes']:>8,.0f}",
            flush=True,
        )
    if options.plot:
        draw(rows, overlay, cycles, options.plot)


def main() -> int:
    parser = argparse.ArgumentParser(prog="tools/bench growth")
    parser.add_argument("--programs", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("--quick", action="store_true", help="small sizes, once: a smoke test")
    parser.add_argument("--rounds", type=int, default=3, help="runs per size (default 3)")
    group = parser.add_argument_group("for the structures alone")
    group.add_argument("--only", metavar="REGEX", help="the rows whose name contains this")
    group.add_argument("--json", action="store_true", help="print one JSON object")
    group = parser.add_argument_group("for the overlay alone")
    group.add_argument("--overlay", help="for example cyclon:view=35 (default hyparview)")
    group.add_argument("--cycles", type=int, help="cycles after joins (default 10)")
    group.add_argument("--nodes", type=int, help="measure only this size")
    group.add_argument("--plot", type=Path, help="an SVG file, drawn by gnuplot")
    options = parser.parse_args()
    only_structures = options.json or options.only is not None
    only_overlay = any(getattr(options, it) is not None
                       for it in ("overlay", "cycles", "nodes", "plot"))
    if only_structures and only_overlay:
        parser.error("expected options of the structures or of the overlay, not of both")
    if options.rounds < 1:
        parser.error("--rounds: expected 1 or more")
    if options.cycles is not None and options.cycles < 0:
        parser.error("--cycles: expected 0 or more")
    if options.nodes is not None and options.nodes < 2:
        parser.error("--nodes: expected 2 or more")
    try:
        re.compile(options.only or "")
    except re.error as error:
        parser.error(f"--only: {error}")
    if options.programs is None:
        return 0  # tools/bench validates the options before it builds
    if options.quick:
        options.rounds = 1
    if not options.json:
        description = machine.describe(options.rounds, pin=False)
        for key in MACHINE_KEYS:
            print(f"{key}: {description[key]}")
    status = 0 if only_overlay else measure_structures(options)
    if not only_structures:
        measure_overlay(options)
    return status


if __name__ == "__main__":
    sys.exit(main())
