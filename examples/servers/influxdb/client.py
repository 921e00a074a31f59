#!/usr/bin/python3
"""Each number is a point of the measurement `numbers`."""
import json
from typing import Iterable
from urllib.request import urlopen

from workload import main


def add(number: int) -> None:
    urlopen("http://db:8086/write?db=test", b"numbers n=%di" % number, timeout=1).close()


def read() -> Iterable[int]:
    with urlopen("http://db:8086/query?db=test&q=select+n+from+numbers", timeout=5) as response:
        series = json.load(response)["results"][0].get("series", [])
    return [number for it in series for _, number in it["values"]]


main(add, read)
