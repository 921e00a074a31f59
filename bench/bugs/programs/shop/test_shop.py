"""End-to-end tests of the shop, as its team would write them. They know nothing about faults."""
import time
import uuid

import requests  # type: ignore[import]

ORDERS = "http://orders:8000"
PAYMENTS = "http://payments:8000"


def get(url):
    reply = requests.get(url, timeout=10)
    reply.raise_for_status()
    return reply.json()


def place_order(sku):
    order = uuid.uuid4().hex
    body = {"id": order, "customer": "alice", "sku": sku}
    return order, requests.post(f"{ORDERS}/orders", json=body, timeout=10).status_code


def test_an_order_is_charged_and_shipped():
    order, status = place_order("book")
    assert status == 201
    assert order in get(f"{PAYMENTS}/ledger")["charges"]
    deadline = time.monotonic() + 10
    while get(f"{ORDERS}/orders")[order]["status"] != "shipped":
        assert time.monotonic() < deadline, "the order was not shipped"
        time.sleep(0.5)


def test_the_last_lamp_is_sold_only_once():
    place_order("lamp")
    assert place_order("lamp")[1] == 409


def test_a_new_price_is_shown():
    price = get(f"{ORDERS}/price/book")["price"] + 1
    requests.put(f"{ORDERS}/price/book", json={"price": price}, timeout=10).raise_for_status()
    assert get(f"{ORDERS}/price/book")["price"] == price


def test_the_ledger_adds_up():
    assert sum(get(f"{PAYMENTS}/ledger")["balances"].values()) == 1000
