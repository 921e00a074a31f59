"""`buy NAME` places orders, `prices` changes and reads a price, `audit` checks the invariants."""
import collections
import itertools
import json
import sys
import time

import requests  # type: ignore[import]

ORDERS = "http://orders:8000"
INITIAL_PRICE = 10
TOTAL_BALANCE = 1000
processes = itertools.count()


def buy(customer: str) -> None:
    for number, sku in enumerate(["lamp", "book"]):
        time.sleep(1)
        try:
            requests.post(f"{ORDERS}/orders", timeout=5,
                          json={"id": f"{customer}-{number}", "customer": customer, "sku": sku})
        except requests.RequestException:
            pass


def price(function: str, value: int | None = None) -> None:
    event = {"process": next(processes), "f": function, "value": value}
    print(json.dumps({"type": "invoke", **event}), flush=True)
    try:
        reply = requests.request("PUT" if value else "GET", f"{ORDERS}/price/book", timeout=5,
                                 json={"price": value} if value else None)
        reply.raise_for_status()
        event["value"] = value or reply.json()["price"]
        if event["value"] == INITIAL_PRICE:
            event["value"] = None  # The register of the check starts empty.
        print(json.dumps({"type": "ok", **event}), flush=True)
    except requests.RequestException:
        print(json.dumps({"type": "info", **event}), flush=True)


def prices() -> None:
    for value in [11, 12]:
        time.sleep(1)
        price("read")
        time.sleep(0.5)
        price("write", value)
    time.sleep(1)
    price("read")


def audit() -> None:
    time.sleep(20)
    orders = requests.get(f"{ORDERS}/orders", timeout=5).json()
    ledger = requests.get("http://payments:8000/ledger", timeout=5).json()
    charges = collections.Counter(ledger["charges"])
    for order, count in charges.items():
        assert count == 1, f"{order} was charged {count} times"
    balances = ledger["balances"]
    assert sum(balances.values()) == TOTAL_BALANCE, f"money was lost: {balances}"
    lamps = [order for order, row in orders.items() if row["sku"] == "lamp"]
    assert len(lamps) <= 1, f"one lamp was sold to {lamps}"
    for order, row in orders.items():
        assert row["status"] == "reserved" or order in charges, f"{order} was never charged"
        assert row["status"] in ("reserved", "shipped"), f"{order} was paid but never shipped"


if sys.argv[1] == "buy":
    buy(sys.argv[2])
elif sys.argv[1] == "prices":
    prices()
else:
    audit()
