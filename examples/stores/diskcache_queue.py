"""Each element of a queue must be whole. Elements of this size have files of their own."""
import sys

import diskcache  # type: ignore

VALUE = b"x" * 40000
step = sys.argv[1]
queue = diskcache.Deque(directory="db")
if step == "check":
    assert all(it == VALUE for it in queue), "an element is damaged"
else:
    queue.append(VALUE)
