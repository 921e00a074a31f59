#!/usr/bin/python3
"""Each number is an entry below o=set."""
from typing import Any

import ldap  # type: ignore[import]
from set_adapter import Kept, serve


def connect(server: str) -> Any:
    connection = ldap.initialize(f"ldap://{server}:3890")
    connection.timeout = connection.network_timeout = 1.5
    connection.simple_bind_s("cn=admin,o=set", "example")
    return connection


connections = Kept(connect)


def add(server: str, number: int) -> None:
    attributes = [("objectClass", b"device")]
    connections.call(server, lambda it: it.add_s(f"cn={number},o=set", attributes))


def read(server: str) -> list[int]:
    entries = connections.call(server, lambda it: it.search_s("o=set", ldap.SCOPE_ONELEVEL))
    return [int(attributes["cn"][0]) for _, attributes in entries]


serve(add, read)
