"""Adds and deletes roles, and defragments at times. Exits with 1 if that restores a role."""
import contextlib
import sys
import time

from etcd_api import call

ROLES_MAX = 3
TURNS_PER_DEFRAGMENTATION = 4


def roles() -> set[str]:
    return set(call("etcd", "auth/role/list").get("roles", []))


deleted: set[str] = set()
for turn in range(1, 19):
    time.sleep(1)
    with contextlib.suppress(OSError):
        call("etcd", "auth/role/add", name=f"role-{turn:02}")
        for role in sorted(roles())[:-ROLES_MAX]:
            call("etcd", "auth/role/delete", role=role)
            deleted.add(role)
        if turn % TURNS_PER_DEFRAGMENTATION == 0:
            # This version can also lose its last deletion in a crash, which is another bug.
            absent = deleted - roles()
            call("etcd", "maintenance/defragment")
            restored = absent & roles()
            if restored:
                sys.exit(f"the deleted {min(restored)} has returned in a defragmentation")
