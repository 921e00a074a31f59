#!/usr/bin/python3
"""Serves three workloads from memory, with the one peculiarity that its argument names."""

import json
import sys
import time
from typing import Any

Object = dict[str, Any]
defect = sys.argv[1]
start = time.time_ns()
name = ""
names: list[str] = []
values: list[int] = []
announced: set[int] = set()
logs: dict[str, list[int]] = {}


def send(destination: str, **body: Any) -> None:
    print(json.dumps({"src": name, "dest": destination, "body": body}), flush=True)


def tell_peers(**body: Any) -> None:
    for peer in names:
        if peer != name:
            send(peer, **body)


def store(value: int) -> None:
    if value not in values and (value != 0 or defect != "drops-zero"):
        values.append(value)


def poll(offsets: dict[str, int]) -> Object:
    if defect == "refuses-empty-logs" and not logs:
        return {"type": "error", "code": 20}
    if defect == "one-offset":
        offsets = dict.fromkeys(offsets, next(iter(offsets.values())))
    return {"msgs": {key: list(enumerate(logs.get(key, [])))[first:]
                     for key, first in offsets.items() if defect != "polls-nothing"}}


def answer(body: Object) -> Object:
    match body["type"]:
        case "broadcast" if defect == "refuses-updates":
            return {"type": "error", "code": 14}
        case "broadcast":
            store(body["message"])
            if defect == "greets-n0":
                send("n0", type="hello")
            if defect == "counts-from-0":
                assert names[int(name[1:])] == name
            if defect == "wrong-on-n1":
                assert name != "n1"
            if defect == "needs-order":
                tell_peers(type="announce", message=body["message"])
            tell_peers(type="gossip", message=body["message"])
        case "generate":
            return {"id": [start, time.time_ns()]}
        case "announce":
            announced.add(body["message"])
        case "gossip" if defect != "needs-order" or body["message"] in announced:
            store(body["message"])
            if defect == "storms":
                tell_peers(**body)
        case "read":
            return {"messages": values[:20 if defect == "forgets" else None] or None}
        case "send":
            logs.setdefault(body["key"], []).append(body["msg"])
            return {"offset": len(logs[body["key"]]) - 1}
        case "poll":
            return poll(body["offsets"])
        case "list_committed_offsets":
            return {"offsets": {}}
    return {}


for line in sys.stdin:
    request = json.loads(line)
    name, body = request["dest"], request["body"]
    names = body.get("node_ids", names)
    reply = {"type": body["type"] + "_ok", "in_reply_to": body.get("msg_id")} | answer(body)
    if "msg_id" in body:
        send(request["src"], **reply)
