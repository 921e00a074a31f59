#!/usr/bin/python3
"""The sample server reports a missing key as an error, in older versions with the status 200."""
from kv_adapter import Web, serve

web = Web(8001)


def call(server: str, method: str, key: int, body: str = "") -> str:
    try:
        reply = web.call(server, method, f"/{key}", body)
        if reply.startswith("Error"):
            raise OSError(reply)
        return reply
    except OSError as error:
        if "no rows in result set" in str(error):
            return ""
        raise


serve(put=lambda server, key, text: call(server, "PUT", key, text),
      get=lambda server, key: call(server, "GET", key))
