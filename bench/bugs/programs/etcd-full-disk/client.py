"""`add` stores two numbers each second, and defragments at times; `read` lists them."""
import base64
import contextlib
import sys
import time

from etcd_api import call, text
from history import attempt

TURNS_PER_DEFRAGMENTATION = 10


def read() -> list[int]:
    reply = call("etcd", "kv/range", key=text("n/"), range_end=text("n0"))
    return [int(base64.b64decode(entry["value"])) for entry in reply.get("kvs", [])]


if sys.argv[1] == "add":
    for number in range(1, 31):
        time.sleep(0.5)
        attempt(number, "add", number,
                lambda: call("etcd", "kv/put", key=text(f"n/{number}"), value=text(number)))
        if number % TURNS_PER_DEFRAGMENTATION == 0:
            with contextlib.suppress(OSError):
                call("etcd", "maintenance/defragment")
else:
    attempt(0, "read", None, read)
