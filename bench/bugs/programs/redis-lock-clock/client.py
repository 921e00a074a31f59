"""Works for 1 s at a time under a lock of 5 s. Exits with 1 if it loses the lock before then."""
import sys
import time

import redis  # type: ignore[import]

LOCK_SECONDS = 5

server = redis.Redis("redis", socket_timeout=1)
end = time.monotonic() + 10
while time.monotonic() < end:
    time.sleep(0.3)
    lock = server.lock("lock", timeout=LOCK_SECONDS)
    start = time.monotonic()
    try:
        if lock.acquire(blocking=False):
            time.sleep(1)
            lock.release()
    except redis.exceptions.LockNotOwnedError:
        age = time.monotonic() - start
        if age < LOCK_SECONDS:
            sys.exit(f"the lock expired after {age:.1f} s")
    except redis.RedisError:
        pass
