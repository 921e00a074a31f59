#!/usr/bin/env python3
"""Compares Partita on sockets with Distributed Erlang, CAF and a bare epoll loop.

tools/bench sockets builds the programs and runs this script.
"""

import argparse
import json
import os
import re
import signal
import sys
from pathlib import Path

import report
from peers import all_peers
from rounds import Measurements
from workloads import full_matrix, quick_matrix

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
import machine  # noqa: E402

ROUNDS = 3


def regex(text):
    try:
        return re.compile(text)
    except re.error as error:
        raise argparse.ArgumentTypeError(f"'{text}' is an invalid regex: {error}") from None


def positive(text):
    if not text.isdigit() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"'{text}': expected a number above 0")
    return int(text)


def parse_options(arguments):
    parser = argparse.ArgumentParser(prog="tools/bench sockets", description=__doc__)
    parser.add_argument("--programs", type=Path, required=True, help=argparse.SUPPRESS)
    parser.add_argument("--quick", action="store_true", help="a smoke test: few rows, one round")
    parser.add_argument("--json", action="store_true", help="one JSON object, not a table")
    parser.add_argument("--only", type=regex, metavar="REGEX", help="rows whose name contains it")
    parser.add_argument("--rounds", type=positive, help=f"default {ROUNDS}")
    parser.add_argument("--pin", action="store_true", help="client on processor 0, server on 1")
    parser.add_argument("--list", action="store_true", help="print the row names and exit")
    options = parser.parse_args(arguments)
    if options.pin and not {0, 1} <= os.sched_getaffinity(0):
        parser.error("--pin needs processors 0 and 1")
    options.rounds = options.rounds or (1 if options.quick else ROUNDS)
    options.rows = quick_matrix() if options.quick else full_matrix()
    if options.only:
        options.rows = [row for row in options.rows if options.only.search(row.name)]
    if not options.rows:
        parser.error(f"no row matches '{options.only.pattern}'; --list shows them")
    return options


def exit_on_signal(number, _):
    raise SystemExit(128 + number)


def main(arguments):
    options = parse_options(arguments)
    if options.list:
        print("\n".join(row.name for row in options.rows))
        return
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, exit_on_signal)
    meta = machine.describe(options.rounds, options.pin)
    measurements = Measurements(options.rows, all_peers(options.programs))
    for number in range(1, options.rounds + 1):
        measurements.run_round(number, options.programs, options.pin)
    if options.json:
        print(json.dumps({"sockets": report.as_json(measurements, meta)}, indent=1))
    else:
        print(report.as_text(measurements, meta))


if __name__ == "__main__":
    main(sys.argv[1:])
