"""Compares the experiments of the Partisan talk with current measurements."""

from dataclasses import dataclass

from report import format_number

NOTES = {
    "otp": "Since OTP 22, Erlang fragments large messages, which makes it a stronger baseline.",
    "window": "The TCP window limits one connection to about 140 MB/s at 20 ms. With many "
    "connections, the limit is the two processors, which also run the link.",
    "processors": "At 1 ms the processors are the limit, and the link uses most of one.",
    "riak": "The published experiment uses Riak Core on three nodes. The `ring` and `kvs` "
    "workloads reproduce the nodes and the hash ring.",
    "store": "The published store sleeps for 10 ms per access. This one does not sleep.",
    "queues": "Not repeated, because it measures an overhead. Parallelism here is 8 or 16.",
    "five": "Five echoes per second are 42 MB/s. Erlang is faster than that here.",
    "channels": "Named channels put pings and bulk data on separate connections.",
}


@dataclass(frozen=True)
class Experiment:
    """`rows` names the matching workloads, best match first. `partisan` is the result of Partisan
    5.0.3 against OTP 25 in plain echoes. `published_gain` is `published` as a number, if it is
    a ratio."""

    title: str
    published: str
    published_gain: float | None
    rows: tuple
    partisan: str
    notes: tuple  # keys of NOTES

    def find_row(self, rows_by_name):
        """Returns the first matching row of the report."""
        return next((rows_by_name[name] for name in self.rows if name in rows_by_name), None)


EXPERIMENTS = (
    Experiment(
        "Baseline vs optimal, 512 KB, 1 ms, 128 actors",
        "1.9x",
        1.9,
        ("rtt1/echo/128x512KB",),
        "0.9x",
        ("otp", "processors"),
    ),
    Experiment(
        "Queue maintenance overhead, 512 KB, 1 ms, as many connections as actors",
        "33x increase (2485 ms)",
        None,
        (),
        "",
        ("queues",),
    ),
    Experiment(
        "Increased latency, 512 KB, 20 ms",
        "13.4x",
        13.4,
        ("rtt20/echo/128x512KB",),
        "3.3x",
        ("otp", "window"),
    ),
    Experiment(
        "Increased payload, 8 MB, 1 ms",
        "3.7x",
        3.7,
        ("rtt1/echo/16x8MB",),
        "1.4x",
        ("otp", "processors"),
    ),
    Experiment(
        "Echo service, 512 KB, 1 ms",
        "roughly similar",
        1,
        ("rtt1/ring/128x512KB", "rtt1/echo/128x512KB"),
        "0.9x",
        ("riak", "processors"),
    ),
    Experiment(
        "Echo service, 8 MB, 1 ms",
        "3.10x",
        3.10,
        ("rtt1/ring/16x8MB", "rtt1/echo/16x8MB"),
        "1.4x",
        ("riak", "otp", "processors"),
    ),
    Experiment(
        "Echo service, 512 KB, 20 ms",
        "7.21x",
        7.21,
        ("rtt20/ring/128x512KB", "rtt20/echo/128x512KB"),
        "3.3x",
        ("riak", "otp", "window"),
    ),
    Experiment(
        "Echo service, 8 MB, 20 ms (Erlang: 5 echoes/s)",
        "34.96x",
        34.96,
        ("rtt20/ring/16x8MB", "rtt20/echo/16x8MB"),
        "4.2x",
        ("riak", "five", "otp", "window"),
    ),
    Experiment(
        "KVS service, 512 KB, 1 ms",
        "roughly on par",
        1,
        ("rtt1/kvs/128x512KB",),
        "",
        ("riak", "store", "processors"),
    ),
    Experiment(
        "KVS service, 8 MB, 1 ms",
        "1.4x",
        1.4,
        ("rtt1/kvs/16x8MB",),
        "",
        ("riak", "store", "processors"),
    ),
    Experiment(
        "KVS service, 512 KB, 20 ms",
        "1.8x",
        1.8,
        ("rtt20/kvs/128x512KB",),
        "",
        ("riak", "store", "window"),
    ),
    Experiment(
        "KVS service, 8 MB, 20 ms",
        "95 operations/s against 1 in total",
        None,
        ("rtt20/kvs/16x8MB",),
        "",
        ("riak", "store", "otp", "window"),
    ),
    Experiment(
        "Head-of-line blocking, 20 ms: p99 of a ping during bulk transfers",
        "no figure",
        None,
        ("rtt20/hol/4x8MB",),
        "9.6x",
        ("channels",),
    ),
)


# The main metric of the modes that are not compared by messages per second.
METRIC_BY_MODE = {"hol": "p99_us"}


def gain(row):
    """Returns Partita's gain over Distributed Erlang in the row's main metric, or None if either
    was not measured."""
    medians_by_peer = {
        peer: row["cells"][label]["medians"] for peer, label in row["best"].items() if label
    }
    if not {"partita", "disterl"} <= medians_by_peer.keys():
        return None
    if row["mode"] in METRIC_BY_MODE:
        key = METRIC_BY_MODE[row["mode"]]
        return medians_by_peer["disterl"][key] / medians_by_peer["partita"][key]
    return medians_by_peer["partita"]["msgs_per_s"] / medians_by_peer["disterl"]["msgs_per_s"]


def baseline(row):
    """Describes the measured result of Distributed Erlang."""
    label = row["best"]["disterl"]
    if label is None:
        return "not measured"
    medians = row["cells"][label]["medians"]
    if row["mode"] == "hol":
        return f"{medians['p99_us'] / 1e3:.3g} ms"
    if row["mode"] in METRIC_BY_MODE:
        return f"{medians['processor_us'] / 1e3:.3g} ms of processor a request"
    return f"{format_number(medians['msgs_per_s'])} requests/s"


def table(rows):
    rows_by_name = {row["name"]: row for row in rows}
    numbers = {key: str(number) for number, key in enumerate(NOTES, 1)}
    yield (
        "| experiment | Partisan, published | workload | Partita | Erlang baseline "
        "| Partisan 5.0.3 | notes |"
    )
    yield "| --- | --- | --- | --- | --- | --- | --- |"
    for experiment in EXPERIMENTS:
        row = experiment.find_row(rows_by_name)
        if not experiment.rows:
            current = ("none", "", "")
        elif row is None:
            current = (experiment.rows[0], "not measured", "not measured")
        else:
            speedup = gain(row)
            speedup_text = "not measured" if speedup is None else f"{format_number(speedup)}x"
            current = (row["name"], speedup_text, baseline(row))
        notes = ", ".join(numbers[key] for key in experiment.notes)
        cells = (experiment.title, experiment.published, *current, experiment.partisan, notes)
        yield f"| {' | '.join(cells)} |"
    yield ""
    for key, note in NOTES.items():
        yield f"{numbers[key]}. {note}"
