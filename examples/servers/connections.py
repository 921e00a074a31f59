"""Kept connections for the adapters of the examples. A new one costs more than a call."""
import contextlib
import io
import select
import socket
from typing import Callable, Iterator


class Connections:
    def __init__(self, connect: Callable[[str], socket.socket]) -> None:
        self.connect = connect
        self.idle: dict[str, socket.socket] = {}

    @contextlib.contextmanager
    def to(self, server: str) -> Iterator[io.BufferedRWPair]:
        """After an error, a late reply could be taken for the next one, so the connection ends."""
        link = self.idle.pop(server, None)
        # An idle connection is readable if the server has closed it, or wants a sign of life.
        if link is None or select.select([link], [], [], 0)[0]:
            link = self.connect(server)
        with link.makefile("rwb") as stream:
            yield stream
        self.idle[server] = link
