#!/usr/bin/env python3
"""`add` adds numbers to a set for 30 seconds; `read` reads the set once the cluster is stable."""
import socket
import sys
import time

from history import attempt


def ask(host: str, port: int, command: str) -> list[str]:
    with socket.create_connection((host, port), timeout=1) as connection:
        connection.sendall(command.encode() + b"\r\n")
        lines = connection.makefile()
        first = lines.readline()
        if not first or first[0] == "-":
            raise OSError(first)
        count = int(first[1:]) if first[0] == "*" else 0
        return [lines.readline().strip() for _ in range(2 * count)][1::2]


def ask_primary(command: str) -> list[str]:
    host, port = ask("sentinel-1", 26379, "SENTINEL get-master-addr-by-name main")
    return ask(host, int(port), command)


if sys.argv[1] == "add":
    for number in range(1, 31):
        time.sleep(1)
        attempt(number, "add", number, lambda: ask_primary(f"SADD numbers {number}"))
else:
    time.sleep(15)
    attempt(0, "read", None, lambda: [int(it) for it in ask_primary("SMEMBERS numbers")])
