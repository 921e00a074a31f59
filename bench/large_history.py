"""What `partita check` costs for long, correct histories of ten concurrent clients."""

import argparse
import collections
import json
import random
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from crash_states import measured
from searching import executable

CLIENTS = 10
MODELS = "register", "queue", "rw-register", "list-append"
SIZES = 100_000, 1_000_000
PARSE = "import json\nfor line in open('history.jsonl'): json.loads(line)"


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

    def client(self, process: int) -> Iterator[dict[str, Any] | None]:
        """Yields its events, and None where its operation has taken effect."""
        for number in self.numbers:
            function, value = self.request(number)
            yield {"process": process, "type": "invoke", "f": function, "value": value}
            value = self.execute(function, 0, value)
            yield None
            yield {"process": process, "type": "ok", "f": function, "value": value}

    def lines(self) -> Iterator[str]:
        random.seed(1)
        clients = [self.client(process) for process in range(CLIENTS)]
        while clients:
            client = random.choice(clients)
            try:
                if event := next(client):
                    yield json.dumps(event) + "\n"
            except StopIteration:
                clients.remove(client)


def row_of(program: Path, model: str, operations: int) -> dict[str, object]:
    with tempfile.TemporaryDirectory() as folder:
        with open(Path(folder, "history.jsonl"), "w", encoding="utf-8") as file:
            file.writelines(System(model, operations).lines())
        _, seconds, megabytes = measured(
            [str(program), "check", "--model", model, "history.jsonl"], folder)
        floor = measured([sys.executable, "-c", PARSE], folder)[1]
    return {"model": model, "operations": operations, "seconds": round(seconds, 2),
            "floor_seconds": round(floor, 2), "megabytes": megabytes}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=executable)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    rows = [row_of(options.program, model, size) for model in MODELS for size in SIZES]
    print(json.dumps(rows) if options.json else "\n".join(
        "{model:12}{operations:10,} operations: {seconds} s, {megabytes} MB; "
        "to parse them: {floor_seconds} s".format(**it) for it in rows))


if __name__ == "__main__":
    main()
