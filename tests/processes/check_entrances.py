"""check_entrances.py PARTITA BUGGY FIXED [TEST...]: each entrance can fail and can pass.

BUGGY and FIXED are the builds of support/tickets_program.cpp. A new entrance adds a row to
ENTRANCES.
"""
import functools
import json
import os
import pathlib
import shlex
import subprocess
import sys
import unittest
from collections.abc import Callable
from dataclasses import dataclass

from case import HERE, PARTITA, Case
from cluster_case import write

BUGGY_ACTORS = os.path.abspath(sys.argv.pop(1))
FIXED_ACTORS = os.path.abspath(sys.argv.pop(1))
HOLDS, VIOLATED = 0, 1
NEIGHBOURS = 24  # the default of up to 300 would take most of the time of this test
# Seats are checked and taken under a lock, but only the fix holds it in between.
BOOKING = """#include <pthread.h>
pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
int seats = 1;
void* book(void* unused) {
    pthread_mutex_lock(&lock);
    const int is_free = seats > 0;
#ifndef FIXED
    pthread_mutex_unlock(&lock);
    pthread_mutex_lock(&lock);
#endif
    if (is_free) --seats;
    pthread_mutex_unlock(&lock);
    return unused;
}
int main() {
    pthread_t threads[2];
    for (pthread_t& each : threads) pthread_create(&each, nullptr, book, nullptr);
    for (pthread_t& each : threads) pthread_join(each, nullptr);
    return seats != 0;
}
"""
SERVER = "app processes", "node db: ./store serve", "ready db: ./store check"


def compile_program(source: str | pathlib.Path, name: str, is_fixed: bool) -> None:
    flags = ["-DFIXED"] if is_fixed else []
    subprocess.run(["g++", "-std=c++20", "-Wl,--as-needed", *flags, source, "-o", name], check=True)


def script(name: str, line: str) -> None:
    os.chmod(write(name, "#!/bin/sh", line), 0o755)


def build_actors(is_fixed: bool) -> None:
    script("tickets", f'exec {shlex.quote(FIXED_ACTORS if is_fixed else BUGGY_ACTORS)} "$@"')


def build_cluster(is_fixed: bool) -> None:
    compile_program(HERE / "programs/counter_store.cpp", "store", is_fixed)
    write("a.cluster", *SERVER, "client: sh -c './store add; ./store add; ./store check'")


def build_template(is_fixed: bool) -> None:
    compile_program(HERE / "programs/counter_store.cpp", "store", is_fixed)
    script("main/parallel_driver_add", "exec ./store add")
    script("main/finally_check", "exec ./store check")
    write("a.cluster", *SERVER, "template tests: main")


def build_command(is_fixed: bool) -> None:
    compile_program(write("booking.cpp", BOOKING), "booking", is_fixed)


def build_maelstrom_node(is_fixed: bool) -> None:
    """The fix repeats a message until it is acknowledged."""
    node = shlex.quote(str(HERE.parent / "maelstrom/nodes/gossip.py"))
    script("node", f"exec python3 -S {node} {'' if is_fixed else 'once'}")


@dataclass(frozen=True)
class Entrance:
    build: Callable[[bool], None]  # writes the system with the bug, or with the fix
    run: str  # the undisturbed trial
    search: str  # {bounds} is the seed and the number of trials; no other option is allowed
    trials: int  # many times what the bug takes, so that other draws find it too
    program: str = PARTITA
    is_campaign: bool = False  # `search` is a line of a campaign file


ENTRANCES = {
    "actors": Entrance(build_actors, "run tickets", "explore tickets {bounds}", 2000, "./tickets"),
    "cluster_file": Entrance(build_cluster, "run a.cluster", "explore a.cluster {bounds}", 150),
    "template": Entrance(build_template, "run a.cluster", "explore a.cluster {bounds}", 300),
    "command": Entrance(build_command, "run -- ./booking", "explore {bounds} -- ./booking", 100),
    "maelstrom": Entrance(build_maelstrom_node, "run maelstrom-broadcast --set bin=./node",
                          "maelstrom -w broadcast --bin ./node {bounds}", 40),
    "campaign": Entrance(build_cluster, "run a.cluster", "explore a.cluster {bounds}", 150,
                         is_campaign=True),
}


class Entrances(Case):
    """Has one test for each row, such as Entrances.test_template."""

    def call(self, entrance: Entrance, line: str, code: int) -> str:
        result = subprocess.run([entrance.program, *line.split()], capture_output=True, text=True)
        self.assertEqual(result.returncode, code, f"{line}\n{result.stdout}{result.stderr}")
        return result.stdout

    def search(self, entrance: Entrance, code: int) -> None:
        """Leaves its counterexamples in partita.db."""
        line = entrance.search.format(bounds=f"--seed 1 --trials {entrance.trials}")
        if entrance.is_campaign:
            line = f"campaign run {write('partita.campaign', line)}"
        self.call(entrance, line, code)

    def check_entrance(self, entrance: Entrance) -> None:
        entrance.build(False)
        self.call(entrance, entrance.run, HOLDS)
        self.search(entrance, VIOLATED)
        files = self.call(entrance, "corpus export --all --out regressions", HOLDS).split()
        self.assertEqual(len(files), 1)
        self.check_needs_its_faults(entrance, files[0])
        self.call(entrance, "regress --from regressions", VIOLATED)

        entrance.build(True)
        self.call(entrance, f"regress --from regressions --neighbours {NEIGHBOURS}", HOLDS)
        self.search(entrance, HOLDS)

    def check_needs_its_faults(self, entrance: Entrance, file: str) -> None:
        schedule = json.loads(self.call(entrance, f"run {file} --json", VIOLATED))["schedule"]
        steps = [it for it in schedule["steps"] if "fault" not in it]
        calm = schedule | {"steps": steps, "deviations": []}
        self.assertNotEqual(calm, schedule)
        self.call(entrance, f"run {write('calm.json', json.dumps(calm))}", HOLDS)


for name, row in ENTRANCES.items():
    setattr(Entrances, f"test_{name}", functools.partialmethod(Entrances.check_entrance, row))


if __name__ == "__main__":
    unittest.main()
