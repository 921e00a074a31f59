#!/usr/bin/env python3
"""Client N writes and reads one key through the member etcd-N."""
import base64
import json
import sys
import time
import urllib.request
from typing import Any

from history import attempt

client = int(sys.argv[1])


def call(method: str, **fields: object) -> Any:
    body = json.dumps({"key": "eA==", **fields}).encode()
    with urllib.request.urlopen(f"http://etcd-{client}:2379/v3/kv/{method}", body, 1) as reply:
        return json.load(reply)


def read() -> int | None:
    entries = call("range", serializable="serializable" in sys.argv).get("kvs")
    return int(base64.b64decode(entries[0]["value"])) if entries else None


for number in range(100 * client, 100 * client + 16, 2):
    time.sleep(0.6 + client / 10)
    text = base64.b64encode(b"%d" % number).decode()
    attempt(number, "write", number, lambda: call("put", value=text))
    time.sleep(0.5)
    attempt(number + 1, "read", None, read)
