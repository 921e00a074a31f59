"""What the adapters of key-value stores share. Each supplies `put`, `get` and perhaps `delete`."""
import http.client
import json
import select
import sys
from typing import Any, Callable

from set_adapter import Kept


def serve(**functions: Callable[..., object]) -> None:
    """A function gets the server and the key; `put` also gets the value, as text with padding.
    `get` returns that text, or None."""
    for request in map(json.loads, sys.stdin):
        arguments = [request["server"], request["key"]]
        if request["f"] == "put":
            arguments.append(f"{request['value']} {'x' * request['size']}")
        answer: dict[str, object] = {}
        try:
            result = functions[request["f"]](*arguments)
            if request["f"] == "get" and result:
                answer["value"] = int(str(result).split()[0])
        except Exception as error:  # Each driver has its own classes.
            answer["error"] = repr(error)
        print(json.dumps(answer), flush=True)


class Web:
    def __init__(self, port: int) -> None:
        self.links = Kept(lambda server: http.client.HTTPConnection(server, port, timeout=1.5))

    def call(self, server: str, method: str, path: str, body: str = "", **headers: str) -> str:
        """Returns the body of the reply, which is empty for the status 404."""
        def exchange(link: Any) -> tuple[int, str]:
            if link.sock and select.select([link.sock], [], [], 0)[0]:
                link.close()  # The server has ended an idle connection. The request opens another.
            link.request(method, path, body, headers)
            reply = link.getresponse()
            return reply.status, reply.read().decode()
        status, text = self.links.call(server, exchange)
        if status >= 300 and status != 404:
            raise OSError(f"{status} {text}")
        return "" if status == 404 else text
