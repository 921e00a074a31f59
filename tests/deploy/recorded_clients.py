"""Clients of a running `kv` that write down what they did and saw, for `partita check`."""

import itertools
import json
import random
import subprocess
import threading
import time


class History:
    """What clients did and saw, in the order in which it happened."""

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
    """One client: `partita ask` at one node after the other. After an unknown outcome it
    is another process of the history, for the old one may not be done yet."""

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
        """None deletes."""
        return self.do("write", key, value, f"write {key} {value}" if value else f"delete {key}")

    def do(self, function, key, value, command):
        """Whether it was done for sure, and the value written or read."""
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
    """Reads, writes and deletes what all others do, too, and now and then writes a key of its own,
    which are not written again: `kept` has those that were acknowledged."""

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
                    time.sleep(0.1)  # a node that is down is no reason to hurry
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
    """Reads these keys there; those that do not have the value they should, where there is one."""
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
