"""Carries out the workload `set` on SQLite: reads a request, and prints its answer."""
import json
import sqlite3
import sys

db = sqlite3.connect("data.db", isolation_level=None)
db.executescript(f"PRAGMA synchronous={sys.argv[1]}; CREATE TABLE IF NOT EXISTS t (n, padding)")
for request in map(json.loads, sys.stdin):
    if request["f"] == "add":
        db.execute("INSERT INTO t VALUES (?, ?)", (request["value"], "x" * request["size"]))
    numbers = [n for n, in db.execute("SELECT n FROM t")] if request["f"] == "read" else None
    print(json.dumps({"value": numbers}), flush=True)
