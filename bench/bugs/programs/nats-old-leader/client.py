"""Client N uses one server. It creates the stream, then publishes and reads numbers for 15 s."""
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
turn = int(sys.argv[1])
time.sleep(1 + turn / 10)
for _ in range(20):
    if create_stream(turn):
        break
    time.sleep(0.5)
end = time.monotonic() + 15
while time.monotonic() < end:
    time.sleep(0.5)
    turn += 3
    attempt(turn, "write", turn, lambda: checked(request(turn, "s", str(turn))))
    time.sleep(0.5)
    turn += 3
    attempt(turn, "read", None, lambda: read(turn))
