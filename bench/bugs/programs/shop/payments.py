"""Moves money from a customer to the shop."""
from typing import Any

from flask import Flask, request  # type: ignore[import]

from common import BUG, database

app = Flask("payments")
with database("payments.db") as db:
    db.executescript("""
        BEGIN;
        CREATE TABLE IF NOT EXISTS accounts(name PRIMARY KEY, balance);
        CREATE TABLE IF NOT EXISTS charges(key UNIQUE, order_id, amount);
        INSERT OR IGNORE INTO accounts VALUES ('alice', 500), ('bob', 500), ('shop', 0);
        COMMIT;""")


@app.post("/charges")
def charge() -> dict[str, Any]:
    body: Any = request.json
    key = request.headers.get("Idempotency-Key")
    with database("payments.db") as db:
        is_new = db.execute("INSERT OR IGNORE INTO charges VALUES (?, ?, ?)",
                            (key, body["order"], body["amount"])).rowcount
        if is_new:
            move = "UPDATE accounts SET balance = balance + ? WHERE name = ?"
            db.execute(move, (-body["amount"], body["customer"]))
            if BUG == "two-writes":
                db.commit()
            db.execute(move, (body["amount"], "shop"))
    return {"charged": body["order"]}


@app.get("/ledger")
def ledger() -> dict[str, Any]:
    with database("payments.db") as db:
        return {"balances": dict(db.execute("SELECT * FROM accounts")),
                "charges": [row[0] for row in db.execute("SELECT order_id FROM charges")]}
