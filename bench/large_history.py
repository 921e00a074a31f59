#!/usr/bin/env python3
"""Prints a correct history of ten concurrent clients as JSON lines, to measure `partita check`."""

import argparse
import collections
import json
import random
from collections.abc import Iterator
from typing import Any

CLIENTS = 10


class System:
    def __init__(self, model: str, operations: int) -> None:
        self.model = model
        self.numbers = iter(range(operations))
        self.lists: dict[int, collections.deque[int]] = collections.defaultdict(collections.deque)

    def request(self, number: int) -> tuple[str, Any]:
        if self.model == "register":
            return random.choice([("write", number), ("read", None)])
        if self.model == "queue":
            return random.choice([("enqueue", number), ("dequeue", None)])
        write = "append" if self.model == "list-append" else "w"
        keys = [number // 25 + random.randrange(5) for _ in range(random.randint(1, 4))]
        return "txn", [random.choice([["r", key, None], [write, key, 4 * number + index]])
                       for index, key in enumerate(keys)]

    def execute(self, function: str, key: int, value: Any) -> Any:
        values = self.lists[key]
        if function == "txn":
            return [[*micro[:2], self.execute(*micro)] for micro in value]
        if value is not None:
            values.append(value)
            return value
        if self.model == "list-append":
            return list(values)
        if not values:
            return None
        return values.popleft() if function == "dequeue" else values[-1]

    def client(self, process: int) -> Iterator[bool]:
        """Yields wherever another client may take a step."""
        for number in self.numbers:
            function, value = self.request(number)
            print(json.dumps({"process": process, "type": "invoke", "f": function, "value": value}))
            yield True
            value = self.execute(function, 0, value)
            yield True
            print(json.dumps({"process": process, "type": "ok", "f": function, "value": value}))
            yield True


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("model", choices=["register", "queue", "rw-register", "list-append"])
    parser.add_argument("operations", type=int)
    system = System(**vars(parser.parse_args()))
    random.seed(1)
    clients = [system.client(process) for process in range(CLIENTS)]
    while clients:
        client = random.choice(clients)
        if not next(client, False):
            clients.remove(client)


if __name__ == "__main__":
    main()
