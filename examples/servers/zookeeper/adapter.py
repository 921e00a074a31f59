#!/usr/bin/python3
"""Each number is a child of the znode /set. The driver chooses the server."""
import sys
from typing import Iterable

from kazoo.client import KazooClient  # type: ignore[import]
from set_adapter import retry, serve

zookeeper = KazooClient("zk1,zk2,zk3", timeout=4)


def add(_: str, number: int) -> None:
    zookeeper.create_async(f"/set/{number}").get(timeout=1)


def read(_: str) -> Iterable[int]:
    zookeeper.set("/set", b"")  # Reads can be stale, but not older than the client's own write.
    return map(int, zookeeper.get_children("/set"))


retry(zookeeper.start)
if "create" in sys.argv:
    retry(lambda: zookeeper.ensure_path("/set"))
else:
    serve(add, read)
