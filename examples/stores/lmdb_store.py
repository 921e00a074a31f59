"""A commit must survive."""
import sys

import lmdb  # type: ignore

VALUE = b"x" * 5000
step = sys.argv[1]
store = lmdb.open("db")
if step == "check":
    with store.begin() as transaction:
        for key in ["0", *sys.stdin.read().split()]:
            assert transaction.get(key.encode()) == VALUE, "a key is lost"
else:
    for key in "0" if step == "setup" else "1234":
        with store.begin(write=True) as transaction:
            transaction.put(key.encode(), VALUE)
        print(key, flush=True)
