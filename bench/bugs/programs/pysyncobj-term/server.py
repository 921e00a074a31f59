"""Node N of a replicated set, with the arguments N and the name of the journal.

A request is a number to add, or 0 to read through the log.
"""
import json
import socket
import sys
import threading

from pysyncobj import SyncObj, SyncObjConf, SyncObjException, replicated  # type: ignore[import]


class Numbers(SyncObj):
    def __init__(self, node: int, journal: str) -> None:
        peers = [f"10.0.0.{peer}:4321" for peer in (1, 2, 3) if peer != node]
        super().__init__(f"10.0.0.{node}:4321", peers, SyncObjConf(journalFile=journal))
        self.numbers: set[int] = set()

    @replicated
    def add(self, number: int) -> list[int]:
        self.numbers.add(number)
        return sorted(self.numbers - {0})


def serve(connection: socket.socket) -> None:
    with connection:
        try:
            reply = numbers.add(int(connection.recv(16)), sync=True, timeout=5)
            connection.sendall(json.dumps(reply).encode())
        except (OSError, ValueError, SyncObjException):
            pass


numbers = Numbers(int(sys.argv[1]), sys.argv[2])
server = socket.create_server(("", 7000))
while True:
    threading.Thread(target=serve, args=(server.accept()[0],)).start()
