"""`work` adds two items and takes one each second. `drain` exits with 1 if it cannot read all."""
import pickle
import sys
import time

from persistqueue import Queue  # type: ignore[import]

if sys.argv[1] == "work":
    queue = Queue("queue")
    for turn in range(15):
        time.sleep(1)
        for name in ("image", "log"):
            queue.put({"upload": f"{name}-{turn}"})
        queue.get()
        queue.task_done()
else:
    try:
        queue = Queue("queue")
        while not queue.empty():
            queue.get()
            queue.task_done()
    except (EOFError, pickle.UnpicklingError) as error:
        sys.exit(f"the queue is unreadable: {error!r}")
