"""The tables of RESULTS.md on time and memory."""

from collections.abc import Iterator

from growth.structures import has_missed
from stored_results import Row, figures_of, marked, rounded


def against(own: float, *others: float | None, is_rate: bool = False) -> Row:
    """The first cell is marked if one of the others is better. None stands for an empty cell."""
    is_loss = any(it > own if is_rate else it < own for it in others if it is not None)
    return [marked(rounded(own), is_loss), *("" if it is None else rounded(it) for it in others)]


def rate_of(benchmark: str, row: str) -> float:
    return float(figures_of(benchmark)[row]["items_per_second"])


def waits() -> Iterator[Row]:
    yield ["", "trials", "lines", "similar schedules", "`regress` says", "`explore`", "`why`",
           "`regress`", "all"]
    for name, _, *cells in figures_of("waits")["wait"][1:]:
        yield [name.removesuffix(", this"), *cells[:4], *map(rounded, cells[4:])]


def sizes() -> Iterator[Row]:
    yield ["a trial", "ms"]
    heading, cells = figures_of("sizes")["disk"]
    for size, cost in zip(heading[2:4], cells[2:]):
        yield [f"with a kill or a power loss, after a set-up that has written {size[:-1]} "
               f"{size[-1]}B", rounded(cost)]
    heading, cells = figures_of("sizes")["machines"]
    for count, cost in zip(heading[2:], cells[2:]):
        yield [f"of a default search with {count} machines, per machine", rounded(cost)]


def jobs() -> Iterator[Row]:
    yield ["", "one job, s", "two jobs, s", "speed-up", "processor time of 16 jobs, against one"]
    for name, _, one, two, speed_up, *_, ratio in figures_of("jobs")["jobs"][1:]:
        yield [name.removesuffix(", this"), rounded(one), rounded(two), speed_up, ratio]


def search_rates() -> Iterator[Row]:
    yield ["", "trials per second", "operations of clients per second"]
    for name, [rates] in figures_of("speed").items():
        yield [name, rounded(rates["trials"]), rounded(rates["operations"])]


def system_calls() -> Iterator[Row]:
    yield ["", "Partita", "Linux"]
    for title, name in ("Python", "python"), ("Node.js", "node"), ("Go", "go"):
        rates = (rate_of("processes", f"{it}/{name}") for it in ("deliveries", "without_simulator"))
        yield [f"{title}, deliveries per second", *against(*rates, is_rate=True)]
    calls_per_request = 10_000
    yield ["a system call that does nothing, ns",
           *against(*(1e9 / calls_per_request / rate_of("processes", it)
                      for it in ("null_calls", "without_simulator/null_calls")))]


def suite_trials() -> Iterator[Row]:
    yield ["milliseconds", "a trial", "a repetition on Linux", "a new process on Linux"]
    for runner, seconds in figures_of("suites").items():
        yield [f"a small test of {runner}",
               *against(*(1000 * seconds[it] for it in ("trial", "repetition", "process")))]


def crash_states() -> Iterator[Row]:
    yield ["workload", "writes or commits", "states", "seconds", "ms per state",
           "check on Linux, ms", "MB"]
    for it in figures_of("crash-test"):
        yield [it["workload"], it["writes"], it["states"], rounded(it["seconds"]),
               *against(it["state_ms"], it["linux_ms"]), it["megabytes"]]


def histories() -> Iterator[Row]:
    yield ["model", "operations", "seconds", "floor", "MB"]
    for it in figures_of("histories"):
        yield [f"`{it['model']}`", it["operations"], *against(it["seconds"], it["floor_seconds"]),
               it["megabytes"]]


def exhaustive_searches() -> Iterator[Row]:
    yield ["search", "trials per second"]
    for title, row in [
            ("two-phase commit, four nodes, losses, dynamic", "two_phase_dynamic"),
            ("the same, static", "two_phase_static"),
            ("three-phase commit, four nodes, losses, dynamic", "three_phase_dynamic"),
            ("two-phase commit, five nodes, orders and losses",
             "two_phase_orders_and_losses/participants:4"),
            ("the same without losses", "two_phase_orders/participants:4")]:
        yield [title, rounded(rate_of("search", row))]


def messages() -> Iterator[Row]:
    def nanoseconds(row: str) -> float | None:
        return 1e9 / rate_of("sim", row) if row in figures_of("sim") else None

    yield ["shape", "handlers", "floor", "SimGrid", "fibers", "floor"]
    for title, shape, peer in [
            ("one pair", "/pairs:1", "_ping_pong"), ("64 pairs", "/pairs:64", ""),
            ("5,000 pairs", "/pairs:5000", ""),
            ("all to all, 64 actors", "_all_to_all/actors:64", "")]:
        yield [title,
               *against(1e9 / rate_of("sim", "handlers" + shape),
                        nanoseconds("floor_handlers" + shape),
                        nanoseconds("constant" + (peer or shape))),
               *against(1e9 / rate_of("sim", "fibers" + shape),
                        nanoseconds("floor_fibers" + shape))]


def actor_memory() -> Iterator[Row]:
    yield ["actors", "nodes", "bytes per actor", "start, s on the clock"]
    for count, kind, nodes in [(1_000_000, "handlers", 1_000), (1_000_000, "handlers", 1_000_000),
                               (100_000, "fibers", 100)]:
        it = figures_of("sim")[f"memory_{kind}/nodes:{nodes}"]
        yield [f"{count:,} {kind}", nodes, rounded(it["bytes_per_actor"]), rounded(it["start_s"])]


def sockets() -> Iterator[Row]:
    yield ["row", "unit", "Partita", "Erlang", "CAF", "floor"]
    for name, peers in figures_of("sockets").items():
        unit, key, scale = (
            ("ns per message", "ns_per_message", 1) if name == "local/pingpong" else
            ("ms, p99 of a ping", "p99_us", 1e-3) if "/hol/" in name else
            ("MB/s", "mb_per_s", 1) if name.endswith(("512KB", "MB")) else
            ("requests/s", "msgs_per_s", 1))
        others = (scale * peers[it][key] if it in peers else None
                  for it in ("disterl", "caf", "floor"))
        yield [f"`{name}`", unit,
               *against(scale * peers["partita"][key], *others, is_rate=unit.endswith("/s"))]


def build_times() -> Iterator[Row]:
    yield ["build", "seconds of processor time"]
    for name, [seconds] in figures_of("build").items():
        yield [name, rounded(seconds)]


def commits() -> Iterator[Row]:
    yield ["writers", "bytes of a value", "a node's log", "SQLite", "floor"]
    for size in 100, 4096:
        for writers in 1, 8, 64:
            yield [writers, size,
                   *against(*(rate_of("storage", f"commits<{it}>/writers:{writers}/bytes:{size}")
                              for it in ("node_log", "sqlite_table", "bare_append")), is_rate=True)]


def growth() -> Iterator[Row]:
    yield ["", "size", "s", "s at ten times the size", "MiB there", "factor"]
    for name, row in figures_of("growth").items():
        cells = ["", "", "", row["problem"]] if "problem" in row else map(
            rounded, [*row["seconds"], row["mebibytes"][1], row["factor"]])
        *costs, factor = cells
        yield [name, row["size"], *costs, marked(factor, has_missed(row, is_quick=False))]
