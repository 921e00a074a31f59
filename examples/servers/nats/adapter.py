#!/usr/bin/python3
"""Each number is a message in the stream `set`."""
import base64
import itertools
import json
import os
import socket
import sys
from typing import Any, Iterable

from connections import Connections
from set_adapter import retry, serve


def connect(server: str) -> socket.socket:
    link = socket.create_connection((server, 4222), timeout=1)
    link.sendall(b'CONNECT {"verbose":false}\r\nSUB %s.%s.* 1\r\n' % (INBOX, server.encode()))
    return link


INBOX = os.urandom(8).hex().encode()
connections = Connections(connect)
numbers = itertools.count()


def requests(server: str, subject: str, bodies: list[object]) -> list[Any]:
    """Sends all before it waits, so that a long read fits into its timeout."""
    texts = {f"{INBOX.decode()}.{server}.{next(numbers)}": json.dumps(it) for it in bodies}
    replies = []
    with connections.to(server) as stream:
        for inbox, text in texts.items():
            stream.write(f"PUB {subject} {inbox} {len(text)}\r\n{text}\r\n".encode())
        stream.flush()
        while texts:
            words = next(line for line in stream if line.startswith(b"MSG ")).split()
            if texts.pop(words[1].decode(), None):
                replies.append(json.loads(stream.readline()))
    for reply in replies:
        if "error" in reply:
            raise OSError(reply["error"])
    return replies


def request(server: str, subject: str, body: object) -> Any:
    return requests(server, subject, [body])[0]


def read(server: str) -> Iterable[int]:
    last = request(server, "add", 0)["seq"]  # A write finds the true end of the stream.
    replies = requests(server, "$JS.API.STREAM.MSG.GET.set", [{"seq": it} for it in range(1, last)])
    return {int(base64.b64decode(it["message"]["data"])) for it in replies} - {0}


STREAM = {"name": "set", "subjects": ["add"], "num_replicas": 3}
if "create" in sys.argv:
    retry(lambda: request("nats1", "$JS.API.STREAM.CREATE.set", STREAM))
elif "step-down" in sys.argv:
    request(sys.argv[2], "$JS.API.STREAM.LEADER.STEPDOWN.set", {})
elif "update" in sys.argv:
    request(sys.argv[2], "$JS.API.STREAM.UPDATE.set", STREAM | {"description": INBOX.decode()})
else:
    serve(lambda server, number: request(server, "add", number), lambda it: set(read(it)))
