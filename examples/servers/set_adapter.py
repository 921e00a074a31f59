"""What the adapters of the examples share. Each supplies the operations `add` and `read`."""
import json
import sys
import time
from typing import Any, Callable, Iterable, TypeVar

Result = TypeVar("Result")

ATTEMPTS_MAX = 120


def retry(action: Callable[[], Result]) -> Result:
    """Repeats the action once a second until it raises no exception."""
    for _ in range(ATTEMPTS_MAX - 1):
        try:
            return action()
        except Exception as error:
            print(f"retrying after {error!r}", file=sys.stderr)
            time.sleep(1)
    return action()


def serve(add: Callable[[str, int], object], read: Callable[[str], Iterable[int]]) -> None:
    """Both get the name of a server. `add` returns only if the number is acknowledged."""
    for request in map(json.loads, sys.stdin):
        answer: dict[str, object] = {}
        try:
            if request["f"] == "add":
                add(request["server"], request["value"])
            else:
                answer["value"] = sorted(read(request["server"]))
        except Exception as error:  # Each driver has its own classes.
            answer["error"] = repr(error)
        print(json.dumps(answer), flush=True)


class Kept:
    """One connection of a driver to each server. A new one costs more than a call."""

    def __init__(self, connect: Callable[[str], Any]) -> None:
        self.connect = connect
        self.idle: dict[str, Any] = {}

    def call(self, server: str, action: Callable[[Any], Result]) -> Result:
        """After an error, a late reply could be taken for the next one, so the connection ends."""
        connection = self.idle.pop(server, None) or self.connect(server)
        result = action(connection)
        self.idle[server] = connection
        return result
