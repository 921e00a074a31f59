#!/usr/bin/python3
"""Each number is a key, so the numbers are spread over the masters."""
from typing import Any, Iterable

from redis.cluster import ClusterNode, RedisCluster  # type: ignore[import]
from workload import NUMBERS, main


def connect() -> Any:
    servers = [ClusterNode(f"redis{index}", 6379) for index in (1, 2, 3)]
    return RedisCluster(startup_nodes=servers, socket_timeout=1, cluster_error_retry_attempts=1)


def add(number: int) -> None:
    with connect() as cluster:
        master = cluster.get_node_from_key(str(number)).redis_connection
        _, replicas = master.pipeline(transaction=False).set(number, 1).wait(1, 500).execute()
        if replicas == 0:
            raise TimeoutError("no replica has the write")


def read() -> Iterable[int]:
    with connect() as cluster:
        return [number for number in range(1, NUMBERS + 1) if cluster.get(number)]


main(add, read)
