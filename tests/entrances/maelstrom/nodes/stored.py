#!/usr/bin/python3
"""Serves any workload from one value in a service: stored.py WORKLOAD SERVICE.

The service `memory` is the node's own memory, and `n1` forwards requests to that of n1.
"""

import json
import sys
from typing import Any

Object = dict[str, Any]
workload, service = sys.argv[1:]
backlog: list[Object] = []
memory: Object = {}


def send(source: str, destination: str, body: Object) -> None:
    print(json.dumps({"src": source, "dest": destination, "body": body}), flush=True)


def call(name: str, body: Object) -> Object:
    send(name, service, body | {"key": "state", "msg_id": 1})
    while (message := json.loads(input()))["src"] != service:
        backlog.append(message)
    return message["body"]


def apply(state: Object, body: Object) -> Object:
    key = str(body.get("key"))
    updates = state.setdefault("updates", [])
    match body["type"]:
        case "echo":
            return {"echo": body["echo"]}
        case "generate" | "add" | "broadcast":
            updates.append(body.get("delta", body.get("element", body.get("message"))))
            return {"id": {"number": len(updates)}}
        case "read" if workload != "lin-kv":
            return {"value": updates if workload == "g-set" else sum(updates), "messages": updates}
        case "read" | "cas" if key not in state:
            return {"type": "error", "code": 20}
        case "read":
            return {"value": state[key]}
        case "cas" if state[key] != body["from"]:
            return {"type": "error", "code": 22}
        case "write" | "cas":
            state[key] = body.get("value", body.get("to"))
        case "txn":
            return {"txn": [micro_operation(state, *each) for each in body["txn"]]}
        case "send":
            log = state.setdefault(key, [])
            log.append([10 * len(log), body["msg"]])
            return {"offset": log[-1][0]}
        case "poll":
            return {"msgs": {log: [each for each in state.get(log, []) if each[0] >= start][:2]
                             for log, start in body["offsets"].items()}}
        case "commit_offsets":
            state.setdefault("offsets", {}).update(body["offsets"])
        case "list_committed_offsets":
            return {"offsets": state.get("offsets", {})}
    return {}


def micro_operation(state: Object, verb: str, key: int, value: Any) -> list[Any]:
    if verb == "r":
        return [verb, key, state.get(str(key))]
    state[str(key)] = value if verb == "w" else state.get(str(key), []) + [value]
    return [verb, key, value]


def answer(name: str, body: Object) -> Object:
    if service in ("memory", "n1") or body["type"] == "init":
        return apply(memory, body)
    if service == "lin-tso":
        return {"id": call(name, {"type": "ts"})["ts"]}
    while True:
        old = call(name, {"type": "read"}).get("value", {})
        new = json.loads(json.dumps(old))
        reply = apply(new, body)
        swap = {"type": "cas", "from": old, "to": new, "create_if_not_exists": True}
        if new == old or call(name, swap)["type"] == "cas_ok":
            return reply


while True:
    request = backlog.pop(0) if backlog else json.loads(input())
    name, body = request["dest"], request["body"]
    if service == "n1" != name and body["type"] != "init":
        send(request["src"], "n1", body)
    else:
        header = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
        send(name, request["src"], header | answer(name, body))
