"""Keeps one list for 12 s. The request `null` reads it, and a list replaces it."""
import json
import socket
import time

from history import attempt

numbers: list[int] = []
process = 0
server = socket.create_server(("", 7000))
server.settimeout(1)
end = time.monotonic() + 12
while time.monotonic() < end:
    try:
        connection, _ = server.accept()
        with connection:
            connection.settimeout(1)
            request = json.loads(connection.makefile().readline() or "null")
            if request:
                numbers, process = request, process + 1
                attempt(process, "add", numbers[-1], lambda: None)
            connection.sendall(json.dumps(numbers).encode() + b"\n")
    except OSError:
        pass
attempt(0, "read", None, lambda: numbers)
