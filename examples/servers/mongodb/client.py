#!/usr/bin/python3
"""Each number is the key of a document."""
import sys

from pymongo import MongoClient  # type: ignore[import]
from workload import main, retry

database = MongoClient("db", journal=True, serverSelectionTimeoutMS=1000, socketTimeoutMS=1000).test


def ping() -> None:
    database.command("ping")


if sys.argv[1] == "ping":
    retry(ping)
else:
    main(lambda number: database.numbers.insert_one({"_id": number}),
         lambda: map(int, database.numbers.distinct("_id")))
