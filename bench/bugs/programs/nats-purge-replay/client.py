"""`add` publishes orders and drafts, and purges the drafts at times; `read` reads the orders."""
import base64
import contextlib
import json
import sys
import time

from history import attempt
from nats_api import checked, is_missing, request

STREAM = '{"name":"s","subjects":["orders","drafts"],"num_replicas":3}'
TURNS_PER_PURGE = 5


def read() -> list[int]:
    last = checked(request(0, "$JS.API.STREAM.INFO.s", ""))["state"]["last_seq"]
    replies = [request(0, "$JS.API.STREAM.MSG.GET.s", json.dumps({"seq": sequence}))
               for sequence in range(1, last + 1)]
    messages = [checked(reply)["message"] for reply in replies if not is_missing(reply)]
    return [int(base64.b64decode(it["data"])) for it in messages if it["subject"] == "orders"]


if sys.argv[1] == "create":
    for turn in range(30):
        time.sleep(1)
        with contextlib.suppress(OSError):
            checked(request(turn, "$JS.API.STREAM.CREATE.s", STREAM))
            sys.exit()
    sys.exit("the stream was not created")
elif sys.argv[1] == "add":
    for number in range(1, 16):
        time.sleep(1)
        attempt(number, "add", number, lambda: checked(request(number, "orders", str(number))))
        with contextlib.suppress(OSError):
            request(100 + number, "drafts", str(number))
            if number % TURNS_PER_PURGE == 0:
                request(200 + number, "$JS.API.STREAM.PURGE.s", '{"filter":"drafts"}')
else:
    time.sleep(10)
    attempt(0, "read", None, read)
