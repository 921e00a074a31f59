#!/usr/bin/python3
"""Usage: client.py add|read HOST..."""
import itertools
import sys

import pymysql  # type: ignore[import]
from workload import main  # type: ignore[import]

hosts = itertools.cycle(sys.argv[2:])


def sql(text: str) -> list[int]:
    link = pymysql.connect(host=next(hosts), autocommit=True, connect_timeout=1, read_timeout=2)
    with link, link.cursor() as cursor:
        cursor.execute(text)
        return [row[0] for row in cursor.fetchall()]


main(lambda number: sql(f"insert into test.numbers values ({number})"),
     lambda: sql("select n from test.numbers"))
