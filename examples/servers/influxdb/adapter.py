#!/usr/bin/python3
"""adapter.py HOST:PORT: each number is a point, whose time is that number too."""
import json

from set_adapter import serve
from web_adapter import request


def read(_: str) -> list[int]:
    result = json.loads(request("GET", "/query?db=test&q=select+n+from+numbers"))["results"][0]
    if "error" in result:
        raise OSError(result["error"])
    return [number for series in result.get("series", []) for _, number in series["values"]]


serve(lambda _, number: request("POST", "/write?db=test", f"numbers n={number}i {number}"), read)
