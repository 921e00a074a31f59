"""check_entrances.py PARTITA BUGGY FIXED [TEST...]: each entrance can fail and can pass, and all
commands give it one verdict.

BUGGY and FIXED are the builds of support/tickets_program.cpp. A new entrance adds a row to
ENTRANCES.
"""
import enum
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
from xml.etree import ElementTree

import image_case
from case import PARTITA, PROGRAMS, ROOT
from cluster_case import write
from seeds import FIRST_SEED

BUGGY_ACTORS = os.path.abspath(sys.argv.pop(1))
FIXED_ACTORS = os.path.abspath(sys.argv.pop(1))
NEIGHBOURS = 24  # the default of up to 300 would take most of the time of this test


class State(enum.Enum):
    """Of the system under test. Its value is the exit code of every search."""

    FIXED = 0
    BUGGY = 1
    DOUBTFUL = 4  # buggy, but it fails only after a call that is not simulated


VERDICTS = {State.FIXED: "holds", State.BUGGY: "violated", State.DOUBTFUL: "inconclusive"}
# The systems run this when they notice their bug.
FAIL = """#include <sys/ptrace.h>
int main() {
#ifdef DOUBTFUL
    ptrace(PTRACE_TRACEME, 0, 0, 0);
#endif
    return 1;
}
"""
# Seats are checked and taken under a lock, but only the fix holds it in between.
BOOKING = """#include <pthread.h>
#include <unistd.h>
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
    return seats != 0 && execl("./fail", "fail", nullptr) != 0;
}
"""
SERVER = "app processes", "node db: ./store serve", "ready db: ./store check"
# It notices nothing itself, so it runs `fail` after every restart.
ADAPTER = """test -e made && ./fail
touch made list && sync made list . || exit 1
while read -r request; do
    case $request in
    *add*)
        value=${request#*value\\":}
        echo "${value%%[,\\}]*}" >> list && $SYNC list && echo '{}' || exit 1 ;;
    *) echo "{\\"value\\":[$(paste -sd , list)]}" ;;
    esac
done
"""


def compile_program(source: str | pathlib.Path, name: str, state: State, *flags: str) -> None:
    subprocess.run(["g++", "-std=c++20", "-Wl,--as-needed", f"-D{state.name}", *flags, source,
                    "-o", name], check=True)


def script(name: str, line: str) -> None:
    os.chmod(write(name, "#!/bin/sh", line), 0o755)


def save_line(state: State) -> str:
    """Replaces the file `settings`. The fix renames a complete file."""
    if state == State.FIXED:
        return "echo new > next && sync next && mv next settings"
    return "echo new > settings"


def build_actors(state: State) -> None:
    program = FIXED_ACTORS if state == State.FIXED else BUGGY_ACTORS
    script("tickets", f'exec {shlex.quote(program)} "$@"')


def build_cluster(state: State) -> None:
    compile_program(PROGRAMS / "counter_store.cpp", "store", state)
    write("a.cluster", *SERVER,
          "client: sh -c './store add; ./store add; ./store check || exec ./fail'")


def build_template(state: State) -> None:
    compile_program(PROGRAMS / "counter_store.cpp", "store", state)
    script("main/parallel_driver_add", "exec ./store add")
    script("main/finally_check", "./store check || exec ./fail")
    write("a.cluster", *SERVER, "template tests: main")


def build_command(state: State) -> None:
    compile_program(write("booking.cpp", BOOKING), "booking", state)


def build_maelstrom_node(state: State) -> None:
    """The fix repeats a message until it is acknowledged."""
    node = shlex.quote(str(ROOT / "tests/entrances/maelstrom/nodes/gossip.py"))
    script("node", f"exec python3 -S {node} {'' if state == State.FIXED else 'once'}")


def build_workload(state: State) -> None:
    write("adapter.sh", f"SYNC={'sync' if state == State.FIXED else 'true'}", ADAPTER)
    write("a.cluster", "app processes", "workload: set", "adapter db: sh adapter.sh",
          "faults: crash")


def build_crash_test(state: State) -> None:
    write("save.sh", save_line(state))


def build_compose(state: State) -> None:
    serve = ("cd /data; test -e settings || { echo old > next; sync next; mv next settings; }\n"
             f"test -s settings || exec /fail\nwhile sleep 1; do {save_line(state)}; done")
    image = image_case.write_image(
        f"image-{state.value}",
        [*image_case.busybox(), image_case.script("serve", serve),
         image_case.program("fail", "fail")])
    write("project.json", json.dumps({"name": "shop", "volumes": {"data": {}}, "services": {"db": {
        "image": image, "command": ["/serve"], "healthcheck": {"test": ["CMD", "true"]},
        "volumes": [{"type": "volume", "source": "data", "target": "/data"}]}}}))


@dataclass(frozen=True)
class Entrance:
    build: Callable[[State], None]
    search: str  # {bounds} is the seed and the number of trials; no other option is allowed
    trials: int  # many times what the bug takes, so that other draws find it too
    program: str = PARTITA
    line: str | None = None  # for a campaign, if that is not `search`
    has_gaps: bool = True  # it can be doubtful


SUITE = "--list 'echo booking' --run './{{}}'"
ENTRANCES = {
    "actors": Entrance(build_actors, "explore tickets {bounds}", 2000, "./tickets", has_gaps=False),
    "cluster_file": Entrance(build_cluster, "explore a.cluster {bounds}", 60),
    "template": Entrance(build_template, "explore a.cluster {bounds}", 100),
    "workload": Entrance(build_workload, "explore a.cluster {bounds}", 8),
    "compose": Entrance(build_compose, "explore project.json {bounds}", 50),
    "command": Entrance(build_command, "explore {bounds} -- ./booking", 100),
    "suite": Entrance(build_command, f"test {{bounds}} {SUITE}", 100),
    "crash_test": Entrance(
        build_crash_test,
        "crash-test --setup 'echo old > settings' --check 'test -s settings || exec ./fail'"
        " -- sh save.sh", 0),
    "maelstrom": Entrance(
        build_maelstrom_node, "maelstrom -w broadcast --bin ./node {bounds}", 15, has_gaps=False,
        line="explore maelstrom-broadcast --set bin=./node --kinds partition {bounds}"),
}


class EntranceCase(image_case.ImageCase):
    def call(self, entrance: Entrance, line: str, *codes: int) -> str:
        result = subprocess.run([entrance.program, *shlex.split(line)], capture_output=True,
                                text=True)
        self.assertIn(result.returncode, codes, f"{line}\n{result.stdout}{result.stderr}")
        return result.stdout

    def search(self, entrance: Entrance, options: str, *codes: int) -> str:
        line = entrance.search.format(bounds=f"--seed {FIRST_SEED} --trials {entrance.trials}")
        command, rest = line.split(" ", 1)
        return self.call(entrance, f"{command} {options} {rest}", *codes)

    def build(self, entrance: Entrance, state: State) -> None:
        compile_program(write("fail.cpp", FAIL), "fail", state, "-static")
        entrance.build(state)

    def check_searches(self, entrance: Entrance, state: State, options: str = "") -> None:
        """Its own command and a campaign, each in JSON and JUnit too."""
        line = (entrance.line or entrance.search).format(bounds=f"--trials {entrance.trials}")
        campaign = write(f"{state.name}.campaign", line)
        files = "--json --junit report.xml"
        for run in (
                lambda: self.search(entrance, f"{files} {options}", state.value),
                lambda: self.call(entrance, f"campaign run {campaign} {files}", state.value),
                lambda: self.call(entrance, f"campaign gate {state.name}.db {files}", state.value)):
            report = json.loads(run())
            self.assertEqual(report["verdict"], VERDICTS[state])
            self.assertEqual("gap" in [it["name"] for it in report["excuses"]],
                             state == State.DOUBTFUL)
            counts = ElementTree.parse("report.xml").getroot().attrib
            self.assertEqual((counts["failures"] != "0", counts["skipped"] != "0"),
                             (state == State.BUGGY, state == State.DOUBTFUL))

    def check_regress(self, entrance: Entrance, state: State) -> None:
        line = f"regress --from regressions --neighbours {NEIGHBOURS}"
        doubt = "stale" if entrance.search.startswith("crash-test") else "inconclusive"
        word = {State.FIXED: "fixed", State.BUGGY: "reproduces", State.DOUBTFUL: doubt}[state]
        self.assertRegex(self.call(entrance, line, state.value), rf"\n1 \w+: .*\b1 {word}")

    def check_entrance(self, entrance: Entrance) -> None:
        self.build(entrance, State.BUGGY)
        self.assertIn("app ", self.search(entrance, "--print", 0))
        self.check_searches(entrance, State.BUGGY, "--html page.html")
        self.assertIn("<html", pathlib.Path("page.html").read_text())
        files = self.call(entrance, "corpus export --all --out regressions", 0).split()
        self.assertEqual(len(files), 1)
        self.check_needs_its_faults(entrance, files[0])
        self.check_regress(entrance, State.BUGGY)
        # Other faults may show the bug again, which then has another cause.
        known = json.loads(self.search(entrance, "--skip-known --json --no-save", 0, 1, 4))
        self.assertIn("known-failure", [it["name"] for it in known["excuses"]])

        for state in [State.DOUBTFUL] * entrance.has_gaps + [State.FIXED]:
            self.build(entrance, state)
            self.check_regress(entrance, state)
            self.check_searches(entrance, state, f"--keep-going --corpus {state.name}.corpus")

    def check_needs_its_faults(self, entrance: Entrance, file: str) -> None:
        schedule = json.loads(self.call(entrance, f"run {file} --json", 1))["schedule"]
        steps = [it for it in schedule["steps"] if "fault" not in it]
        calm = schedule | {"steps": steps, "deviations": []}
        self.assertNotEqual(calm, schedule)
        self.call(entrance, f"run {write('calm.json', json.dumps(calm))}", 0)


class Clusters(EntranceCase):
    """These classes have one test for each row, such as Clusters.test_template."""


class Services(EntranceCase):
    pass


class Others(EntranceCase):
    pass


CLASSES = {"cluster_file": Clusters, "template": Clusters, "workload": Services,
           "compose": Services}
for name, row in ENTRANCES.items():
    setattr(CLASSES.get(name, Others), f"test_{name}",
            functools.partialmethod(EntranceCase.check_entrance, row))


if __name__ == "__main__":
    unittest.main()
