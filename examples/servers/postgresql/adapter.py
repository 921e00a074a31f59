#!/usr/bin/python3
"""Each number is a row. Writes go to the primary, and reads to the replica."""
from typing import Any

import psycopg2  # type: ignore[import]
from set_adapter import Kept, serve

connections = Kept(lambda server: psycopg2.connect(host=server))


def query(server: str, text: str) -> list[int]:
    def execute(connection: Any) -> list[int]:
        connection.autocommit = True
        cursor = connection.cursor()
        cursor.execute(text)
        return [row[0] for row in cursor] if cursor.description else []
    return connections.call(server, execute)


def read(_: str) -> list[int]:
    # When the update returns, the replica has applied all earlier commits.
    query("primary", "update numbers set n = n")
    return query("replica", "select n from numbers")


serve(lambda _, number: query("primary", f"insert into numbers values ({number})"), read)
