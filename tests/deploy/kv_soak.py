"""Five nodes of `kv`, killed, restarted and cut off from each other while 32 clients ask them.

    kv_soak.py PARTITA FOLDER SECONDS [PARAM=VALUE...]

One node is killed and restarted every ten seconds. For half of the time, nftables partitions two
nodes from the other three. The first node is never killed, so that leaks accumulate there.

The history must be linearizable, each node must return all acknowledged writes after all nodes were
killed together, and memory use and open files must not grow. Exits with 0 on success, 1 on failure,
and 77 if network namespaces are unavailable. FOLDER receives the history and the logs.
"""

import pathlib
import random
import shutil
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import cut_network
from node_process import Node
from recorded_clients import Client, History, missing_at

NODES = [f"kv-{number}" for number in range(5)]
CLIENTS = 32
TURN_S = 10
# The settings with the strongest guarantees; see partita/applications/kv.hpp.
PARAMETERS = ["atomic=on", "timeout=2s", "nodes=" + ",".join(NODES)]
MEMORY_SLACK_MB = 8  # for stored data and messages queued for unreachable nodes
SANITIZED_SLACK_MB = 300  # sanitizers retain freed memory
FILES_SLACK = len(NODES) - 1  # a connection to each peer that was not needed before

began = time.monotonic()


def say(*words):
    print(f"{time.monotonic() - began:6.1f} s ", *words, flush=True)


def start_all(partita, folder, parameters):
    network = cut_network.Network(NODES)
    addresses = {name: network.address(name) + ":9000" for name in NODES}
    nodes = [Node(partita, folder, name, [*PARAMETERS, *parameters], listen=addresses[name],
                  inside=network.inside(name),
                  contacts=[addresses[other] for other in NODES if other != name])
             for name in NODES]
    for node in nodes:
        node.ask("write", "ready", node.name, seconds=60)
    return network, nodes


def size_of(node):
    """Its memory in MB, and how many files it has open."""
    process = pathlib.Path("/proc") / str(node.process.pid)
    kilobytes = (process / "status").read_text().split("VmRSS:")[1].split()[0]
    return int(kilobytes) / 1024, len(list((process / "fd").iterdir()))


def trouble(nodes, network, seconds):
    """Returns the first node's size after each round. Leaves all nodes up and connected."""
    dice, sizes = random.Random(0), []
    for turn in range(max(2, seconds // TURN_S)):
        if turn % 3 == 1:
            away = [node.name for node in dice.sample(nodes, 2)]
            network.cut(away)
            say("cut off:", *away)
        time.sleep(TURN_S / 4)
        victim = nodes[1 + turn % (len(nodes) - 1)]
        victim.kill()
        say("killed:", victim.name)
        time.sleep(TURN_S / 4)
        victim.start()
        if turn % 3 == 2:
            network.heal()
            say("healed")
        time.sleep(TURN_S / 2)
        sizes.append(size_of(nodes[0]))
        say("%s: %.1f MB, %d files" % (nodes[0].name, *sizes[-1]))
    network.heal()
    return sizes


def under_trouble(partita, nodes, network, history, seconds):
    """The sizes of the first node during the run, and the keys that were written once."""
    clients = [Client(number, partita, nodes, history) for number in range(CLIENTS)]
    for client in clients:
        client.start()
    try:
        sizes = trouble(nodes, network, seconds)
    finally:
        for client in clients:
            client.ends = True
        for client in clients:
            client.join()
    return sizes, {key: value for client in clients for key, value in client.kept.items()}


def memory_slack(partita):
    program = pathlib.Path(partita).read_bytes()
    sanitized = any(name in program for name in (b"__asan_init", b"__tsan_init"))
    return SANITIZED_SLACK_MB if sanitized else MEMORY_SLACK_MB


def growth(node, before, sizes):
    """Describes any resource growth. Files are counted once all clients have disconnected."""
    for _ in range(60):
        memory, files = size_of(node)
        if files <= before[1] + FILES_SLACK:
            break
        time.sleep(1)
    early = max(size[0] for size in sizes[: max(1, len(sizes) // 4)])
    print(f"{node.name}, which was never killed: {early:.1f} MB early, {memory:.1f} MB at the end;"
          f" {before[1]} files before, {files} after")
    return ["memory"] * (memory > early + memory_slack(node.partita)) + \
           ["open files"] * (files > before[1] + FILES_SLACK)


def missing_anywhere(partita, nodes, history, kept):
    """As many clients as before read all keys from each node."""
    wanted = [*kept.items(), *((key, None) for key in Client.SHARED)]
    each = CLIENTS // len(nodes)
    with ThreadPoolExecutor(CLIENTS) as readers:
        jobs = [readers.submit(missing_at, node, partita, history, wanted[part::each])
                for node in nodes for part in range(each)]
        return [line for job in jobs for line in job.result()]


def main(partita, folder, seconds, parameters):
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    network, nodes = start_all(partita, folder, parameters)
    before, history = size_of(nodes[0]), History()
    say(f"{len(nodes)} nodes are up, {CLIENTS} clients begin")
    sizes, kept = under_trouble(partita, nodes, network, history, seconds)
    grown = growth(nodes[0], before, sizes)
    for node in nodes:
        node.kill()
    say("killed: all, at last")
    for node in nodes:
        node.start()
    missing = missing_anywhere(partita, nodes, history, kept)
    say("all keys were read from each node")
    for node in nodes:
        node.stop()
    print(f"{history.count('ok')} operations done, {history.count('info')} of unknown outcome,"
          f" {history.count('fail')} not begun")
    print(f"{len(kept)} keys written once and acknowledged, {len(missing)} missing on any node",
          *missing[:20], sep="\n")
    path = folder / "history.jsonl"
    history.write(path)
    print(f"partita check --model register {path}", flush=True)
    check = subprocess.run([partita, "check", "--model", "register", path], check=False)
    if grown:
        print("grown:", *grown)
    return bool(missing or grown or check.returncode or not kept)


if __name__ == "__main__":
    if len(sys.argv) < 4 or not sys.argv[3].isdigit():
        sys.exit("expected: kv_soak.py PARTITA FOLDER SECONDS [PARAM=VALUE...]")
    cut_network.enter()
    sys.exit(main(sys.argv[1], pathlib.Path(sys.argv[2]), int(sys.argv[3]), sys.argv[4:]))
