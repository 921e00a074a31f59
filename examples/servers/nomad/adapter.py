#!/usr/bin/python3
"""Each key is a variable."""
import json

from kv_adapter import Web, serve

TEXT_BYTES_MAX = 60_000  # A variable may have 64 KiB.
web = Web(4646)


def get(server: str, key: int) -> str | None:
    reply = web.call(server, "GET", f"/v1/var/{key}")
    return json.loads(reply)["Items"]["text"] if reply else None


serve(put=lambda server, key, text: web.call(
          server, "PUT", f"/v1/var/{key}", json.dumps({"Items": {"text": text[:TEXT_BYTES_MAX]}})),
      get=get,
      delete=lambda server, key: web.call(server, "DELETE", f"/v1/var/{key}"))
