#!/usr/bin/env python3
"""Runs benchmarks as RESULTS.md describes them, and stores their figures in bench/results."""

import argparse
import json
import re
import subprocess
import sys
from dataclasses import dataclass
from typing import Any, Callable

from long_search import store
from machine import ROOT, cpu_model
from stored_results import file_of


@dataclass(frozen=True)
class Benchmark:
    arguments: str  # of tools/bench
    figures_in: Callable[[Any], Any] = lambda report: report  # without paths of this computer
    variables: str = ""

    @property
    def command(self) -> str:
        return f"{self.variables} tools/bench {self.arguments}".strip()


def shares_in(report: dict[str, Any]) -> dict[str, Any]:
    return {contestant: {"problems": len(it["problems"]), "sets": {
        name: {"searches": parts["all"]["searches"],
               **{part: share["found"] for part, share in parts.items()}}
        for name, parts in it["shares"].items()}} for contestant, it in report.items()}


def outcomes_in(report: list[dict[str, Any]]) -> dict[str, Any]:
    return {"kinds": report[0]["totals"]["by_kind"], "skipped": list(report[0]["skipped"]),
            "not silent": {name: it["outcome"] for name, it in report[0]["tests"].items()
                           if it["outcome"] != "silent"}}


def medians_in(reports: dict[str, Any]) -> dict[str, Any]:
    """Of Google Benchmark, by the names of the rows without their settings."""
    return {re.sub(r"/(iterations:1|real_time|manual_time)", "", row["run_name"]):
            {key: row[key] for key in ("items_per_second", "bytes_per_actor", "start_s")
             if key in row}
            for report in reports.values() for row in report["benchmarks"]
            if row.get("aggregate_name") == "median"}


def best_variants_in(report: dict[str, Any]) -> dict[str, Any]:
    if problems := report["sockets"]["not_measured"]:
        sys.exit("\n".join(problems))
    return {row["name"]: {peer: row["cells"][label]["medians"]
                          for peer, label in row["best"].items() if label}
            for row in report["sockets"]["rows"]}


def with_few_digits(report: Any) -> Any:
    return json.loads(json.dumps(report), parse_float=lambda it: round(float(it), 2))


def median_of_three(arguments: str, rows: str) -> Benchmark:
    return Benchmark(arguments, medians_in, f"BENCHMARK_REPETITIONS=3 BENCHMARK_FILTER='{rows}'")


BENCHMARKS = {
    "bugs": Benchmark("bugs --floor --seeds 1", shares_in),
    "alarms": Benchmark("alarms", outcomes_in),
    "misses": Benchmark("misses"),
    "base": Benchmark("bugs --changes 12 --judge base", with_few_digits),
    "regress": Benchmark("bugs --changes 12 --judge regress", with_few_digits),
    "waits": Benchmark("waits --seeds 1 --part wait --only 'redis|shop|etcd'", with_few_digits),
    "sizes": Benchmark("waits --seeds 1 --part disk --part machines", with_few_digits),
    "jobs": Benchmark("waits --seeds 1 --part jobs", with_few_digits),
    "build": Benchmark("build"),
    "speed": Benchmark("bugs --public --speed --budget 30"),
    "suites": Benchmark("suites"),
    "crash-test": Benchmark("crash-test"),
    "histories": Benchmark("histories"),
    "growth": Benchmark("growth"),
    "processes": median_of_three("processes", "deliveries|without_simulator|null_calls"),
    "search": median_of_three("search", "two_phase_(dynamic|static|orders.*:4)|three_phase_dyn"),
    "sim": median_of_three("sim --peer", "^(floor_)?(handlers|fibers)/|(s|t)_all_to_all.*:64|"
                           "constant_ping|memory_handlers|memory_fibers.*:100/"),
    "storage": median_of_three("storage", "."),
    "sockets": Benchmark(
        "sockets --only 'local|t0/echo/1x64B|rtt(0|20)/((echo|kvs)/128x(64B|1KB)|hol|echo/16x8MB)'",
        best_variants_in),
}


def record(name: str) -> int:
    """Also stores the figures of a benchmark that has missed its aim, and so exits with 1."""
    benchmark = BENCHMARKS[name]
    run = subprocess.run(f"{benchmark.command} --json", shell=True, cwd=ROOT,
                         stdout=subprocess.PIPE, text=True, check=False)
    if run.stdout:
        build = subprocess.check_output([ROOT / "tools/partita", "--version"], text=True)
        store(file_of(name), {"build": build.strip(), "processor": cpu_model(),
                              "figures": benchmark.figures_in(json.loads(run.stdout))})
    return run.returncode


def main() -> int:
    parser = argparse.ArgumentParser(prog="tools/bench record", description=__doc__)
    parser.add_argument("names", nargs="+", choices=BENCHMARKS, metavar="NAME",
                        help=", ".join(BENCHMARKS))
    return max([record(name) for name in parser.parse_args().names])


if __name__ == "__main__":
    sys.exit(main())
