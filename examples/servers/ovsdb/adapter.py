#!/usr/bin/python3
"""A read also writes a row, because a server answers a pure read from its own copy."""
import io
import json
import os
import socket
from typing import Any

from connections import Connections
from kv_adapter import serve

connections = Connections(lambda server: socket.create_connection((server, 6640), timeout=1.5))


def receive(stream: io.BufferedRWPair) -> Any:
    """Returns the reply. The server may send a sign of life before it."""
    text = ""
    while part := stream.read1():
        text += part.decode()
        while text.count("{") == text.count("}") > 0:
            message, end = json.JSONDecoder().raw_decode(text)
            text = text[end:]
            if message["id"] == 1:
                return message
    raise OSError("the server has closed the connection")


def transact(server: str, *operations: object) -> Any:
    call = {"method": "transact", "params": ["test", *operations], "id": 1}
    with connections.to(server) as stream:
        stream.write(json.dumps(call).encode())
        stream.flush()
        reply = receive(stream)
    if reply["error"] or any(it is None or "error" in it for it in reply["result"]):
        raise OSError(reply)
    return reply["result"]


def change(server: str, key: int, operation: str, *more: object) -> Any:
    return transact(server, {"op": operation, "table": "pairs", "where": [["key", "==", key]]},
                    *more, {"op": "delete", "table": "reads", "where": []},
                    {"op": "insert", "table": "reads", "row": {"tag": os.urandom(4).hex()}},
                    {"op": "commit", "durable": True})[0]


serve(put=lambda server, key, text: change(
          server, key, "delete",
          {"op": "insert", "table": "pairs", "row": {"key": key, "text": text}}),
      get=lambda server, key: "".join(it["text"] for it in change(server, key, "select")["rows"]),
      delete=lambda server, key: change(server, key, "delete"))
