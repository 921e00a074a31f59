#!/usr/bin/python3
"""Each number is a message in the quorum queue `set`."""
import signal
import sys
from typing import Any, Iterable

import pika  # type: ignore[import]
from set_adapter import retry, serve

NODES = ["rabbit1", "rabbit2", "rabbit3"]


def connect(node: str) -> Any:
    return pika.BlockingConnection(pika.ConnectionParameters(node, heartbeat=2, stack_timeout=1))


def create() -> None:
    channels = [connect(it).channel() for it in NODES]  # Only running nodes get a replica.
    channels[0].queue_declare("set", durable=True, arguments={"x-queue-type": "quorum"})


def add(node: str, number: int) -> None:
    signal.alarm(1)  # pika has no timeout for requests.
    try:
        channel = connect(node).channel()
        channel.confirm_delivery()
        channel.basic_publish("", "set", str(number), mandatory=True)
        channel.connection.close()
    finally:
        signal.alarm(0)


def time_out(*_: object) -> None:
    raise TimeoutError


def read(node: str) -> Iterable[int]:
    numbers = set()  # An attempt that fails keeps its messages checked out for some time.

    def collect() -> None:
        with connect(node) as connection:
            channel = connection.channel()
            while body := channel.basic_get("set")[2]:
                numbers.add(int(body))

    retry(collect)
    return numbers


signal.signal(signal.SIGALRM, time_out)
if "create" in sys.argv:
    retry(create)
else:
    serve(add, lambda it: set(read(it)))
