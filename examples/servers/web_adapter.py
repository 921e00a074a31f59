#!/usr/bin/python3
"""web_adapter.py HOST[:PORT]: `PUT /NUMBER` adds a number, and `GET /` returns all of them."""
import json
import sys
from http import HTTPStatus
from http.client import HTTPConnection

from set_adapter import Kept, serve

connections = Kept(lambda host: HTTPConnection(host, timeout=1.5))


def request(method: str, path: str, body: str | None = None) -> bytes:
    def exchange(connection: HTTPConnection) -> bytes:
        connection.request(method, path, body)
        response = connection.getresponse()
        if response.status not in (HTTPStatus.OK, HTTPStatus.NO_CONTENT):
            raise OSError(response.status)
        return response.read()
    return connections.call(sys.argv[1], exchange)


if __name__ == "__main__":
    serve(lambda _, number: request("PUT", f"/{number}"),
          lambda _: map(int, json.loads(request("GET", "/"))))
