"""A write with sync=True must survive, also during a compaction."""
import sys

import plyvel  # type: ignore

VALUE = b"x" * 5000
step = sys.argv[1]
store = plyvel.DB("db", create_if_missing=step == "setup")
if step == "check":
    for key in ["0", *sys.stdin.read().split()]:
        assert store.get(key.encode()) == VALUE, "a key is lost"
else:
    for key in "0" if step == "setup" else "123":
        store.put(key.encode(), VALUE, sync=True)
        print(key, flush=True)
        if key == "2":
            store.compact_range()
