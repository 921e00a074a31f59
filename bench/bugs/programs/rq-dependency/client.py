"""`enqueue` adds pairs of dependent jobs, `work` runs them, and `check` looks for stuck ones."""
import contextlib
import random
import sys
import time

from redis import Redis, RedisError  # type: ignore[import]
from rq import Queue, Worker  # type: ignore[import]

connection = Redis("redis", socket_connect_timeout=2, socket_timeout=10)
queue = Queue(connection=connection)
if sys.argv[1] == "work":
    while True:
        with contextlib.suppress(RedisError):
            Worker([queue], connection=connection, default_worker_ttl=20).work()
        time.sleep(1)
elif sys.argv[1] == "enqueue":
    durations = random.Random(1)
    for _ in range(12):
        time.sleep(1)
        with contextlib.suppress(RedisError):
            parent = queue.enqueue("time.sleep", durations.uniform(0.1, 0.5), result_ttl=-1)
            queue.enqueue("time.sleep", 0.1, depends_on=parent)
else:
    time.sleep(20)
    for job in map(queue.fetch_job, queue.deferred_job_registry.get_job_ids()):
        if job and job.dependency.is_finished and job.is_deferred:
            sys.exit("a job is still deferred although its dependency has finished")
