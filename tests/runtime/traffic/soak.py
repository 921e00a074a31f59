"""Runs the application `traffic` on real nodes on loopback, and audits their journals.

Each cluster sends without faults, then under resets of connections, SIGSTOP and SIGKILL, and then
without faults again. Exits with 1 if a promise is broken, a node ends, or a node needs too much
memory or too many files. FOLDER receives the logs and journals.
"""

import argparse
import asyncio
import collections
import pathlib
import random
import shutil
import signal
import socket
import subprocess
import sys
import time

Setup = collections.namedtuple("Setup", "overlay nodes threads queue_bytes")
SMALL_QUEUE = 64 << 10
SETUPS = [Setup("full-mesh", 3, 2, SMALL_QUEUE),
          Setup("hyparview:active=3", 5, 1, None),
          Setup("full-mesh", 4, 1, None),
          Setup("client-server", 4, 1, SMALL_QUEUE),
          Setup("hyparview", 7, 2, SMALL_QUEUE),
          Setup("scamp-v2", 5, 2, None)]
SHORT_SETUPS = 2
SHORT_SECONDS = 4
FLOW_EVERY_S = 0.15
FLOW_BYTES_MAX = 400_000
PATIENCE_S = 150  # for the last messages; a call times out after 120 s
MEMORY_MB_MAX = {SMALL_QUEUE: 100, None: 400}
FILES_MAX = 32
FILES_PER_PEER_MAX = 12  # five connections in each direction, and datagrams


class Failure(Exception):
    pass


async def run(*words, text=""):
    """Returns the exit code and the output."""
    done = await asyncio.to_thread(subprocess.run, words, input=text, text=True, check=False,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    return done.returncode, done.stdout.strip()


async def retry(attempt):
    """Repeats the attempt until its exit code is 0, and returns its output."""
    end = time.monotonic() + PATIENCE_S
    pause = 0.1
    while True:
        code, output = await attempt()
        if code == 0:
            return output
        if time.monotonic() > end:
            raise Failure(output)
        await asyncio.sleep(pause)
        pause = min(2 * pause, 3)


class Node:
    """One process at a time. Its peers reach it through a relay, which can reset connections."""

    def __init__(self, name):
        self.name = name
        self.process = self.relay = self.advertised = None
        # A socket that does not listen keeps the port from other tests, but not from the node.
        self.reservation = socket.socket()
        self.reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.reservation.bind(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.reservation.getsockname()[1]}"
        self.is_running = False
        self.connections = set()

    async def open_relay(self):
        self.relay = await asyncio.start_server(self.serve, "127.0.0.1", 0)
        self.advertised = f"127.0.0.1:{self.relay.sockets[0].getsockname()[1]}"

    async def serve(self, reader, writer):
        ends = [writer]
        try:
            far_reader, far_writer = await asyncio.open_connection(*self.reservation.getsockname())
            ends.append(far_writer)
            self.connections.update(ends)
            await asyncio.gather(self.copy(reader, far_writer), self.copy(far_reader, writer))
        except (OSError, asyncio.CancelledError):
            pass
        for end in ends:
            end.transport.abort()
        self.connections.difference_update(ends)

    @staticmethod
    async def copy(source, target):
        while data := await source.read(1 << 16):
            target.write(data)
            await target.drain()
        target.write_eof()

    def reset(self):
        for end in list(self.connections):
            end.transport.abort()

    async def start(self, words, log):
        with open(log, "a", encoding="utf-8") as errors:
            self.process = subprocess.Popen(words, stdout=subprocess.PIPE, stderr=errors, text=True)
        with self.process.stdout as output:
            line = await asyncio.to_thread(output.readline)
        if not line:
            raise Failure(f"{self.name} does not start")
        self.is_running = True

    def kill(self):
        self.is_running = False
        if self.process:
            self.process.kill()
            self.process.wait()

    def size(self):
        """Its memory in MB, or 0 with a sanitizer, which retains freed memory; its open files."""
        if self.process.poll() is not None:
            raise Failure(f"{self.name} has ended with {self.process.returncode}")
        folder = pathlib.Path("/proc") / str(self.process.pid)
        status = (folder / "status").read_text()
        resident, virtual = (int(status.split(key)[1].split()[0]) for key in ("VmRSS:", "VmSize:"))
        is_sanitized = virtual > 1 << 30  # a terabyte of shadow memory
        return 0 if is_sanitized else resident >> 10, len(list((folder / "fd").iterdir()))


class Cluster:
    def __init__(self, program, folder, setup, chance):
        self.program, self.folder, self.setup, self.chance = program, folder, setup, chance
        self.nodes = [Node(f"traffic-node-{number}") for number in range(setup.nodes)]
        self.conditions = [f"node {node.name}" for node in self.nodes]
        if setup.overlay == "full-mesh":
            self.conditions.append("direct")
        if setup.queue_bytes:
            self.conditions.append(f"queue {setup.queue_bytes}")
        self.memory = self.files = 0

    async def start(self, node):
        first, overlay = self.nodes[0], self.setup.overlay
        if overlay == "client-server":
            overlay += ":server" if node is first else ":client"
        words = [self.program, "node", "--app", "traffic", "--name", node.name,
                 "--listen", node.address, "--advertise", node.advertised,
                 "--overlay", overlay, "--busy-poll", "0s",
                 "--threads", str(self.setup.threads), "--data", str(self.folder / node.name),
                 f"journal={self.folder}", "nodes=" + ",".join(it.name for it in self.nodes)]
        if node is not first:
            words += ["--join", first.advertised]
        if self.setup.queue_bytes:
            words += ["--queue-bytes-max", str(self.setup.queue_bytes)]
        await node.start(words, self.folder / f"{node.name}.log")

    async def has_formed(self):
        """Whether all nodes are connected, and know each other if the overlay promises that."""
        knows_all = self.setup.overlay in ("full-mesh", "client-server")
        for node in self.nodes:
            code, output = await run(self.program, "members", node.address,
                                     *([] if knows_all else ["--graph"]))
            if code != 0 or not all(it.name in output for it in self.nodes):
                return 1, f"the overlay does not form: {output}"
        return 0, ""

    def draw_flow(self):
        pick = self.chance.choice
        method = pick(["send", "send", "send", "call", "broadcast", "publish"])
        guarantees = ["plain", "reliable"]
        if method == "send":
            guarantees += ["reliable", "monotonic"]
        if method != "call" and self.setup.threads == 1:
            guarantees.append("causal")
        reader = pick(["handler", "handler", "fiber", "fiber", "slow"])
        count = pick([1, 12, 41, 150] + [601, 2500] * (reader != "slow" and method != "call"))
        size = min(pick([0, 100, 1000, 12000, 70000]), FLOW_BYTES_MAX // count)
        words = [method, pick(guarantees), pick(["handler", "fiber"]), reader, count, size,
                 pick(["0ms", "0ms", "5ms"]), "0ms"]
        if method in ("send", "call"):
            words.append(self.chance.randrange(len(self.nodes)))
        return [str(word) for word in words]

    async def send(self, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            node = self.chance.choice([it for it in self.nodes if it.is_running])
            code, output = await run(self.program, "ask", "--timeout", "1s", node.address,
                                     *self.draw_flow())
            if code not in (0, 4) and node.is_running:  # 4: a fault has met the command
                raise Failure(f"{node.name}: {output}")
            self.measure()
            await asyncio.sleep(FLOW_EVERY_S)

    def measure(self):
        for node in self.nodes:
            if not node.is_running:
                continue
            memory, files = node.size()
            self.memory, self.files = max(self.memory, memory), max(self.files, files)
            if memory > MEMORY_MB_MAX[self.setup.queue_bytes]:
                raise Failure(f"{node.name} needs {memory} MB")

    async def has_few_files(self):
        """Connections can pile up during a fault, so only their number afterwards is bounded."""
        files = max(node.size()[1] for node in self.nodes)
        return int(files > FILES_MAX + FILES_PER_PEER_MAX * len(self.nodes)), f"{files} open files"

    async def reset(self, _, seconds):
        for _ in range(1 + int(4 * seconds)):
            self.chance.choice(self.nodes).reset()
            await asyncio.sleep(0.25)

    async def freeze(self, node, seconds):
        node.is_running = False
        node.process.send_signal(signal.SIGSTOP)
        await asyncio.sleep(seconds)
        node.process.send_signal(signal.SIGCONT)
        node.is_running = True

    async def kill(self, node, seconds):
        node.kill()
        await asyncio.sleep(seconds)
        await self.start(node)

    async def disturb(self, seconds):
        """Injects each fault in turn. Leaks accumulate in the first node, which is never killed."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            for fault in (self.reset, self.freeze, self.kill):
                is_kill = fault == self.kill
                node = self.chance.choice(self.nodes[1:] if is_kill else self.nodes)
                # After 10 s of silence, a node counts as down.
                length = min(self.chance.choice([0.1, 1, 5, 12]), seconds / 4)
                begin = time.time_ns()
                await fault(node, length)
                times = f"{begin} {time.time_ns()}"
                self.conditions.append(f"kill {times} {node.name}" if is_kill else f"break {times}")

    async def audit(self):
        for node in self.nodes:
            await run(self.program, "ask", node.address, "report")
        self.measure()
        text = "\n".join(self.conditions)
        (self.folder / "conditions").write_text(text)
        return await run(self.program, "audit", str(self.folder), text=text)

    async def soak(self, seconds):
        try:
            for node in self.nodes:
                await node.open_relay()
                await self.start(node)
            await retry(self.has_formed)
            await self.send(seconds / 4)
            await retry(self.audit)
            await asyncio.gather(self.send(seconds / 2), self.disturb(seconds / 2))
            await self.send(seconds / 4)
            summary = await retry(self.audit)
            await retry(self.has_few_files)
            return f"{summary}; a node had at most {self.memory} MB and {self.files} files"
        finally:
            for node in self.nodes:
                node.kill()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="partita_traffic")
    parser.add_argument("folder", type=pathlib.Path)
    parser.add_argument("--seconds", type=int, default=600, help="for all clusters together")
    parser.add_argument("--short", action="store_true", help="two clusters for a few seconds")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 31))
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the nodes are killed
    setups = SETUPS[:SHORT_SETUPS] if options.short else SETUPS
    seconds = SHORT_SECONDS if options.short else options.seconds / len(setups)
    print(f"soak of traffic with seed {options.seed}", flush=True)
    code = 0
    for number, setup in enumerate(setups):
        folder = options.folder.resolve() / f"cluster-{number}"
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        cluster = Cluster(options.program, folder, setup, random.Random(f"{options.seed} {number}"))
        try:
            print(f"{setup}: holds: {asyncio.run(cluster.soak(seconds))}", flush=True)
        except Failure as failure:
            print(f"{setup}: FAILED: {failure}\n    see {folder}", flush=True)
            code = 1
    return code


if __name__ == "__main__":
    sys.exit(main())
