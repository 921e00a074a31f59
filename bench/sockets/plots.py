#!/usr/bin/env python3
"""Plots the output of `tools/bench sockets --json` and prints a comparison with the talk.

usage: plots.py REPORT.json... DIRECTORY     writes SVG files; needs gnuplot

Where several reports have a row, the last one counts.
"""

import json
import subprocess
import sys
from pathlib import Path

import deck
from workloads import KB, format_size

PEERS = {
    "partita": ("Partita", "#009E73"),
    "disterl": ("Distributed Erlang", "#D55E00"),
    "caf": ("CAF 0.17", "#0072B2"),
    "floor": ("bare epoll", "#999999"),
}
MISSING = "?"
LOGARITHMIC = "set logscale y"
TWO_LINE_LABELS = f"{LOGARITHMIC}; set bmargin 4"  # leaves space for two lines below a cluster


def best_median(row, peer, key):
    """Returns the median of the peer's best variant, or None if it was not measured."""
    label = row["best"][peer]
    return None if label is None else row["cells"][label]["medians"].get(key)


def measured_peers(rows, key):
    return [peer for peer in PEERS if any(best_median(row, peer, key) is not None for row in rows)]


def data_block(name, rows, row_label, peers, key, scale=1.0):
    """Returns a table for gnuplot: `row_label(row)`, then one column per peer."""
    yield f"${name} << END"
    for row in rows:
        values = [best_median(row, peer, key) for peer in peers]
        formatted = (MISSING if value is None else f"{value * scale:.6g}" for value in values)
        yield f"{row_label(row)} {' '.join(formatted)}"
    yield "END"


def line_style(peer):
    name, colour = PEERS[peer]
    return f'with linespoints lw 2 pt 7 ps 0.5 lc rgb "{colour}" title "{name}"'


def legend(peers):
    """Draws the legend in the unused panel."""
    yield "unset border; unset tics; unset grid; unset title; unset xlabel; unset ylabel"
    yield "set key center center"
    yield "set yrange [1:2]"
    yield "plot " + ", ".join(f"1/0 {line_style(peer)}" for peer in peers)


def lines_over_actors(rows):
    """Draws one panel per payload, with the number of actors on the x axis."""
    panels = sorted({row["payload_bytes"] for row in rows})
    yield "set multiplot layout 2,3"
    yield "set logscale xy"
    yield "set xrange [0.8:160]"
    yield "set xtics (1, 16, 32, 64, 128)"
    yield 'set format y "%.0s%c"'
    yield 'set xlabel "actors"'
    yield "unset key"
    for number, payload_bytes in enumerate(panels):
        panel_rows = sorted(
            (row for row in rows if row["payload_bytes"] == payload_bytes),
            key=lambda row: row["actors"],
        )
        key, unit = ("msgs_per_s", "echoes/s") if payload_bytes <= KB else ("mb_per_s", "MB/s")
        peers = measured_peers(panel_rows, key)
        if not peers:
            continue
        yield from data_block(f"p{number}", panel_rows, lambda row: row["actors"], peers, key)
        yield f'set title "{format_size(payload_bytes)}"'
        yield f'set ylabel "{unit}"'
        series = [
            f"$p{number} using 1:{column} {line_style(peer)}"
            for column, peer in enumerate(peers, 2)
        ]
        yield "plot " + ", ".join(series)
    yield from legend(measured_peers(rows, "msgs_per_s"))
    yield "unset multiplot"


def clustered_bars(rows, row_label, key, unit, scale=1.0, axis="set yrange [0:*]"):
    """Draws one cluster per row and one bar per peer."""
    peers = measured_peers(rows, key)
    yield from data_block("bars", rows, row_label, peers, key, scale)
    yield "set style data histogram"
    yield "set style histogram clustered gap 1"
    yield "set style fill solid noborder"
    yield axis
    yield f'set ylabel "{unit}"'
    yield "set key outside top horizontal"
    series = [
        f'$bars using {column}:xtic(1) lc rgb "{PEERS[peer][1]}" title "{PEERS[peer][0]}"'
        for column, peer in enumerate(peers, 2)
    ]
    yield "plot " + ", ".join(series)


def echo_rows(rows, rtt_ms):
    return [
        row
        for row in rows
        if row["mode"] == "echo" and row["rtt_ms"] == rtt_ms and not row["waiting"]
    ]


def ring_rows(rows, rtt_ms):
    return [row for row in rows if row["mode"] in ("ring", "kvs") and row["rtt_ms"] == rtt_ms]


def service_label(row):
    return f"\"{'KVS' if row['mode'] == 'kvs' else 'echo'}\\n{shape_label(row)[1:]}"


def shape_label(row):
    return f"\"{row['actors']} x {format_size(row['payload_bytes'])}\""


def published_comparison(rows):
    """Draws one cluster per experiment for which the talk gives a ratio."""
    rows_by_name = {row["name"]: row for row in rows}
    yield "$talk << END"
    for experiment in deck.EXPERIMENTS:
        row = experiment.find_row(rows_by_name)
        if experiment.published_gain is not None and row is not None:
            title = experiment.title.partition(" (")[0].replace(", 128 actors", "")
            speedup = deck.gain(row)
            formatted = MISSING if speedup is None else f"{speedup:.3g}"
            yield f'"{title}" {experiment.published_gain} {formatted}'
    yield "END"
    yield "set style data histogram"
    yield "set style histogram clustered gap 1"
    yield "set style fill solid noborder"
    yield LOGARITHMIC
    yield "set yrange [0.5:50]"
    yield "set xtics rotate by 30 right"
    yield "set lmargin 24"
    yield 'set ylabel "times Distributed Erlang"'
    yield "set key outside top horizontal"
    yield "set arrow from graph 0, first 1 to graph 1, first 1 nohead lc rgb '#000000'"
    yield (
        'plot $talk using 2:xtic(1) lc rgb "#CC79A7" title "Partisan in the talk", '
        f'$talk using 3 lc rgb "{PEERS["partita"][1]}" title "Partita here"'
    )


def plots_of(rows):
    """Yields the file name, the rows and the drawing function of each plot."""
    hol = sorted((row for row in rows if row["mode"] == "hol"), key=lambda row: row["rtt_ms"])
    yield "throughput-rtt0.svg", echo_rows(rows, 0), lines_over_actors
    yield (
        "throughput-rtt20.svg",
        echo_rows(rows, 20),
        lambda plot_rows: clustered_bars(plot_rows, shape_label, "mb_per_s", "MB/s"),
    )
    for rtt_ms in (1, 20):
        yield (
            f"ring-rtt{rtt_ms}.svg",
            ring_rows(rows, rtt_ms),
            lambda plot_rows: clustered_bars(
                plot_rows, service_label, "processor_us", "ms", 1e-3, TWO_LINE_LABELS
            ),
        )
    yield (
        "ping-p99.svg",
        hol,
        lambda plot_rows: clustered_bars(
            plot_rows,
            lambda row: f"\"round trip {row['rtt_ms']} ms\"",
            "p99_us",
            "ms",
            1e-3,
            LOGARITHMIC,
        ),
    )
    yield (
        "beside-the-talk.svg",
        [
            row
            for row in rows
            if any(row["name"] in experiment.rows for experiment in deck.EXPERIMENTS)
        ],
        published_comparison,
    )


def draw(path, commands):
    terminal = "set terminal svg size 1080,640 font 'sans,12' background '#ffffff'"
    setup = [terminal, f'set output "{path}"', "set grid y", f'set datafile missing "{MISSING}"']
    script = "\n".join([*setup, *commands, ""])
    subprocess.run(["gnuplot"], input=script, text=True, check=True)


def main(arguments):
    if len(arguments) < 2:
        print(__doc__.split("\n\n")[1].strip())
        return 2
    reports = [
        json.loads(Path(path).read_text(encoding="utf-8"))["sockets"] for path in arguments[:-1]
    ]
    rows = list({row["name"]: row for report in reports for row in report["rows"]}.values())
    directory = Path(arguments[-1])
    directory.mkdir(parents=True, exist_ok=True)
    for name, plot_rows, commands in plots_of(rows):
        if any(label for row in plot_rows for label in row["best"].values()):
            draw(directory / name, commands(plot_rows))
    print("\n".join(deck.table(rows)))
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
