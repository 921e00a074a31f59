"""What the services share: the planted bug and SQLite connections."""
import contextlib
import os
import sqlite3
from typing import Iterator

BUG = os.environ.get("BUG")


@contextlib.contextmanager
def database(name: str) -> Iterator[sqlite3.Connection]:
    """One connection per request. The block is one transaction."""
    connection = sqlite3.connect(name, timeout=5)
    connection.execute("PRAGMA synchronous = EXTRA")
    try:
        with connection:
            yield connection
    finally:
        connection.close()
