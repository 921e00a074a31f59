#!/usr/bin/python3
"""Each number is a row."""
from typing import Any

import pymysql  # type: ignore[import]
from set_adapter import Kept, serve

connections = Kept(lambda server: pymysql.connect(
    host=server, user="test", autocommit=True, connect_timeout=1.5, read_timeout=1.5))


def query(server: str, text: str) -> list[int]:
    def execute(connection: Any) -> list[int]:
        cursor = connection.cursor()
        cursor.execute(text)
        return [row[0] for row in cursor] if cursor.description else []
    return connections.call(server, execute)


serve(lambda server, number: query(server, f"insert into test.numbers values ({number})"),
      lambda server: query(server, "select n from test.numbers"))
