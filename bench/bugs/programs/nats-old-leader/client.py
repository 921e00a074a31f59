"""Client N uses one server. Until 15 s, it publishes numbers and reads the last message."""
import base64
import sys
import time

from history import attempt
from nats_api import STREAM, checked, is_missing, request


def read(turn: int) -> int | None:
    reply = request(turn, "$JS.API.STREAM.MSG.GET.s", '{"last_by_subj":"s"}')
    return None if is_missing(reply) else int(base64.b64decode(checked(reply)["message"]["data"]))


def create_stream(turn: int) -> bool:
    try:
        checked(request(turn, "$JS.API.STREAM.CREATE.s", STREAM))
    except OSError:
        return False
    return True


# Turns that differ by a multiple of 3 select the same server.
turn, end = int(sys.argv[1]), time.monotonic() + 15
time.sleep(1 + turn / 10)
while time.monotonic() < end and not create_stream(turn):
    time.sleep(0.5)
while time.monotonic() < end:
    time.sleep(0.5)
    turn += 3
    attempt(turn, "write", turn, lambda: checked(request(turn, "s", str(turn))))
    time.sleep(0.5)
    turn += 3
    attempt(turn, "read", None, lambda: read(turn))
