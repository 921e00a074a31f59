"""`pay NAME` makes three purchases, `audit` checks them, `ping` sees if the service answers."""
import http.client
import json
import os
import sys
import time
import urllib.request
from typing import Any

from assertions import always

PURCHASES = 3


def call(body: object = None) -> Any:
    """Repeats the request until it is answered."""
    data = None if body is None else json.dumps(body).encode()
    while True:
        try:
            with urllib.request.urlopen("http://payments:8000/charges", data, timeout=1) as reply:
                return json.load(reply)
        except (OSError, http.client.HTTPException) as error:
            print("will try again after", repr(error), file=sys.stderr)
            time.sleep(0.5)


if sys.argv[1] == "pay":
    for number in range(PURCHASES):
        purchase = f"{sys.argv[2]}-{number}"
        # The planted bug: without a key, the service cannot recognise a repeated request.
        call({"purchase": purchase, "key": purchase if os.environ["KEYS"] == "on" else None})
        time.sleep(1)
elif sys.argv[1] == "audit":
    charges = call()
    always(len(set(charges)) == 2 * PURCHASES, "Every purchase is charged", charges=charges)
else:
    call()
