"""A new data set must not destroy an old one."""
import sys

import h5py  # type: ignore

step = sys.argv[1]
with h5py.File("db.h5", "r" if step == "check" else "a") as file:
    if step == "check":
        assert list(file["setup"]) == [1, 2, 3], "the old data set has changed"
    else:
        file[step] = [1, 2, 3]
