#!/usr/bin/python3
"""Each number is a key, so the numbers are spread over the masters."""
import contextlib
from typing import Any, Iterable, Iterator

from redis.cluster import ClusterNode, RedisCluster  # type: ignore[import]
from set_adapter import serve

idle: list[Any] = []


@contextlib.contextmanager
def connect() -> Iterator[Any]:
    """Keeps the connections and the map of the slots, until a call fails."""
    servers = [ClusterNode(f"redis{index}", 6379) for index in (1, 2, 3)]
    cluster = idle.pop() if idle else RedisCluster(
        startup_nodes=servers, socket_timeout=1, cluster_error_retry_attempts=1)
    yield cluster
    idle.append(cluster)


def pipeline(master: ClusterNode) -> Any:
    return master.redis_connection.pipeline(transaction=False)


def replicated(commands: Any) -> Any:
    """Returns the answers when a replica has the writes of the commands, and all earlier ones."""
    *answers, replicas = commands.wait(1, 500).execute()
    if replicas == 0:
        raise TimeoutError("no replica has the write")
    return answers


def add(_: str, number: int) -> None:
    with connect() as cluster:
        replicated(pipeline(cluster.get_node_from_key(str(number))).set(number, 1))


def read(_: str) -> Iterable[int]:
    """A failover can undo what only the master has. `WAIT` needs a write, so there is a dummy."""
    with connect() as cluster:
        return [int(key) for master in cluster.get_primaries()
                for key in replicated(pipeline(master).keys().function_flush())[0]]


serve(add, lambda it: set(read(it)))
