#!/usr/bin/python3
import subprocess

from workload import main  # type: ignore[import]


def sql(host: str, text: str) -> list[bytes]:
    return subprocess.check_output(["psql", "-XAtq", "-h", host, "-c", text], timeout=2).split()


def read() -> list[int]:
    # When this commit returns, the replica has applied all earlier ones.
    sql("primary", "update numbers set n = n")
    return [int(row) for row in sql("replica", "select n from numbers")]


main(lambda number: sql("primary", f"insert into numbers values ({number})"), read)
