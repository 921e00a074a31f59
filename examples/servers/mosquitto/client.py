#!/usr/bin/python3
"""Each number is a retained message."""
import subprocess
from typing import Iterable

from workload import main

TIMED_OUT = 27


def add(number: int) -> None:
    command = f"mosquitto_pub -h broker -q 1 --retain -t set/{number} -m {number}"
    subprocess.run(command.split(), check=True, timeout=1)


def read() -> Iterable[int]:
    command = "mosquitto_sub -h broker -t set/# -W 2"
    result = subprocess.run(command.split(), stdout=subprocess.PIPE)
    if result.returncode != TIMED_OUT:
        result.check_returncode()
    return map(int, result.stdout.split())


main(add, read)
