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
from workloads import KB, size_of

PEERS = {
    "partita": ("Partita", "#009E73"),
    "disterl": ("Distributed Erlang", "#D55E00"),
    "caf": ("CAF 0.17", "#0072B2"),
    "floor": ("bare epoll", "#999999"),
}
MISSING = "?"
LOGARITHMIC = "set logscale y"
TWO_LINES = f"{LOGARITHMIC}; set bmargin 4"  # below a cluster


def figure(row, peer, key):
    """Returns the median of the peer's best variant, or None if it was not measured."""
    label = row["best"][peer]
    return None if label is None else row["cells"][label]["medians"].get(key)


def peers_in(rows, key):
    return [peer for peer in PEERS if any(figure(row, peer, key) is not None for row in rows)]


def block(name, rows, first, peers, key, scale=1.0):
    """Returns a table for gnuplot: `first` applied to the row, then one column per peer."""
    yield f"${name} << END"
    for row in rows:
        values = [figure(row, peer, key) for peer in peers]
        shown = (MISSING if value is None else f"{value * scale:.6g}" for value in values)
        yield f"{first(row)} {' '.join(shown)}"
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
        of_panel = sorted(
            (row for row in rows if row["payload_bytes"] == payload_bytes),
            key=lambda row: row["actors"],
        )
        key, unit = ("msgs_per_s", "echoes/s") if payload_bytes <= KB else ("mb_per_s", "MB/s")
        peers = peers_in(of_panel, key)
        if not peers:
            continue
        yield from block(f"p{number}", of_panel, lambda row: row["actors"], peers, key)
        yield f'set title "{size_of(payload_bytes)}"'
        yield f'set ylabel "{unit}"'
        series = [f"$p{number} using 1:{at} {line_style(peer)}" for at, peer in enumerate(peers, 2)]
        yield "plot " + ", ".join(series)
    yield from legend(peers_in(rows, "msgs_per_s"))
    yield "unset multiplot"


def clustered_bars(rows, first, key, unit, scale=1.0, axis="set yrange [0:*]"):
    """Draws one cluster per row and one bar per peer."""
    peers = peers_in(rows, key)
    yield from block("bars", rows, first, peers, key, scale)
    yield "set style data histogram"
    yield "set style histogram clustered gap 1"
    yield "set style fill solid noborder"
    yield axis
    yield f'set ylabel "{unit}"'
    yield "set key outside top horizontal"
    series = [
        f'$bars using {at}:xtic(1) lc rgb "{PEERS[peer][1]}" title "{PEERS[peer][0]}"'
        for at, peer in enumerate(peers, 2)
    ]
    yield "plot " + ", ".join(series)


def echoes(rows, rtt_ms):
    return [
        row
        for row in rows
        if row["mode"] == "echo" and row["rtt_ms"] == rtt_ms and not row["waiting"]
    ]


def over_ring(rows, rtt_ms):
    return [row for row in rows if row["mode"] in ("ring", "kvs") and row["rtt_ms"] == rtt_ms]


def service_of(row):
    return f"\"{'KVS' if row['mode'] == 'kvs' else 'echo'}\\n{shape_of(row)[1:]}"


def shape_of(row):
    return f"\"{row['actors']} x {size_of(row['payload_bytes'])}\""


def beside_the_talk(rows):
    """Draws one cluster per experiment for which the talk gives a ratio."""
    by_name = {row["name"]: row for row in rows}
    yield "$talk << END"
    for each in deck.EXPERIMENTS:
        row = each.row_in(by_name)
        if each.deck_gain is not None and row is not None:
            title = each.title.partition(" (")[0].replace(", 128 actors", "")
            times = deck.gain(row)
            shown = MISSING if times is None else f"{times:.3g}"
            yield f'"{title}" {each.deck_gain} {shown}'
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
    yield "throughput-rtt0.svg", echoes(rows, 0), lines_over_actors
    yield (
        "throughput-rtt20.svg",
        echoes(rows, 20),
        lambda of: clustered_bars(of, shape_of, "mb_per_s", "MB/s"),
    )
    for rtt_ms in (1, 20):
        yield (
            f"ring-rtt{rtt_ms}.svg",
            over_ring(rows, rtt_ms),
            lambda of: clustered_bars(of, service_of, "processor_us", "ms", 1e-3, TWO_LINES),
        )
    yield (
        "ping-p99.svg",
        hol,
        lambda of: clustered_bars(
            of,
            lambda row: f"\"round trip {row['rtt_ms']} ms\"",
            "p99_us",
            "ms",
            1e-3,
            LOGARITHMIC,
        ),
    )
    yield (
        "beside-the-talk.svg",
        [row for row in rows if any(row["name"] in each.rows for each in deck.EXPERIMENTS)],
        beside_the_talk,
    )


def draw(path, commands):
    terminal = "set terminal svg size 1080,640 font 'sans,12' background '#ffffff'"
    setup = [terminal, f'set output "{path}"', "set grid y", f'set datafile missing "{MISSING}"']
    script = "\n".join([*setup, *commands, ""])
    subprocess.run(["gnuplot"], input=script, text=True, check=True)


def main(words):
    if len(words) < 2:
        print(__doc__.split("\n\n")[1].strip())
        return 2
    reports = [json.loads(Path(word).read_text(encoding="utf-8"))["sockets"] for word in words[:-1]]
    rows = list({row["name"]: row for report in reports for row in report["rows"]}.values())
    directory = Path(words[-1])
    directory.mkdir(parents=True, exist_ok=True)
    for name, of_plot, commands in plots_of(rows):
        if any(label for row in of_plot for label in row["best"].values()):
            draw(directory / name, commands(of_plot))
    print("\n".join(deck.table(rows)))
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
