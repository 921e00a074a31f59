"""`work` subscribes, disconnects, publishes three messages and reads them; `drain` reads again."""
import json
import sys
import time
from typing import Any, Callable

import paho.mqtt.client as mqtt  # type: ignore[import]

QOS = 2


def record(process: int, kind: str, function: str, value: int | None) -> None:
    event = {"process": process, "type": kind, "f": function, "value": value}
    print(json.dumps(event), flush=True)


def on_message(_client: Any, _data: Any, message: Any) -> None:
    record(0, "invoke", "dequeue", None)
    record(0, "ok", "dequeue", int(message.payload))


def connected(name: str, action: Callable[[Any], Any]) -> Any:
    """Connects as a persistent client, runs the action and handles packets for one second."""
    client = mqtt.Client(name, clean_session=False)
    client.on_message = on_message
    while True:
        try:
            client.connect("broker")
            break
        except OSError:
            time.sleep(1)
    result, end = action(client), time.monotonic() + 1
    while time.monotonic() < end and client.loop(0.2) == 0:
        pass
    client.disconnect()
    return result


def subscribe(client: Any) -> None:
    client.on_subscribe = lambda *_: acknowledgements.append(True)
    client.subscribe("t", QOS)


acknowledgements: list[bool] = []
time.sleep(0.5)
if sys.argv[1] == "work":
    while not acknowledgements:
        connected("reader", subscribe)
    for number in (1, 2, 3):
        record(number, "invoke", "enqueue", number)
        delivery = connected(f"writer-{number}", lambda it: it.publish("t", str(number), QOS))
        record(number, "ok" if delivery.is_published() else "info", "enqueue", number)
connected("reader", lambda it: None)
