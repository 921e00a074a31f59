"""The peers that each row measures, and how to start them."""

import shutil
import signal
import subprocess
import time
import uuid
from contextlib import ExitStack
from dataclasses import dataclass

from figures import repetitions_of
from processes import Failed
from workloads import KB

READY_WITHIN_S = 60  # an emulator takes seconds to start on a busy machine
# Connections per channel, by round-trip time. The window size determines how many are useful.
PARALLELISM = {0: ("1",), 1: ("1", "8", "16"), 20: ("8", "16")}
RUN_WITHIN_S = 120


@dataclass(frozen=True)
class Column:
    """A peer with the options of one variant; `label` tells variants of one peer apart."""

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
        by_window = row.rtt_ms == 20 and row.payload_bytes > KB
        return [Column("disterl", "disterl"), *partita_with(("16",) if by_window else ("1",))]
    columns = [Column("disterl", "disterl"), Column("caf", "caf")]
    if row.mode == "hol":
        columns.append(Column("floor", "floor:2", ("--connections", "2")))
    else:
        columns.append(Column("floor", "floor"))
        if row.rtt_ms > 0:
            columns.append(Column("floor", "floor:16", ("--connections", "16")))
    return [*columns, *partita_with(PARALLELISM[row.rtt_ms])]


def partita_with(parallelisms):
    for parallelism in parallelisms:
        label = "partita" if parallelism == "1" else f"partita:{parallelism}"
        yield Column("partita", label, ("--parallelism", parallelism))


def load_of(row):
    """Returns the workload arguments, which are the same for every peer."""
    words = (row.mode, row.actors, row.payload_bytes, row.count, row.repetitions)
    return [str(word) for word in words]


def output_of(client, servers, site):
    """Returns the client's output. Adds to each line the processor time that all nodes and the link
    used since the previous line. A client failure may be caused by a server."""
    working = [client, *servers, *([site.link] if site.link else [])]
    lines = []
    before_s = 0.0
    try:
        for line in client.lines(RUN_WITHIN_S):
            now_s = sum(each.processor_s() for each in working)
            lines.append(f"{line} processor_s={now_s - before_s:.2f}")
            before_s = now_s
    except Failed as failure:
        ended = next((reason for server in servers if (reason := server.ended())), None)
        raise Failed(f"{failure}; the server: {ended}" if ended else str(failure)) from None
    return "\n".join(lines)


class Program:
    """C++ programs with the command line of bench/peers/command.hpp: PEER_echo for two nodes, and
    PEER_ring for three."""

    def __init__(self, programs, peer):
        self._programs = programs
        self._peer = peer

    def missing(self):
        path = self._programs / f"{self._peer}_echo"
        return None if path.exists() else f"{path.name} is not built"

    def measure(self, row, column, site):
        path = str(self._programs / f"{self._peer}_{'ring' if row.on_ring else 'echo'}")
        if row.mode == "pingpong":
            words = ["local", "pingpong", str(row.count), str(row.repetitions)]
            with site.start("local", [path, *words]) as local:
                return local.output(RUN_WITHIN_S)
        with ExitStack() as started:
            servers = {}
            for side in row.servers:
                at = f"{site.address(side)}:{site.free_port()}"
                command = [path, "srv", at, *column.options]
                servers[at] = started.enter_context(site.start(side, command))
                servers[at].line("ready", READY_WITHIN_S)
            words = ["cli", ",".join(servers), *load_of(row), *column.options]
            client = started.enter_context(site.start("client", [path, *words]))
            return output_of(client, [*servers.values()], site)


def named(node):
    """A node that listens on the address in its name, and on no other."""
    interface = node.partition("@")[2].replace(".", ",")
    return ["-name", node, "-kernel", "inet_dist_use_interface", f"{{{interface}}}"]


class DistributedErlang:
    """BEAM nodes with default flags, a private epmd and port on each side, a random cookie, and
    a separate home folder. They are killed, because SIGTERM takes a second and they have
    no state to save."""

    def __init__(self, programs):
        self._programs = programs

    def missing(self):
        for module in ("dist_echo", "dist_ring"):
            if not (self._programs / f"{module}.beam").exists():
                return f"{module}.beam is not built"
        absent = [name for name in ("erl", "epmd") if shutil.which(name) is None]
        return f"{absent[0]} is not installed" if absent else None

    def measure(self, row, column, site):
        with ExitStack() as started:
            port = site.free_port()
            how = {
                "environment": {
                    "HOME": "/nonexistent",
                    "ERL_EPMD_PORT": str(port),
                    "ERL_CRASH_DUMP_SECONDS": "0",
                },
                "stdin": subprocess.DEVNULL,
                "end_with": signal.SIGKILL,
            }
            module = "dist_ring" if row.on_ring else "dist_echo"
            if row.mode == "pingpong":
                words = ["local", "pingpong", str(row.count), str(row.repetitions)]
                command = self._emulator(module, words)
                local = started.enter_context(site.start("local", command, **how))
                return local.output(RUN_WITHIN_S)
            for side in site.machines_of(("client", *row.servers)):
                self._start_epmd(started, site, side, port, how)
            flags = ["-start_epmd", "false", "-setcookie", uuid.uuid4().hex]
            servers = {}
            for side in row.servers:
                node = f"{side}@{site.address(side)}"
                command = self._emulator(module, ["srv"], [*flags, *named(node)])
                servers[node] = started.enter_context(site.start(side, command, **how))
                servers[node].line("ready", READY_WITHIN_S)
            words = ["cli", ",".join(servers), *load_of(row)]
            name = f"client@{site.address('client')}"
            command = self._emulator(module, words, [*flags, *named(name)])
            client = started.enter_context(site.start("client", command, **how))
            return output_of(client, [*servers.values()], site)

    def _emulator(self, module, words, flags=()):
        code = ["-pa", str(self._programs), "-run", module, "main", *words]
        return ["erl", "-noinput", *flags, *code]

    @staticmethod
    def _start_epmd(started, site, side, port, how):
        """Waits until epmd responds."""
        command = ["epmd", "-port", str(port), "-address", site.address(side)]
        daemon = started.enter_context(site.start(side, command, **how))
        deadline = time.monotonic() + READY_WITHIN_S
        while time.monotonic() < deadline and daemon.running():
            with site.start(side, [*command, "-names"], **how) as question:
                try:
                    question.output(READY_WITHIN_S)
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
    """The repetitions of one run, without the first. Raises Failed."""
    try:
        return repetitions_of(peer.measure(row, column, site), row.repetitions)
    except ValueError as wrong:
        raise Failed(str(wrong)) from None
