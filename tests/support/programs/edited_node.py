#!/usr/bin/python3 -S
"""A node for Maelstrom's broadcast with planted bugs. The file `edit` holds the name and size of
one change to the program: a harmless one, or `fix 1`."""
import json
import os
import select
import sys
import time

BUG = sys.argv[1]
NAME, SIZE = open("edit").read().split()
EDIT = {NAME: int(SIZE)}
IS_FIXED = NAME == "fix"
PERIOD = 0.4

values: set[int] = set()
peers: list[str] = []
own_name = ""
rounds_left = 0


def send(to: str, **body: object) -> None:
    print(json.dumps({"src": own_name, "dest": to, "body": body}), flush=True)


def gossip() -> None:
    for peer in peers:
        for _ in range(EDIT.get("request", 0)):
            send(peer, type="gossip", values=[])
        send(peer, type="gossip", values=sorted(values))


def handle(line: bytes) -> None:
    global own_name, peers, rounds_left, next_round
    message = json.loads(line)
    body = message["body"]
    for _ in range(EDIT.get("log", 0)):
        print(message, file=sys.stderr)
        with open("log", "a") as log:
            print(message, file=log)
    if body["type"] == "init":
        own_name = body["node_id"]
        peers = [each for each in body["node_ids"] if each != own_name]
    values.update(body.get("values", []))
    if body["type"] == "broadcast":
        time.sleep(EDIT.get("sleep", 0) / 1000)
        values.add(body["message"])
        rounds_left = 3
        next_round = time.monotonic() + PERIOD
        if BUG == "few-retries" or IS_FIXED:
            gossip()
    if "msg_id" in body:
        send(message["src"], type=body["type"] + "_ok", in_reply_to=body["msg_id"],
             messages=sorted(values))


time.sleep(EDIT.get("start", 0) / 1000)
unread = b""
next_round = time.monotonic() + PERIOD
while True:
    if select.select([0], [], [], max(next_round - time.monotonic(), 0))[0]:
        *lines, unread = (unread + os.read(0, EDIT.get("buffer", 4096))).split(b"\n")
        for each in lines:
            handle(each)
        continue
    next_round = time.monotonic() + PERIOD
    if values and (rounds_left > 0 or IS_FIXED or BUG != "few-retries"):
        rounds_left -= 1
        gossip()
