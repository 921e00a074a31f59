"""Clients of a running `kv` that record their history for `partita check`."""

import itertools
import json
import random
import subprocess
import threading
import time


class History:
    """The invocations and responses of all clients, in order."""

    def __init__(self):
        self.events = []  # appending is atomic
        self.processes = itertools.count()

    def note(self, process, kind, function, key, value):
        self.events.append((process, kind, function, key, value))

    def write(self, path):
        names = ("process", "type", "f", "key", "value")
        with open(path, "w", encoding="utf-8") as file:
            for event in self.events:
                file.write(json.dumps(dict(zip(names, event))) + "\n")

    def count(self, kind):
        return sum(event[1] == kind for event in self.events)


class Asker:
    """A client that runs `partita ask` against each node in turn. After an unknown outcome it takes
    a new process number, because the old operation may still take effect."""

    def __init__(self, partita, history):
        self.partita, self.history = partita, history
        self.process, self.ask = next(history.processes), None

    def turn_to(self, node):
        self.leave()
        self.ask = subprocess.Popen([self.partita, "ask", "--stdin", "--json", node.address],
                                    stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                    stderr=subprocess.DEVNULL, text=True, bufsize=1)

    def leave(self):
        if self.ask:
            self.ask.communicate()
        self.ask = None

    def read(self, key):
        return self.do("read", key, None, f"read {key}")

    def write(self, key, value):
        """Writes a value, or deletes the key if the value is None."""
        return self.do("write", key, value, f"write {key} {value}" if value else f"delete {key}")

    def do(self, function, key, value, command):
        """Returns whether the operation is known to have succeeded, and its value."""
        self.history.note(self.process, "invoke", function, key, value)
        kind, answer = self.answer(command)
        if function == "read" and kind == "ok" and answer != "NOT FOUND":
            value = answer
        self.history.note(self.process, kind, function, key, value)
        if kind == "info":
            self.process = next(self.history.processes)
        return kind == "ok", value

    def answer(self, command):
        try:
            self.ask.stdin.write(command + "\n")
            line = self.ask.stdout.readline()
        except BrokenPipeError:
            line = ""
        if line:
            said = json.loads(line)
            return "info" if said["kind"] == "unknown" else said["kind"], said["value"]
        # Exit code 2: there was no node to ask, so nothing happened.
        return "fail" if self.ask.wait() == 2 else "info", None


class Client(threading.Thread):
    """Reads, writes and deletes shared keys. Sometimes writes a unique key once; `kept` holds the
    acknowledged ones."""

    SHARED = [f"shared{number}" for number in range(16)]

    def __init__(self, number, partita, nodes, history):
        super().__init__()
        self.number, self.nodes, self.kept, self.ends = number, nodes, {}, False
        self.asker = Asker(partita, history)
        self.dice = random.Random(number)
        self.turn = 0

    def run(self):
        while not self.ends:
            self.asker.turn_to(self.dice.choice(self.nodes))
            for _ in range(200):
                if self.ends:
                    break
                if not self.do_one():
                    time.sleep(0.1)  # back off while a node is down
                    break
        self.asker.leave()

    def do_one(self):
        self.turn += 1
        value = f"v{self.number}-{self.turn}"  # each once
        if self.turn % 50 == 1:
            key = f"kept{self.number}-{self.turn}"
            done, _ = self.asker.write(key, value)
            if done:
                self.kept[key] = value
            return done
        key, kind = self.dice.choice(self.SHARED), self.dice.random()
        if kind < 0.5:
            return self.asker.read(key)[0]
        return self.asker.write(key, value if kind < 0.97 else None)[0]


def missing_at(node, partita, history, wanted):
    """Reads the keys from the node and returns those that lack their expected value."""
    asker, missing = Asker(partita, history), []
    asker.turn_to(node)
    for key, expected in wanted:
        done, value = asker.read(key)
        for _ in range(20):  # on a busy machine a quorum may be late
            if done:
                break
            asker.turn_to(node)
            done, value = asker.read(key)
        if not done or expected not in (None, value):
            missing.append(f"{node.name}: {key} is {value if done else 'not to be read'}")
    asker.leave()
    return missing
