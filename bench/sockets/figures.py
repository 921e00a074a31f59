"""Parses the output of peers and computes medians."""

from dataclasses import dataclass, field
from statistics import median


def parse(line):
    """Parses `key=value` pairs into a dict. Numeric values become floats."""
    pairs = (word.split("=", 1) for word in line.split() if "=" in word)
    return {key: number_or_text(value) for key, value in pairs}


def number_or_text(value):
    try:
        return float(value)
    except ValueError:
        return value


def parse_repetitions(output, expected):
    """Parses a client's output. Skips the first repetition, which includes connection setup."""
    lines = [parse(line) for line in output.splitlines() if line.startswith("mode=")]
    if len(lines) != expected:
        raise ValueError(f"{len(lines)} lines of figures, expected {expected}")
    for line in lines:
        if "msgs_per_s" in line:
            line["processor_us"] = line["processor_s"] * 1e6 / (line["n"] * line["count"])
    return lines[1:]


@dataclass
class Cell:
    """The measurements of one peer in one row over all rounds, or the reason for its failure."""

    samples: list = field(default_factory=list)
    failures: list = field(default_factory=list)

    def median(self, key):
        values = [sample[key] for sample in self.samples if key in sample]
        return median(values) if values else None

    def medians(self):
        keys = self.samples[0] if self.samples else {}
        return {key: self.median(key) for key in keys if isinstance(self.samples[0][key], float)}
