"""Reports measurements and their targets, as a table and as JSON."""

from dataclasses import dataclass

from peers import columns_of
from workloads import format_size

PEERS = ("disterl", "caf", "floor")
WAIT_MODE_SUFFIX = {"": "", "spin": ", both sides spinning", "sleep": ", both sides sleeping"}


@dataclass(frozen=True)
class TargetResult:
    """A target and its measured value, which is None if a peer is missing."""

    target: object
    measured: float | None

    @property
    def verdict(self):
        if self.measured is None:
            return "not measured"
        return "met" if self.target.met(self.measured) else "missed"

    def text(self):
        required = f"{self.target.relation} {self.target.required:g}"
        peer_suffix = f" {self.target.peer}" if self.target.peer else ""
        return f"{required}{peer_suffix}: {self.verdict}"


class Comparison:
    """One row of figures, ratios and targets. A peer with variants is represented in all metrics by
    the variant that is best in the first metric."""

    def __init__(self, row, measurements):
        self.row = row
        self._cells = {
            column.label: (column.peer, measurements.cell(row, column.label))
            for column in columns_of(row)
        }

    @property
    def cells(self):
        return {label: cell for label, (_, cell) in self._cells.items()}

    def figure(self, label, metric):
        _, cell = self._cells.get(label, (None, None))
        median = cell.median(metric.key) if cell else None
        return None if median is None else median * metric.scale

    def best(self, peer):
        """Returns the label of the peer's best variant."""
        main_metric = self.row.metrics[0]
        ranked = [
            (value if main_metric.higher_is_better else -value, label)
            for label, (column_peer, _) in self._cells.items()
            if column_peer == peer and (value := self.figure(label, main_metric)) is not None
        ]
        return max(ranked)[1] if ranked else None

    def ratio(self, metric, peer):
        """Returns Partita's figure divided by that of the peer, or None if either is missing."""
        partita_value = self.figure(self.best("partita"), metric)
        peer_value = self.figure(self.best(peer), metric)
        return partita_value / peer_value if partita_value is not None and peer_value else None

    def target_results(self):
        for target in self.row.targets:
            if target.peer:
                yield TargetResult(target, self.ratio(target.metric, target.peer))
            else:
                yield TargetResult(target, self.figure(self.best("partita"), target.metric))


def format_number(value):
    """Formats a number with fewer decimals the larger it is."""
    if value is None:
        return "-"
    if value >= 100:
        return f"{value:,.0f}"
    return f"{value:.1f}" if value >= 10 else f"{value:.2f}"


def title_of(row):
    if row.mode == "pingpong":
        return "Two actors of one process"
    if row.mode == "hol":
        return "A pinger (64 B, 1 ms think time) beside bulk actors"
    if row.mode == "ring":
        return f"Echoes over a hash ring of three nodes, round trip {row.rtt_ms} ms"
    if row.mode == "kvs":
        return f"Key-value store on three nodes, quorums of two, round trip {row.rtt_ms} ms"
    return f"Echoes, round trip {row.rtt_ms} ms" + WAIT_MODE_SUFFIX[row.waiting]


def label_of(row):
    if row.mode == "pingpong":
        return "pingpong"
    shape = f"{row.actors} x {format_size(row.payload_bytes)}"
    return f"{shape}, {row.rtt_ms} ms" if row.mode == "hol" else shape


def aligned(lines):
    """Aligns the first two columns and the last one to the left, and the others to the right."""
    widths = [max(len(cell) for cell in column) for column in zip(*lines)]
    for line in lines:
        cells = [
            cell.ljust(width) if index < 2 or index == len(line) - 1 else cell.rjust(width)
            for index, (cell, width) in enumerate(zip(line, widths))
        ]
        yield "  ".join(cells).rstrip()


def section(title, comparisons):
    labels = list(dict.fromkeys(label for comparison in comparisons for label in comparison.cells))
    lines = [["", "", *labels, *(f"/{peer}" for peer in PEERS), "bars"]]
    for comparison in comparisons:
        results = list(comparison.target_results())
        for metric in comparison.row.metrics:
            target_texts = [result.text() for result in results if result.target.metric == metric]
            is_main_metric = metric == comparison.row.metrics[0]
            lines.append(
                [
                    label_of(comparison.row) if is_main_metric else "",
                    metric.unit,
                    *(format_number(comparison.figure(label, metric)) for label in labels),
                    *(format_number(comparison.ratio(metric, peer)) for peer in PEERS),
                    "; ".join(target_texts),
                ]
            )
    return [title, *aligned(lines), ""]


NOTES = """\
Medians over all rounds, the first repetition of each run dropped. MB/s: payload one way. /peer:
Partita's figure divided by the peer's; for times, below 1 is better. name:K has K connections;
where a name has variants, the one that is best in the row's first figure is taken. A bar without a
peer holds for the figure itself. cpu us/req: processor time of all nodes and the link per request.
64 and 128 actors with 8 MB at RTT 0 are left out: they need over 1 GB of payload in memory."""


def as_text(measurements, meta):
    sections = {}
    for row in measurements.rows:
        sections.setdefault(title_of(row), []).append(Comparison(row, measurements))
    lines = [f"{key}: {value}" for key, value in meta.items()] + [""]
    for title, comparisons in sections.items():
        lines += section(title, comparisons)
    lines.append(NOTES)
    failures = list(measurements.failures())
    if failures:
        lines += ["", "Not measured:", *failures]
    return "\n".join(lines)


def as_json(measurements, meta):
    return {
        "meta": meta,
        "rows": [row_as_json(Comparison(row, measurements)) for row in measurements.rows],
        "not_measured": list(measurements.failures()),
    }


def row_as_json(comparison):
    row = comparison.row
    return {
        "name": row.name,
        "mode": row.mode,
        "rtt_ms": row.rtt_ms,
        "actors": row.actors,
        "payload_bytes": row.payload_bytes,
        "count": row.count,
        "repetitions": row.repetitions,
        "waiting": row.waiting,
        "cells": {
            label: {
                "samples": len(cell.samples),
                "medians": cell.medians(),
                "failures": cell.failures,
            }
            for label, cell in comparison.cells.items()
        },
        "best": {peer: comparison.best(peer) for peer in (*PEERS, "partita")},
        "bars": [
            {
                "metric": result.target.metric.unit,
                "against": result.target.peer,
                "required": f"{result.target.relation} {result.target.required:g}",
                "measured": result.measured,
                "verdict": result.verdict,
            }
            for result in comparison.target_results()
        ],
    }
