"""A client of the JetStream API of the servers nats-1 to nats-3."""
import json
import socket
from typing import Any

STREAM = '{"name":"s","subjects":["s"],"num_replicas":3}'


def request(turn: int, subject: str, body: str) -> Any:
    """Sends one request to the server that `turn` selects, and returns the reply."""
    with socket.create_connection((f"nats-{turn % 3 + 1}", 4222), 1) as connection:
        lines = connection.makefile()
        lines.readline()
        connection.sendall(f'CONNECT {{"verbose":false}}\r\nSUB r{turn} 1\r\n'
                           f"PUB {subject} r{turn} {len(body)}\r\n{body}\r\n".encode())
        for line in lines:
            if line.startswith("MSG"):
                return json.loads(lines.readline())
        raise OSError("closed")


def checked(reply: Any) -> Any:
    if "error" in reply:
        raise OSError(reply["error"])
    return reply


def is_missing(reply: Any) -> bool:
    return reply.get("error", {}).get("code") == 404
