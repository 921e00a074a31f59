"""The workload `register` on Redis. An exception ends it, and Partita starts it again."""
import json
import sys

import redis  # type: ignore

CAS = "return redis.call('GET', 'x') == ARGV[1] and redis.call('SET', 'x', ARGV[2]) and 1 or 0"
db = redis.Redis("redis", decode_responses=True)
for it in map(json.loads, sys.stdin):
    value = (db.get("x") if it["f"] == "read" else db.set("x", it["value"]) if it["f"] == "write"
             else db.eval(CAS, 0, it["from"], it["to"]))
    print(json.dumps({"value": value}), flush=True)
