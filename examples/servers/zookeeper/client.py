#!/usr/bin/python3
"""Each number is a child of the znode /set."""
import sys
from typing import Iterable

from kazoo.client import KazooClient  # type: ignore[import]
from workload import main, retry

zookeeper = KazooClient("zk1,zk2,zk3", timeout=4)


def add(number: int) -> None:
    zookeeper.create_async(f"/set/{number}").get(timeout=1)


def read() -> Iterable[int]:
    zookeeper.set("/set", b"")  # Reads can be stale, but not older than the client's own write.
    return map(int, zookeeper.get_children("/set"))


retry(zookeeper.start)
if sys.argv[1] == "create":
    retry(lambda: zookeeper.ensure_path("/set"))
else:
    main(add, read)
