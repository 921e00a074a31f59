"""Takes orders, charges them, and queues them for shipping. Prices are cached in Redis."""
import itertools
import sqlite3
import threading
import time
from typing import Any

import redis  # type: ignore[import]
import requests  # type: ignore[import]
from flask import Flask, request  # type: ignore[import]

from common import BUG, database

app = Flask("orders")
store = redis.Redis("redis", socket_timeout=1, socket_connect_timeout=1)
breaker = threading.Event()  # While it is set, payments gets no requests.
with database("orders.db") as db:
    db.executescript("""
        BEGIN;
        CREATE TABLE IF NOT EXISTS products(sku PRIMARY KEY, stock, price, version);
        CREATE TABLE IF NOT EXISTS orders(id PRIMARY KEY, sku, status);
        INSERT OR IGNORE INTO products VALUES ('book', 100, 10, 0), ('lamp', 1, 10, 0);
        COMMIT;""")


def reserve(order: str, sku: str) -> bool:
    with database("orders.db") as db:
        if BUG != "sql-race":
            db.execute("BEGIN IMMEDIATE")
        if db.execute("SELECT stock FROM products WHERE sku = ?", (sku,)).fetchall()[0][0] < 1:
            return False
        db.execute("UPDATE products SET stock = stock - 1 WHERE sku = ?", (sku,))
        db.execute("INSERT INTO orders VALUES (?, ?, 'reserved')", (order, sku))
        return True


def charge(order: str, customer: str) -> bool:
    headers = {} if BUG == "no-key" else {"Idempotency-Key": order}
    body = {"order": order, "customer": customer, "amount": 10}
    if breaker.is_set():
        return False
    for _ in itertools.count() if BUG == "retry-storm" else range(3):
        try:
            requests.post("http://payments:8000/charges", headers=headers, json=body,
                          timeout=None if BUG == "endless-wait" else 1).raise_for_status()
            return True
        except requests.RequestException as error:
            app.logger.warning("charging %s failed: %s", order, type(error).__name__)
    if BUG == "stuck-breaker":
        breaker.set()
    return False


def advance(order: str, old: str, new: str) -> None:
    with database("orders.db") as db:
        db.execute("UPDATE orders SET status = ? WHERE id = ? AND status = ?", (new, order, old))


@app.post("/orders")
def place() -> tuple[dict[str, Any], int]:
    body: Any = request.json
    if not reserve(body["id"], body["sku"]):
        return {"error": "sold out"}, 409
    if not charge(body["id"], body["customer"]):
        return {"error": "payment failed"}, 502
    advance(body["id"], "reserved", "paid")
    outbox.set()
    return {"id": body["id"]}, 201


@app.post("/orders/<order>/shipped")
def shipped(order: str) -> dict[str, Any]:
    with database("orders.db") as db:
        db.execute("UPDATE orders SET status = 'shipped' WHERE id = ?", (order,))
    return {}


@app.get("/orders")
def list_orders() -> dict[str, Any]:
    with database("orders.db") as db:
        rows = db.execute("SELECT * FROM orders")
        return {order: {"sku": sku, "status": status} for order, sku, status in rows}


@app.get("/price/<sku>")
def read_price(sku: str) -> dict[str, Any]:
    with database("orders.db") as db:
        rows = db.execute("SELECT price, version FROM products WHERE sku = ?", (sku,)).fetchall()
    price, version = rows[0]
    key = f"price:{sku}" if BUG == "stale-cache" else f"price:{sku}:{version}"
    try:
        cached = store.get(key)
        if cached is not None:
            return {"price": int(cached)}
        store.set(key, price, ex=3600)
    except redis.RedisError:
        pass
    return {"price": price}


@app.put("/price/<sku>")
def write_price(sku: str) -> dict[str, Any]:
    body: Any = request.json
    with database("orders.db") as db:
        db.execute("UPDATE products SET price = ?, version = version + 1 WHERE sku = ?",
                   (body["price"], sku))
    if BUG == "stale-cache":
        try:
            store.delete(f"price:{sku}")
        except redis.RedisError:
            app.logger.warning("could not invalidate the price of %s", sku)
    return {}


def relay() -> None:
    """Queues each paid order at least once."""
    while True:
        outbox.wait()
        outbox.clear()
        try:
            with database("orders.db") as db:
                paid = db.execute("SELECT id FROM orders WHERE status = 'paid'").fetchall()
            for (order,) in paid:
                store.lpush("jobs", order)
                advance(order, "paid", "queued")
        except (redis.RedisError, sqlite3.OperationalError):
            time.sleep(1)
            outbox.set()


outbox = threading.Event()
outbox.set()
threading.Thread(target=relay, daemon=True).start()
