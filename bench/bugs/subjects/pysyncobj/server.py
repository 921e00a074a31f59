"""A replicated set that speaks the protocol of adapters, in one thread.

The arguments are the host names of this server and of its peers. Each server takes all requests:
PySyncObj forwards them to the leader. A read passes through the log, and then returns the set of
the server that has received it.
"""

import json
import os
import random
import socket
import sys
import zlib

from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf, replicated  # type: ignore[import]
from pysyncobj.poller import POLL_EVENT_TYPE  # type: ignore[import]
from support import log

CLIENT_PORT = 7000
PEER_PORT = 4321
REQUEST_BYTES_MAX = 4096
HEARTBEAT_SECONDS = 0.25
# Longer than a heartbeat, which saves wake-ups, and random, so that elections rarely coincide.
FOLLOWER_TICK_SECONDS = (0.26, 0.4)
ROLES = ("follower", "candidate", "leader")
ERRORS_WITHOUT_EFFECT = (FAIL_REASON.QUEUE_FULL, FAIL_REASON.DISCARDED, FAIL_REASON.NOT_LEADER)
HAS_MARKS = os.environ.get("MARKS") == "on"


class Store(SyncObj):
    def __init__(self, hosts: list[str]) -> None:
        address, *peers = (f"{host}:{PEER_PORT}" for host in hosts)
        super().__init__(address, peers, SyncObjConf(
            autoTick=False, useFork=False, journalFile="journal", fullDumpFile="dump",
            appendEntriesUseBatch=False, appendEntriesPeriod=HEARTBEAT_SECONDS,
            raftMinTimeout=0.8, raftMaxTimeout=1.5, connectionRetryTime=0.25,
            connectionTimeout=3600,  # the connection between two followers is silent
            logCompactionMinEntries=int(os.environ["COMPACT_ENTRIES"]),
            logCompactionBatchSize=int(os.environ["CHUNK_BYTES"]),
            appendEntriesBatchSizeBytes=int(os.environ["BATCH_BYTES"]),
            onStateChanged=lambda _, role: log(f"became {ROLES[role]}")))
        # A snapshot has all attributes that are set from here on.
        self.numbers: set[int] = set()
        self.digest = 0

    @replicated
    def add(self, number: int) -> None:
        if number not in self.numbers:
            self.numbers.add(number)
            self.digest += zlib.crc32(b"%d" % number)
        if HAS_MARKS:
            log(f"mark {self.raftLastApplied + 1} {self.digest}")

    @replicated
    def barrier(self) -> None:
        """Once this is applied, so are all updates that were acknowledged before its call."""


class Client:
    """A connection with at most one request in progress."""

    def __init__(self, store: Store, connection: socket.socket) -> None:
        self.store = store
        self.connection = connection
        self.input = b""
        store._poller.subscribe(connection.fileno(), self.receive, POLL_EVENT_TYPE.READ)

    def receive(self, descriptor: int, _events: int) -> None:
        try:
            data = self.connection.recv(REQUEST_BYTES_MAX, socket.MSG_DONTWAIT)
        except BlockingIOError:
            return
        except OSError:
            data = b""
        if not data:
            self.store._poller.unsubscribe(descriptor)
            self.connection.close()
        *lines, self.input = (self.input + data).split(b"\n")
        for request in map(json.loads, lines):
            if request["f"] == "add":
                self.store.add(request["value"], callback=self.answer)
            else:
                self.store.barrier(
                    callback=lambda _, error: self.answer(sorted(self.store.numbers), error))

    def answer(self, value: object, error: int) -> None:
        reply = {"value": value} if error == FAIL_REASON.SUCCESS else {"error": f"reason {error}"}
        if error in ERRORS_WITHOUT_EFFECT:
            reply["type"] = "fail"
        try:
            self.connection.sendall(json.dumps(reply).encode() + b"\n")
        except OSError:
            pass  # The client has disconnected.


def main() -> None:
    store = Store(sys.argv[1:])
    listener = socket.create_server(("", CLIENT_PORT))
    listener.setblocking(False)

    def accept(_descriptor: int, _events: int) -> None:
        try:
            Client(store, listener.accept()[0])
        except OSError as error:
            log(f"cannot accept a client: {error}")

    store._poller.subscribe(listener.fileno(), accept, POLL_EVENT_TYPE.READ)
    while True:
        is_leader = store._isLeader()
        store.doTick(HEARTBEAT_SECONDS if is_leader else random.uniform(*FOLLOWER_TICK_SECONDS))


if __name__ == "__main__":
    main()
