"""`add` adds ten numbers to a set, and `read` reads it. Prints a history."""
import json
import subprocess
import sys
import time


def attempt(process: int, function: str, value: object, *command: str) -> None:
    def record(kind: str, value: object) -> None:
        event = {"process": process, "type": kind, "f": function, "value": value}
        print(json.dumps(event), flush=True)
    record("invoke", value)
    try:
        reply = subprocess.check_output(["redis-cli", "-e", "-h", "redis", *command], timeout=1)
    except subprocess.SubprocessError:
        return record("info", value)
    record("ok", [int(it) for it in reply.split()] if function == "read" else value)


if sys.argv[1] == "add":
    for number in range(1, 11):
        attempt(number, "add", number, "SADD", "numbers", str(number))
        time.sleep(1)
else:
    attempt(0, "read", None, "SMEMBERS", "numbers")
