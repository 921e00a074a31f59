#!/usr/bin/python3
"""The client of the web servers. SERVICE is their address; PUT adds a number, GET lists all."""
import json
import os
from typing import Iterable
from urllib.request import Request, urlopen

from workload import main

SERVICE = os.environ["SERVICE"]


def add(number: int) -> None:
    urlopen(Request(f"{SERVICE}/{number}", b"", method="PUT"), timeout=1).close()


def read() -> Iterable[int]:
    with urlopen(SERVICE, timeout=5) as response:
        return map(int, json.load(response))


main(add, read)
