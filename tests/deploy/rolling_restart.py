"""Restarts a cluster node by node, grows it from three to five and back, while clients write.

    rolling_restart.py PARTITA FOLDER

Nothing that was acknowledged may be lost. Exits 0 if so; prints any losses.
"""

import pathlib
import shutil
import subprocess
import sys
import threading
import time

from node_process import Node

partita = sys.argv[1]
folder = pathlib.Path(sys.argv[2])
shutil.rmtree(folder, ignore_errors=True)
folder.mkdir(parents=True)
names = [f"kv-{number}.kv" for number in range(5)]
members = "nodes=" + ",".join(names[:3])


def change_ring(node, *words):
    """Retries until all nodes are done. A slow key hand-off can cause a timeout."""
    for _ in range(10):
        done = subprocess.run([partita, "ask", node.address, *words], capture_output=True,
                              text=True, check=False)
        if done.returncode == 0:
            return
        assert done.returncode == 4, f"{words}: {done.stdout}{done.stderr}"
    raise AssertionError(f"{words}: never done")


class Client(threading.Thread):
    """Writes a series of unique keys to any node that is up."""

    def __init__(self, number, nodes):
        super().__init__()
        self.number, self.nodes, self.written, self.ends = number, nodes, {}, False

    def run(self):
        count = 0
        while not self.ends:
            count += 1
            key, value = f"c{self.number}-{count}", str(count)
            node = self.nodes[count % len(self.nodes)]
            done = subprocess.run([partita, "ask", "--timeout", "5s", node.address, "write", key,
                                   value], capture_output=True, text=True, check=False)
            if done.returncode == 0:
                self.written[key] = value


def started(name, *contacts):
    return Node(partita, folder, name, [members], contacts=contacts)


first = started(names[0])
nodes = [first, started(names[1], first), started(names[2], first)]
first.contacts = [nodes[1]]
nodes[0].ask("write", "ready", "1")
clients = [Client(number, nodes) for number in range(2)]
for client in clients:
    client.start()
try:
    for node in nodes:
        time.sleep(0.5)
        node.stop()
        node.start()
        node.ask("read", "ready")
    grown = [started(name, first) for name in names[3:]]
    for node in grown:
        change_ring(node, "join", first.name, node.name)
        time.sleep(0.5)
    wrong = subprocess.run([partita, "ask", first.address, "leave", grown[0].name],
                           capture_output=True, text=True, check=False)
    assert wrong.returncode == 2 and "send it to that node" in wrong.stderr, wrong
    for node in grown:
        change_ring(node, "leave", node.name)
        time.sleep(0.5)
finally:
    for client in clients:
        client.ends = True
    for client in clients:
        client.join()
for node in grown:
    node.stop()

written = {key: value for client in clients for key, value in client.written.items()}
lost = []
for node in nodes:
    questions = "".join(f"read {key}\n" for key in written)
    answers = subprocess.run([partita, "ask", "--retry", "--stdin", node.address], input=questions,
                             capture_output=True, text=True, check=False).stdout.splitlines()
    lost += [f"{node.name}: {key}: {answer}, not {value}"
             for (key, value), answer in zip(written.items(), answers) if answer != value]
    lost += [f"{node.name}: {len(answers)} answers"] if len(answers) != len(written) else []
for node in nodes:
    node.stop()
print(f"{len(written)} writes acknowledged, {len(lost)} lost", *lost[:20], sep="\n")
sys.exit(bool(lost) or len(written) < 10)
