#!/usr/bin/python3
"""Each number is the key of a document. The driver chooses the server."""
import sys

from pymongo import MongoClient  # type: ignore[import]
from set_adapter import retry, serve

HOSTS = ["db-1", "db-2", "db-3"]
database = MongoClient(HOSTS, replicaSet="rs", w="majority", journal=True,
                       readConcernLevel="linearizable", serverSelectionTimeoutMS=1000,
                       socketTimeoutMS=1000).test


def initiate() -> None:
    """Short timeouts let an election fit into a trial."""
    first = MongoClient(HOSTS[0], directConnection=True, serverSelectionTimeoutMS=1000)
    first.admin.command("replSetInitiate", {
        "_id": "rs", "members": [{"_id": index, "host": it} for index, it in enumerate(HOSTS)],
        "settings": {"electionTimeoutMillis": 2000, "heartbeatIntervalMillis": 500}})


def wait_for_primary() -> None:
    database.ready.insert_one({})


if "initiate" in sys.argv:
    retry(initiate)
    retry(wait_for_primary)
else:
    serve(lambda _, number: database.numbers.insert_one({"_id": number}),
          lambda _: map(int, database.numbers.distinct("_id")))
