#!/usr/bin/python3
"""Each number is a tuple. Tarantool's own connector, net.box, sends the requests."""
import subprocess

from workload import main

CONNECT = 'numbers = require("net.box").connect("db:3301").space.numbers'


def lua(code: str) -> list[bytes]:
    command = ["tarantool", "-e", f"{CONNECT}; {code}; os.exit(0)"]
    return subprocess.check_output(command, timeout=1).split()


main(lambda number: lua(f"numbers:insert({{{number}}})"),
     lambda: map(int, lua("for _, it in ipairs(numbers:select()) do print(it[1]) end")))
