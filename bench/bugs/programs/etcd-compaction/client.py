"""Each second, creates five keys, deletes them and compacts. Exits with 1 if a revision falls."""
import sys
import time

from etcd_api import call, text

KEYS = [text(f"job-{number}") for number in range(5)]
newest_revision = 0


def request(path: str, **fields: str) -> None:
    global newest_revision
    revision = int(call("etcd", path, 1, **fields)["header"]["revision"])
    if revision < newest_revision:
        sys.exit(f"the revision decreased from {newest_revision} to {revision}")
    newest_revision = revision


time.sleep(1)
for _ in range(10):
    time.sleep(1)
    try:
        for key in KEYS:
            request("kv/put", key=key)
        for key in KEYS:
            request("kv/deleterange", key=key)
        request("kv/compaction", revision=str(newest_revision))
    except OSError:
        pass
