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


def request(server: str, subject: str, body: object) -> Any:
    text, inbox = json.dumps(body), f"{INBOX.decode()}.{server}.{next(numbers)}"
    with connections.to(server) as stream:
        stream.write(f"PUB {subject} {inbox} {len(text)}\r\n{text}\r\n".encode())
        stream.flush()
        next(line for line in stream if line.startswith(f"MSG {inbox} ".encode()))
        reply = json.loads(stream.readline())
    if "error" in reply:
        raise OSError(reply["error"])
    return reply


def read(server: str) -> Iterable[int]:
    last = request(server, "add", 0)["seq"]  # A write finds the true end of the stream.
    replies = [request(server, "$JS.API.STREAM.MSG.GET.set", {"seq": it}) for it in range(1, last)]
    return {int(base64.b64decode(it["message"]["data"])) for it in replies} - {0}


if "create" in sys.argv:
    stream = {"name": "set", "subjects": ["add"], "num_replicas": 3}
    retry(lambda: request("nats1", "$JS.API.STREAM.CREATE.set", stream))
else:
    serve(lambda server, number: request(server, "add", number), lambda it: set(read(it)))
