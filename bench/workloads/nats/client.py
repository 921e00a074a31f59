#!/usr/bin/python3
"""Each number is a message in the stream `set`. Requests go to the servers in turn."""
import base64
import itertools
import json
import socket
import sys
import time
from typing import Any, Iterable

from workload import main, retry

servers = itertools.cycle(["nats1", "nats2", "nats3"])


def request(subject: str, body: object) -> Any:
    text, inbox = json.dumps(body), f"inbox.{time.time_ns()}"
    with socket.create_connection((next(servers), 4222), timeout=1) as connection:
        connection.sendall(f'CONNECT {{"verbose":false}}\r\nSUB {inbox} 1\r\n'
                           f"PUB {subject} {inbox} {len(text)}\r\n{text}\r\n".encode())
        lines = connection.makefile()
        next(line for line in lines if line.startswith("MSG"))
        reply = json.loads(lines.readline())
    if "error" in reply:
        raise OSError(reply["error"])
    return reply


def read() -> Iterable[int]:
    last = request("add", 0)["seq"]  # A write finds the true end of the stream.
    replies = [request("$JS.API.STREAM.MSG.GET.set", {"seq": it}) for it in range(1, last)]
    return {int(base64.b64decode(it["message"]["data"])) for it in replies} - {0}


if sys.argv[1] == "create":
    stream = {"name": "set", "subjects": ["add"], "num_replicas": 3}
    retry(lambda: request("$JS.API.STREAM.CREATE.set", stream))
else:
    main(lambda number: request("add", number), read)
