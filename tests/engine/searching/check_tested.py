"""A green search has tested something, and says what it has left out."""
import json
import os
import pathlib
import re
import subprocess
import unittest

from cluster_case import ClusterCase, write

# Answers each connection at once, and then writes two files, `delay` seconds later.
LATE_SERVER = """import os, socket, sys, time
if os.path.exists('debit') != os.path.exists('credit'):
    sys.exit('the books do not balance')
server = socket.create_server(('', 7))
while True:
    with server.accept()[0] as peer:
        peer.sendall(b'ok')
    time.sleep(float(sys.argv[1]))
    for name in 'debit', 'credit':
        open(name, 'w').close()
"""
ASK = """import socket, sys, time
time.sleep(float(sys.argv[1]))
try:
    socket.create_connection(('db', 7), timeout=1).recv(9)
except OSError:
    pass
"""
# Aborts if its code has changed, as it does in a survey.
SELF_CHECKING = """#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>
volatile int ticks;
void* tick(void* unused) { for (;;) { ticks++; sleep(1); } }
int sum_of_code(void) {
    int sum = 0;
    for (int index = 0; index < 32; index++) sum += ((volatile unsigned char*)tick)[index];
    return sum;
}
int main(void) {
    int sum = sum_of_code();
    pthread_t thread;
    pthread_create(&thread, 0, tick, 0);
    for (;; sleep(1)) if (sum_of_code() != sum) abort();
}
"""


class SearchCase(ClusterCase):
    def store(self, *lines, delay=0.0):
        write("late.py", LATE_SERVER)
        write("ask.py", ASK)
        return self.cluster(f"node db: python3 -S late.py {delay}",
                            "client one: python3 -S ask.py 0.5", *lines)

    def idle(self, *lines):
        return self.cluster("node db: sleep infinity", "client: sleep 2", *lines)

    def search(self, *words, code=0):
        return self.report("explore", "--seed=1", "--no-shrink", *words, code=code)

    def not_tried(self, report):
        return "\n".join(report["tested"]["not_tried"])


class Counts(SearchCase):
    def test_trials_count_only_if_a_fault_meets_the_workload(self):
        first = self.search(self.idle(), "--trials=1")
        self.assertEqual(first["tested"]["disturbed_trials"], 0)
        self.assertEqual(first["tested"]["kinds"], [])
        report = self.search(self.idle(), "--trials=20", "--kinds=kill")
        self.assertEqual(report["tested"]["kinds"], ["kill"])
        self.assertGreater(report["tested"]["disturbed_trials"], 0)
        for wait, count in ("100ms", 1), ("3s", 0):
            given = self.search(self.store(), "--trials=1", f"--with=wait {wait}",
                                "--with=fault kill db")
            self.assertEqual(given["tested"]["disturbed_trials"], count)

    def test_faults_meet_the_drivers_of_a_template(self):
        write("tests/parallel_driver_wait", "#!/bin/sh", "sleep 1")
        os.chmod("tests/parallel_driver_wait", 0o755)
        file = self.cluster("node db: sleep infinity", "template: tests")
        self.assertGreater(self.search(file, "--trials=40")["tested"]["disturbed_trials"], 4)
        report = self.search(file, "--trials=20", "--with=sleep 2", code=4)
        self.assertEqual(report["reason"]["kind"], "no workload met")

    def test_named_kinds_that_cannot_act_are_inconclusive(self):
        for file, words in (self.idle(), ["--kinds=reset"]), (self.idle("faults: reset"), []):
            report = self.search(file, "--trials=5", *words, code=4)
            self.assertEqual(report["reason"]["kind"], "no fault acted")
        self.search(self.idle(), "--trials=9", "--kinds=reset,kill")
        self.search("--trials=5", "--kinds=stall=0", self.idle())

    def test_the_budget_ends_a_long_trial(self):
        write("long.py", "import os", "while True:", "    sum(range(20000)); os.getppid()")
        report = self.search(self.cluster("node db: python3 -S long.py", "client: sleep 3000"),
                             "--budget=1s", code=4)
        self.assertEqual((report["trials"], report["interrupted"]), (0, False))
        self.assertEqual(report["reason"]["kind"], "no fault acted")

    def test_a_survey_that_fails_is_replaced_and_named(self):
        pathlib.Path("self.c").write_text(SELF_CHECKING)
        subprocess.run(["gcc", "-O1", "-pthread", "self.c", "-o", "self"], check=True)
        report = self.search(self.cluster("node db: ./self", "client: sleep 3"), "--trials=200")
        self.assertEqual((report["trials"], report["failing"]), (200, 0))
        self.assertRegex(self.not_tried(report), "stalls between instructions.*SIGABRT")
        self.assertFalse(os.path.exists("partita.db"))


class Claims(SearchCase):
    def test_kinds_that_are_off_are_named(self):
        usual = self.not_tried(self.search(self.idle(), "--trials=2"))
        self.assertRegex(usual, "kinds that are off.*corruption")
        self.assertNotIn("full and failing disks", usual)
        listed = self.not_tried(self.search(self.idle("faults: kill"), "--trials=4"))
        off = re.search("kinds that are off.*: (.*)", listed)[1].split(", ")
        self.assertLessEqual({"crash", "stall", "clock", "disk", "writeback"}, set(off))
        self.assertNotIn("kill", off)

    def test_only_kinds_that_have_acted_are_listed_as_searched(self):
        text = self.partita("explore", self.idle(), "--seed=1", "--trials=9", "--kinds=kill,reset")
        self.assertRegex(text, r"\nfaults +kills\n")
        self.assertIn("resets of connections, which have no place here", text)

    def test_the_time_without_faults_is_named_and_steps_extend_the_search(self):
        file = self.store("faults: kill", delay=1000)
        report = self.search(file, "--trials=30")
        self.assertRegex(self.not_tried(report), r"a first fault after \d+m?s")
        self.search(file, "--with=sleep 1005", code=1)

    def test_the_usual_kinds_by_name_are_the_default_search(self):
        default = self.search(self.idle(), "--trials=12")
        named = self.search(self.idle(), "--trials=12", "--kinds=usual")
        self.assertEqual((named["bounds"], named["digest"]), (default["bounds"], default["digest"]))

    def test_the_usual_kinds_of_one_program_are_those_of_a_busy_machine(self):
        text = self.partita("explore", "--trials=2", "--kinds=usual=3", "--json", "--", "true")
        kinds = json.loads(text)["bounds"]["kinds"]
        self.assertEqual({kind: it["most"] for kind, it in kinds.items()},
                         {"stall": 3, "loopback_delay": None, "loopback_split": None})

    def test_given_lines_keep_the_shapes_and_are_in_the_counterexample(self):
        report = self.search(self.store(), "--with=fault clock db +1s", code=1)
        self.assertNotIn("around the schedule", report["tested"]["shapes"])
        self.assertEqual(report["bounds"]["tolerance"], 2)
        self.assertIn("clock", str(report["generated"]["steps"][0]))

    def test_a_parameter_that_is_set_to_its_default_stays_in_the_counterexample(self):
        file = self.store("param MODE=fast")
        report = self.report("explore", file, "--set=MODE=fast", "--world-seed=0", code=1)
        parameters = report["schedule"]["application"]["parameters"]
        self.assertEqual((parameters["MODE"], parameters["seed"]), ("fast", "0"))

    def test_faults_are_placed_while_a_faulty_client_works(self):
        file = self.store("client two: python3 -S ask.py 4", "faulty: two", "faults: kill", delay=1)
        # The files are written after the first client has ended, and before the faulty one asks.
        self.search(file, code=1)


if __name__ == "__main__":
    unittest.main()
