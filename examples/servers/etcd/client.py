#!/usr/bin/python3
"""Each number is a key below set/."""
import subprocess

from workload import main


def etcdctl(*words: str) -> list[bytes]:
    return subprocess.check_output(["etcdctl", "--command-timeout=1s", *words]).split()


main(lambda number: etcdctl("put", f"set/{number}", str(number)),
     lambda: map(int, etcdctl("get", "--prefix", "set/", "--print-value-only")))
