#!/usr/bin/python3
"""Calls the JSON gateway of etcd, and keeps one connection to each server."""
import base64
import json
import socket
import sys
from typing import Any

from connections import Connections

PATHS = {"put": "put", "get": "range", "delete": "deleterange"}
connections = Connections(lambda server: socket.create_connection((server, 2379), timeout=1.5))


def post(server: str, path: str, content: dict[str, object]) -> Any:
    body = json.dumps(content)
    with connections.to(server) as stream:
        stream.write(f"POST /v3/kv/{path} HTTP/1.1\r\nHost: {server}\r\n"
                     f"Content-Length: {len(body)}\r\n\r\n{body}".encode())
        stream.flush()
        status = stream.readline()
        if status.split()[1:2] != [b"200"]:
            raise OSError(status)
        lines = (it.partition(b": ") for it in iter(lambda: stream.readline().strip(), b""))
        headers = {name: value for name, _, value in lines}
        return json.loads(stream.read(int(headers[b"Content-Length"])))


def answer_to(request: dict[str, Any]) -> dict[str, object]:
    """With the argument `stale`, a server answers a read without asking the others."""
    content: dict[str, object] = {
        name: base64.b64encode(b"%d" % request[name]).decode()
        for name in ("key", "value") if name in request}
    if request["f"] == "get":
        content["serializable"] = "stale" in sys.argv
    try:
        pairs = post(request["server"], PATHS[request["f"]], content).get("kvs")
    except (OSError, KeyError, ValueError) as error:
        return {"error": repr(error)}
    return {"value": int(base64.b64decode(pairs[0]["value"]))} if pairs else {}


for line in sys.stdin:
    print(json.dumps(answer_to(json.loads(line))), flush=True)
