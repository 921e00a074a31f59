"""Under an etcd lock with a lease of 2 s: reads a list, works for 0.5 s and appends a number."""
import json
import socket
import sys
import time

from etcd_api import call, text


def store(request: list[int] | None) -> list[int]:
    with socket.create_connection(("store", 7000), 1) as connection:
        connection.sendall(json.dumps(request).encode() + b"\n")
        return json.loads(connection.makefile().readline() or "[]")


def unique_number() -> int:
    """Combines the time with the worker's argument, so a restart repeats no number."""
    return int(time.time() * 1000) % 100000 * 10000 + int(sys.argv[1])


time.sleep(2)
while True:
    try:
        lease = call("etcd", "lease/grant", TTL=2)["ID"]
        key = call("etcd", "lock/lock", name=text("lock"), lease=lease)["key"]
        call("etcd", "lease/keepalive", ID=lease)
        numbers = store(None)
        time.sleep(0.5)
        store(numbers + [unique_number()])
        call("etcd", "lock/unlock", key=key)
    except OSError:
        pass
    time.sleep(0.3)
