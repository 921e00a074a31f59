"""A client of etcd's JSON gateway. Every failure is an OSError."""
import base64
import http.client
import json
import urllib.request
from typing import Any


def text(value: object) -> str:
    """Encodes a key or a value for the gateway."""
    return base64.b64encode(str(value).encode()).decode()


def call(host: str, path: str, timeout: float = 1, **fields: object) -> Any:
    url = f"http://{host}:2379/v3/{path}"
    try:
        with urllib.request.urlopen(url, json.dumps(fields).encode(), timeout) as reply:
            return json.load(reply)
    except (http.client.HTTPException, ValueError) as error:
        raise OSError(error) from error


def read(host: str, key: str, timeout: float = 1) -> int | None:
    entries = call(host, "kv/range", timeout, key=text(key)).get("kvs")
    return int(base64.b64decode(entries[0]["value"])) if entries else None
