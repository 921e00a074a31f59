"""Ships the orders in the queue."""
import time

import redis  # type: ignore[import]
import requests  # type: ignore[import]

from common import BUG

store = redis.Redis("redis", decode_responses=True, socket_connect_timeout=1,
                    socket_timeout=None if BUG == "no-timeout" else 4)


def next_job() -> str | None:
    if BUG == "lost-job":
        return (store.brpop("jobs", 3) or (None, None))[1]
    return store.lindex("active", 0) or store.brpoplpush("jobs", "active", 3)


def ship(order: str) -> None:
    while True:
        try:
            reply = requests.post(f"http://orders:8000/orders/{order}/shipped", timeout=1)
            reply.raise_for_status()
            return
        except requests.RequestException as error:
            if BUG == "fragile-worker" and isinstance(error, requests.HTTPError):
                raise
            time.sleep(1)


while True:
    try:
        order = next_job()
        if order:
            print("shipping", order, flush=True)
            ship(order)
            store.lrem("active", 1, order)
    except redis.RedisError as error:
        print("redis:", error, flush=True)
        time.sleep(1)
