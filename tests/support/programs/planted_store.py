"""planted_store.py WORKLOAD BUG: an adapter that keeps its whole state in the last line of a log.

BUG is `none`, `unsynced`, `halfway` (a transfer is saved between its two changes), `forgetful` (the
last line is ignored at a start), or the name of a function whose effect is not saved.
"""
import json
import os
import sys

WORKLOAD, BUG = sys.argv[1:]
log = open("log", "a+")
if BUG == "none":
    os.fsync(log)  # a killed process may have left a state that a power loss could still take
log.seek(0)
states = [{}] + [json.loads(it[:-2]) for it in log if it.endswith(";\n")]
state = states[max(len(states) - (2 if BUG == "forgetful" else 1), 0)]


def save():
    print(f"\n{json.dumps(state)};", file=log, flush=True)
    if BUG != "unsynced":
        os.fsync(log)


def swap(old, new):
    if state.get("value") != old:
        return False
    state["value"] = new
    return True


def increase(key, amount):
    state[key] = state.get(key, 0) + amount
    return state[key]


def transfer(request):
    increase(str(request["from"]), -request["amount"])
    if BUG == "halfway":
        save()
    increase(str(request["to"]), request["amount"])


def transact(request):
    for step in request["value"]:
        values = state.setdefault(str(step[1]), [])
        if step[0] == "append":
            values.append(step[2])
        else:
            step[2] = list(values)
    return request["value"]


def append(request):
    state.setdefault("value", []).append(request["value"])


def read(_):
    return state.get("value")


FUNCTIONS = {
    "set": {"add": append, "read": read},
    "register": {"write": lambda it: state.update(value=it["value"]), "read": read,
                 "cas": lambda it: swap(it["from"], it["to"])},
    "kv": {"put": lambda it: state.update({str(it["key"]): it["value"]}),
           "get": lambda it: state.get(str(it["key"])),
           "delete": lambda it: state.pop(str(it["key"]), None)},
    "queue": {"enqueue": append, "dequeue": lambda _: (state.get("value") or [None]).pop(0)},
    "counter": {"add": lambda it: increase("value", it["value"]), "read": read},
    "unique-ids": {"generate": lambda _: increase("value", 1)},
    "lock": {"acquire": lambda _: swap(None, True), "release": lambda _: swap(True, None)},
    "bank": {"transfer": transfer, "read": lambda _: state},
    "list-append": {"txn": transact}}[WORKLOAD]

if state:
    save()  # An earlier process may have been killed before its sync, or that may have failed.
os.fsync(log)
for request in map(json.loads, sys.stdin):
    before = json.dumps(state)
    answer = json.dumps({"value": FUNCTIONS[request["f"]](request)})
    if json.dumps(state) != before and request["f"] != BUG:
        save()
    print(answer, flush=True)
