#!/usr/bin/python3
"""Each number is a key, so the numbers are spread over the masters."""
from typing import Any, Iterable

from redis.cluster import ClusterNode, RedisCluster  # type: ignore[import]
from set_adapter import serve


def connect() -> Any:
    servers = [ClusterNode(f"redis{index}", 6379) for index in (1, 2, 3)]
    return RedisCluster(startup_nodes=servers, socket_timeout=1, cluster_error_retry_attempts=1)


def add(_: str, number: int) -> None:
    with connect() as cluster:
        master = cluster.get_node_from_key(str(number)).redis_connection
        replicas = master.pipeline(transaction=False).set(number, 1).wait(1, 500).execute()[-1]
        if replicas == 0:
            raise TimeoutError("no replica has the write")


def read(_: str) -> Iterable[int]:
    with connect() as cluster:
        return map(int, cluster.keys(target_nodes=RedisCluster.PRIMARIES))


serve(add, read)
