"""A Flask service that keeps a set of numbers in SQLite."""
import sqlite3
from contextlib import closing

from flask import Flask  # type: ignore[import]

app = Flask(__name__)


def query(text: str, *values: int) -> list[int]:
    with closing(sqlite3.connect("numbers.db", isolation_level=None)) as database:
        # With the default, FULL, a power loss can undo the last commit.
        database.execute("pragma synchronous = extra")
        return [row[0] for row in database.execute(text, values)]


app.put("/<int:number>", endpoint="add")(
    lambda number: query("insert into numbers values (?)", number))
app.get("/", endpoint="read")(lambda: query("select n from numbers"))
