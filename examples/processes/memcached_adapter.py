#!/usr/bin/env python3
"""Writes and reads one key. After an error, Partita starts the adapter again."""
import json
import socket
import sys

link = socket.create_connection(("cache", 11211)).makefile("rw", newline="\r\n")
for request in map(json.loads, sys.stdin):
    value = str(request.get("value"))
    command = "get x" if request["f"] == "read" else f"set x 0 0 {len(value)}\n{value}"
    print(command, file=link, flush=True)
    reply = [next(link).strip()]
    while reply[-1] not in ("END", "STORED"):
        reply.append(next(link).strip())
    print(json.dumps({"value": reply[1:-1]}), flush=True)
