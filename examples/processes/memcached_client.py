#!/usr/bin/env python3
"""Writes and reads one key."""
import socket
import time

from history import attempt


def ask(command: str) -> int | None:
    with socket.create_connection(("cache", 11211), timeout=1) as connection:
        connection.sendall(command.encode() + b"\r\n")
        lines = connection.makefile()
        first = lines.readline()
        if not first:
            raise OSError("closed")
        return int(lines.readline()) if first.startswith("VALUE") else None


for number in range(0, 10, 2):
    time.sleep(1)
    attempt(number, "write", number, lambda: ask(f"set x 0 0 1\r\n{number}"))
    time.sleep(1)
    attempt(number + 1, "read", None, lambda: ask("get x"))
