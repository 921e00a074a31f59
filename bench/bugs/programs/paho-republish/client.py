"""`publish` sends eight QoS 2 messages. `subscribe` exits with 1 if it receives one twice."""
import collections
import sys
import time

import paho.mqtt.client as mqtt  # type: ignore[import]

QOS = 2

role = sys.argv[1]
deliveries: collections.Counter[int] = collections.Counter()
client = mqtt.Client(role, clean_session="persistent" not in sys.argv)
if role == "subscribe":
    client.on_connect = lambda *_: client.subscribe("numbers", QOS)
    client.on_message = lambda _client, _data, message: deliveries.update([int(message.payload)])
time.sleep(0.5)
client.connect_async("broker")
client.loop_start()
for number in range(1, 9):
    time.sleep(1)
    if role == "publish":
        client.publish("numbers", str(number), QOS)
time.sleep(3)
for number, count in deliveries.copy().items():
    if count > 1:
        sys.exit(f"message {number} was delivered {count} times")
