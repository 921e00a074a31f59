"""`publish` sends a message every second from 5 s to 60 s. `listen` exits when it receives one."""
import socket
import sys
import time
from typing import Any

import redis  # type: ignore[import]

KEEPALIVE = {
    "socket_keepalive": True,
    "socket_keepalive_options": {
        socket.TCP_KEEPIDLE: 2, socket.TCP_KEEPINTVL: 1, socket.TCP_KEEPCNT: 3},
}


def publish() -> None:
    time.sleep(5)
    for _ in range(55):
        try:
            redis.Redis("redis", socket_timeout=1).publish("news", "stop")
        except redis.RedisError:
            pass
        time.sleep(1)


def listen(options: dict[str, Any]) -> None:
    while True:
        time.sleep(0.5)
        try:
            subscription = redis.Redis("redis", **options).pubsub(ignore_subscribe_messages=True)
            subscription.subscribe("news")
            for _ in subscription.listen():
                return
        except (redis.ConnectionError, redis.TimeoutError) as error:
            print(error, file=sys.stderr)


if sys.argv[1] == "publish":
    publish()
else:
    listen(KEEPALIVE if "keepalive" in sys.argv else {})
