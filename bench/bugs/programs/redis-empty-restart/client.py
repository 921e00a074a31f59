"""`add` adds numbers to a set and waits for both replicas; `read` reads the set at the primary."""
import sys
import time

import redis  # type: ignore[import]

from history import attempt

REPLICAS = 2
sentinel = redis.Sentinel([(f"sentinel-{number}", 26379) for number in (1, 2, 3)], socket_timeout=1)


def execute(*commands: str) -> list:
    """Runs the commands on one connection to the primary, and returns their results."""
    try:
        host, port = sentinel.discover_master("main")
        with redis.Redis(host, port, socket_timeout=1, single_connection_client=True) as primary:
            return [primary.execute_command(*command.split()) for command in commands]
    except redis.RedisError as error:
        raise OSError(error) from error


def add(number: int) -> None:
    if execute(f"SADD numbers {number}", f"WAIT {REPLICAS} 500")[1] < REPLICAS:
        raise OSError("a replica did not acknowledge the write")


def read() -> list[int]:
    return sorted(int(member) for member in execute("SMEMBERS numbers")[0])


if sys.argv[1] == "add":
    for number in range(1, 11):
        time.sleep(1)
        attempt(number, "add", number, lambda: add(number))
else:
    for process in range(100, 106):
        time.sleep(5)
        if attempt(process, "read", None, read):
            break
