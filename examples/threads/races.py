"""Three usual mistakes with threads.

`races.py NAME` makes the mistake, and `races.py NAME fixed` does not. Both exit with 0 if the
result is right.
"""
import sys
import threading
from collections.abc import Callable


def run_together(*tasks: Callable[[], None]) -> None:
    threads = [threading.Thread(target=task) for task in tasks]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


def lock_gap(is_fixed: bool) -> bool:
    """The check and the update each hold the lock, but another thread can come between them."""
    guard = threading.Lock()
    stock = ["lamp"]
    sold = []

    def sell() -> None:
        with guard:
            if not stock:
                return
            if is_fixed:
                stock.clear()
        with guard:
            stock.clear()
            sold.append("lamp")

    run_together(sell, sell)
    return len(sold) == 1


def lock_inversion(is_fixed: bool) -> bool:
    """Two transfers take the same locks in opposite orders."""
    locks = [threading.Lock(), threading.Lock()]

    def deposit(target: int) -> None:
        with locks[target]:
            pass

    def transfer(source: int) -> None:
        with locks[source]:
            deposit(1 - source)

    run_together(lambda: transfer(0), lambda: transfer(0 if is_fixed else 1))
    return True


def lost_wake_up(is_fixed: bool) -> bool:
    """The signal can come between the check and the wait."""
    changed = threading.Condition()
    items: list[int] = []

    def consume() -> None:
        with changed:
            is_empty = not items
        with changed:
            if is_fixed:
                changed.wait_for(lambda: items)
            elif is_empty:
                changed.wait()

    def produce() -> None:
        with changed:
            items.append(1)
            changed.notify()

    run_together(consume, produce)
    return True


TESTS = {"gap": lock_gap, "inversion": lock_inversion, "wake-up": lost_wake_up}
if len(sys.argv) < 2 or sys.argv[1] not in TESTS:
    sys.exit("usage: races.py gap|inversion|wake-up [fixed]")
if not TESTS[sys.argv[1]](len(sys.argv) > 2):
    sys.exit("wrong result")
