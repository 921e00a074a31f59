"""The written workload: `add` adds numbers to a set, and `read` reads it at the end."""
import json
import sys
import time
from typing import Callable, Iterable, TypeVar

Result = TypeVar("Result")

NUMBERS = 20
PAUSE_SECONDS = 0.5
ATTEMPTS_MAX = 120


def record(kind: str, process: int, function: str, value: object) -> None:
    """Prints one event of the history that Partita checks."""
    event = {"type": kind, "process": process, "f": function, "value": value}
    print(json.dumps(event), flush=True)


def retry(action: Callable[[], Result]) -> Result:
    """Repeats the action once a second until it raises no exception."""
    for _ in range(ATTEMPTS_MAX - 1):
        try:
            return action()
        except Exception as error:
            print(f"retrying after {error!r}", file=sys.stderr)
            time.sleep(1)
    return action()


def main(add: Callable[[int], object], read: Callable[[], Iterable[int]]) -> None:
    """`add` returns only if the server has acknowledged the number. It needs a timeout."""
    if sys.argv[1] == "read":
        record("invoke", 0, "read", None)
        record("ok", 0, "read", retry(lambda: sorted(set(read()))))
        return
    for number in range(1, NUMBERS + 1):
        record("invoke", number, "add", number)
        try:
            add(number)
            print(f"add {number}: acknowledged", file=sys.stderr)
            record("ok", number, "add", number)
        except Exception as error:  # Each driver has its own classes. The outcome is unknown.
            print(f"add {number}: {error!r}", file=sys.stderr)
            record("info", number, "add", number)
        time.sleep(PAUSE_SECONDS)
