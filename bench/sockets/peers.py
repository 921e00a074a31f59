"""The peers that each row measures, and how to start them."""

import shutil
import signal
import subprocess
import time
import uuid
from contextlib import ExitStack
from dataclasses import dataclass

from figures import parse_repetitions
from processes import Failed
from workloads import KB

READY_TIMEOUT_S = 60  # an emulator takes seconds to start on a busy machine
# Connections per channel, by round-trip time. The window size determines how many are useful.
PARALLELISM = {0: ("1",), 1: ("1", "8", "16"), 20: ("8", "16")}
RUN_TIMEOUT_S = 120


@dataclass(frozen=True)
class Column:
    """A peer with the options of one variant; `label` identifies the variant."""

    peer: str
    label: str
    options: tuple = ()


def columns_of(row):
    if row.mode == "pingpong":
        return [Column("disterl", "disterl"), Column("caf", "caf"), Column("partita", "partita")]
    if row.waiting:
        # The floor either sleeps or spins; it has no adaptive mode.
        floor = ("--spin",) if row.waiting == "spin" else ()
        partita = (f"--{row.waiting}",)
        return [Column("floor", "floor", floor), Column("partita", "partita", partita)]
    if row.on_ring:
        # More connections help if the window is the bottleneck, and add overhead otherwise.
        window_limited = row.rtt_ms == 20 and row.payload_bytes > KB
        parallelisms = ("16",) if window_limited else ("1",)
        return [Column("disterl", "disterl"), *partita_columns(parallelisms)]
    columns = [Column("disterl", "disterl"), Column("caf", "caf")]
    if row.mode == "hol":
        columns.append(Column("floor", "floor:2", ("--connections", "2")))
    else:
        columns.append(Column("floor", "floor"))
        if row.rtt_ms > 0:
            columns.append(Column("floor", "floor:16", ("--connections", "16")))
    return [*columns, *partita_columns(PARALLELISM[row.rtt_ms])]


def partita_columns(parallelisms):
    for parallelism in parallelisms:
        label = "partita" if parallelism == "1" else f"partita:{parallelism}"
        yield Column("partita", label, ("--parallelism", parallelism))


def workload_arguments(row):
    """Returns the workload arguments, which are the same for every peer."""
    arguments = (row.mode, row.actors, row.payload_bytes, row.count, row.repetitions)
    return [str(argument) for argument in arguments]


def collect_output(client, servers, site):
    """Returns the client's output. Adds to each line the processor time that all nodes and the link
    used since the previous line. A client failure may be caused by a server."""
    processes = [client, *servers, *([site.link] if site.link else [])]
    lines = []
    previous_s = 0.0
    try:
        for line in client.lines(RUN_TIMEOUT_S):
            now_s = sum(process.processor_s() for process in processes)
            lines.append(f"{line} processor_s={now_s - previous_s:.2f}")
            previous_s = now_s
    except Failed as failure:
        exit_reason = next((reason for server in servers if (reason := server.exit_reason())), None)
        message = f"{failure}; the server: {exit_reason}" if exit_reason else str(failure)
        raise Failed(message) from None
    return "\n".join(lines)


class Program:
    """C++ programs with the command line of bench/peers/command.hpp: PEER_echo for two nodes, and
    PEER_ring for three."""

    def __init__(self, programs, peer):
        self._programs = programs
        self._peer = peer

    def missing_reason(self):
        path = self._programs / f"{self._peer}_echo"
        return None if path.exists() else f"{path.name} is not built"

    def measure(self, row, column, site):
        path = str(self._programs / f"{self._peer}_{'ring' if row.on_ring else 'echo'}")
        if row.mode == "pingpong":
            arguments = ["local", "pingpong", str(row.count), str(row.repetitions)]
            with site.start("local", [path, *arguments]) as local:
                return local.output(RUN_TIMEOUT_S)
        with ExitStack() as stack:
            servers = {}
            for side in row.servers:
                endpoint = f"{site.address(side)}:{site.free_port()}"
                command = [path, "srv", endpoint, *column.options]
                servers[endpoint] = stack.enter_context(site.start(side, command))
                servers[endpoint].wait_for_line("ready", READY_TIMEOUT_S)
            arguments = ["cli", ",".join(servers), *workload_arguments(row), *column.options]
            client = stack.enter_context(site.start("client", [path, *arguments]))
            return collect_output(client, [*servers.values()], site)


def name_flags(node):
    """Returns the flags that name a node and make it listen only on the address in its name."""
    interface = node.partition("@")[2].replace(".", ",")
    return ["-name", node, "-kernel", "inet_dist_use_interface", f"{{{interface}}}"]


class DistributedErlang:
    """BEAM nodes with default flags, a private epmd and port on each side, a random cookie, and
    a separate home folder. They are killed, because SIGTERM takes a second and they have
    no state to save."""

    def __init__(self, programs):
        self._programs = programs

    def missing_reason(self):
        for module in ("dist_echo", "dist_ring"):
            if not (self._programs / f"{module}.beam").exists():
                return f"{module}.beam is not built"
        absent = [name for name in ("erl", "epmd") if shutil.which(name) is None]
        return f"{absent[0]} is not installed" if absent else None

    def measure(self, row, column, site):
        with ExitStack() as stack:
            port = site.free_port()
            child_options = {
                "environment": {
                    "HOME": "/nonexistent",
                    "ERL_EPMD_PORT": str(port),
                    "ERL_CRASH_DUMP_SECONDS": "0",
                },
                "stdin": subprocess.DEVNULL,
                "stop_signal": signal.SIGKILL,
            }
            module = "dist_ring" if row.on_ring else "dist_echo"
            if row.mode == "pingpong":
                arguments = ["local", "pingpong", str(row.count), str(row.repetitions)]
                command = self._emulator(module, arguments)
                local = stack.enter_context(site.start("local", command, **child_options))
                return local.output(RUN_TIMEOUT_S)
            for side in site.one_side_per_machine(("client", *row.servers)):
                self._start_epmd(stack, site, side, port, child_options)
            flags = ["-start_epmd", "false", "-setcookie", uuid.uuid4().hex]
            servers = {}
            for side in row.servers:
                node = f"{side}@{site.address(side)}"
                command = self._emulator(module, ["srv"], [*flags, *name_flags(node)])
                servers[node] = stack.enter_context(site.start(side, command, **child_options))
                servers[node].wait_for_line("ready", READY_TIMEOUT_S)
            arguments = ["cli", ",".join(servers), *workload_arguments(row)]
            name = f"client@{site.address('client')}"
            command = self._emulator(module, arguments, [*flags, *name_flags(name)])
            client = stack.enter_context(site.start("client", command, **child_options))
            return collect_output(client, [*servers.values()], site)

    def _emulator(self, module, arguments, flags=()):
        code = ["-pa", str(self._programs), "-run", module, "main", *arguments]
        return ["erl", "-noinput", *flags, *code]

    @staticmethod
    def _start_epmd(stack, site, side, port, child_options):
        """Waits until epmd responds."""
        command = ["epmd", "-port", str(port), "-address", site.address(side)]
        daemon = stack.enter_context(site.start(side, command, **child_options))
        deadline = time.monotonic() + READY_TIMEOUT_S
        while time.monotonic() < deadline and daemon.running():
            with site.start(side, [*command, "-names"], **child_options) as query:
                try:
                    query.output(READY_TIMEOUT_S)
                    return
                except Failed:
                    time.sleep(0.02)
        raise Failed("epmd does not answer")


def all_peers(programs):
    return {
        "disterl": DistributedErlang(programs),
        "caf": Program(programs, "caf"),
        "floor": Program(programs, "floor"),
        "partita": Program(programs, "partita"),
    }


def measure(peer, row, column, site):
    """Returns the repetitions of one run, except the first. Raises Failed."""
    try:
        return parse_repetitions(peer.measure(row, column, site), row.repetitions)
    except ValueError as error:
        raise Failed(str(error)) from None
