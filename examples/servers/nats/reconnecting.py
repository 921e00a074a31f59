#!/usr/bin/python3
"""As adapter.py, with a new connection for each request. old-leader.defect.schedule needs that."""
import base64
import json
import socket
import sys
import time
from typing import Any, Iterable

from set_adapter import retry, serve


def request(server: str, subject: str, body: object) -> Any:
    text, inbox = json.dumps(body), f"inbox.{time.time_ns()}"
    with socket.create_connection((server, 4222), timeout=1) as connection:
        connection.sendall(f'CONNECT {{"verbose":false}}\r\nSUB {inbox} 1\r\n'
                           f"PUB {subject} {inbox} {len(text)}\r\n{text}\r\n".encode())
        lines = connection.makefile()
        next(line for line in lines if line.startswith("MSG"))
        reply = json.loads(lines.readline())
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
