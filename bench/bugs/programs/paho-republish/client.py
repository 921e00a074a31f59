"""`publish` sends a QoS 2 message each second. `subscribe` exits with 1 if one arrives twice."""
import collections
import sys
import time
import uuid

import paho.mqtt.client as mqtt  # type: ignore[import]

QOS = 2

role = sys.argv[1]
deliveries: collections.Counter[str] = collections.Counter()
client = mqtt.Client(role, clean_session="persistent" not in sys.argv)
if role == "subscribe":
    client.on_connect = lambda *_: client.subscribe("events", QOS)
    client.on_message = lambda _client, _data, event: deliveries.update([event.payload.decode()])
time.sleep(0.5)
client.connect_async("broker")
client.loop_start()
while role == "publish":
    time.sleep(1)
    client.publish("events", str(uuid.uuid4()), QOS)
time.sleep(10)
for message, count in deliveries.copy().items():
    if count > 1:
        sys.exit(f"message {message} was delivered {count} times")
