#!/usr/bin/python3
"""Sends each new value to its neighbours until they acknowledge it; with `once`, only once."""

import json
import sys
import threading
import time
from typing import Any

name = ""
neighbours: list[str] = []
values: set[int] = set()
pending: set[tuple[str, int]] = set()
lock = threading.Lock()


def send(destination: str, **body: Any) -> None:
    print(json.dumps({"src": name, "dest": destination, "body": body}), flush=True)


def repeat() -> None:
    while True:
        time.sleep(1)
        with lock:
            for peer, value in pending:
                send(peer, type="broadcast", message=value)


if "once" not in sys.argv:
    threading.Thread(target=repeat, daemon=True).start()
for line in sys.stdin:
    request = json.loads(line)
    name, source, body = request["dest"], request["src"], request["body"]
    value = body.get("message")
    with lock:
        if body["type"] == "broadcast_ok":
            pending.discard((source, value))
            continue
        if body["type"] == "topology":
            neighbours = body["topology"][name]
            print("neighbours", *neighbours, file=sys.stderr)
        if body["type"] == "broadcast" and value not in values:
            values.add(value)
            for peer in set(neighbours) - {source}:
                pending.add((peer, value))
                send(peer, type="broadcast", message=value)
        send(source, type=body["type"] + "_ok", in_reply_to=body.get("msg_id"), message=value,
             messages=list(values))
