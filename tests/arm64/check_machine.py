"""check_machine.py PARTITA INPUTS [TEST...]: the download on arm64. tools/try_arm64 runs this in
an emulated machine, and prepares the folder INPUTS on x86-64.
"""
import json
import pathlib
import re
import shutil
import subprocess
import sys
import unittest

from case import PARTITA, ROOT, Case
from image_case import ImageCase

INPUTS = pathlib.Path(sys.argv.pop(1))


class DefectCase(Case):
    def find_explain_and_replay(self, *search, symptom):
        result = self.partita(*search, code=1)
        self.assertRegex(" ".join(result.split()), symptom)
        [name] = re.findall(r"(?m)^explain: .* why (\w+)$", result)
        self.assertRegex(" ".join(self.partita("why", name, code=1).split()), symptom)
        replay = json.loads(self.partita("replay", name, "--json", code=1))
        self.assertEqual(replay["replay"], "exact")
        return result


class Defects(DefectCase, ImageCase):
    def test_git_loses_a_commit(self):
        self.find_explain_and_replay(
            "crash-test", "--stop-at-first", "--setup", "git init -q; git config core.fsync all",
            "--check", "if grep -q first; then git log; fi", "--", "git", "-c", "user.name=A",
            "-c", "user.email=a@example.org", "commit", "--allow-empty", "-m", "first",
            symptom="does not have any commits")

    def test_redis_loses_a_write(self):
        cluster = self.cluster(
            "node redis: redis-server --protected-mode no --appendonly yes --logfile /dev/null",
            "workload: set", "op add: redis-cli -e -h redis sadd numbers ${value}",
            "op read: redis-cli -e -h redis smembers numbers")
        self.find_explain_and_replay("explore", cluster, symptom="lacks")

    def test_a_service_of_compose_keeps_its_lock(self):
        server = "mkdir /lock && trap 'rmdir /lock' EXIT && httpd -f"
        pathlib.Path("compose.json").write_text(json.dumps({"services": {"web": {
            "image": self.image(), "platform": "linux/arm64/v8", "restart": "always",
            "command": ["sh", "-c", server]}}}))
        self.find_explain_and_replay("explore", "compose.json", symptom="File exists")

    def test_a_race_needs_a_stall_at_a_system_call(self):
        result = self.find_explain_and_replay("explore", "--", f"{INPUTS}/threads", "race",
                                              symptom="exited with code 1")
        self.assertRegex(result, r"stall .* getppid")

    def test_a_trap_of_a_child_is_a_crash(self):
        self.assertRegex(self.partita("run", "--", f"{INPUTS}/sample", "trap", code=1),
                         r"(?s)SIGTRAP.*sample\.cpp:\d+")

    def test_a_suite_of_go_has_a_deadlock_and_a_leak(self):
        result = self.partita("test", "--trials=10", "--seed=1", "--", f"{INPUTS}/go.test",
                              "-test.run=Deadlock|Leak", code=1)
        for name in "Deadlock", "Leak.func1":
            self.assertRegex(result, rf"\.Test{name}\s+\(sample_test\.go:\d+\)")


class EqualTraces(Case):
    def output_of(self, *command):
        """Requires that two runs are equal."""
        words = "run", "--twice", "--watchdog=5m", "--set=logs=on", "--set=calls=on", "--", *command
        first = self.partita(*words)
        self.assertEqual(self.partita(*words), first)
        lines = re.findall(r"(?m)^program prints (.*)  \(", first)
        self.assertTrue(lines, first)
        return lines

    def test_a_constant_in_the_code_keeps_its_value(self):
        self.assertEqual(self.output_of(f"{INPUTS}/sample", "constant"), ["d53be040"])

    def test_c(self):
        self.output_of(f"{INPUTS}/threads")

    def test_go(self):
        self.assertIn("PASS", self.output_of(f"{INPUTS}/go.test", "-test.run=Workers"))

    def test_python(self):
        self.output_of("python3", "-c", "import os, threading, time; threading.Timer("
                       "9, lambda: print(os.urandom(8), time.time(), hash('a'), id([]))).start()")

    def test_node(self):
        self.output_of("node", "-e", "let sum = 0; for (let i = 0; i < 1e6; ++i) sum += "
                       "Math.random(); setTimeout(() => console.log(sum, Date.now()), 9000)")

    def test_the_registers_of_the_processor_are_virtual(self):
        [line] = self.output_of(f"{INPUTS}/sample", "registers")
        self.assertEqual(line.split()[:2], ["1000000000", "4096"])

    def test_an_exception_leaves_a_handler_as_on_linux(self):
        native = subprocess.check_output([INPUTS / "sample", "unwind"], text=True)
        self.assertEqual(self.output_of(f"{INPUTS}/sample", "unwind"), native.split())

    def test_actors_have_the_digests_of_the_other_processor(self):
        own = subprocess.check_output([ROOT / "tools/digests", "800", "none", PARTITA], text=True)
        self.assertEqual(own, (INPUTS / "digests").read_text())


class OtherProcessor(Case):
    def test_a_corpus_of_actors_replays(self):
        shutil.copy(ROOT / "tests/compatibility/releases/0.5/corpus.db", "partita.db")
        names = [it["id"] for it in json.loads(self.partita("corpus", "list", "--json"))]
        self.assertGreater(len(names), 3)
        for name in names:
            self.partita("replay", name, code=1)

    def test_a_counterexample_of_a_program_is_never_fixed(self):
        shutil.copy(INPUTS / "other/partita.db", ".")
        shutil.copy("/bin/true", "threads")
        self.assertIn("found on x86-64", " ".join(self.partita("regress", code=4).split()))


class Limits(Case):
    def test_the_doctor_and_a_search_name_the_missing_stalls(self):
        for words in ["doctor"], ["explore", "--trials=5", "--", f"{INPUTS}/threads"]:
            self.assertIn("stalls between instructions, which Partita lacks on arm64",
                          " ".join(self.partita(*words).split()))

    def test_a_loop_that_needs_a_pause_is_inconclusive(self):
        result = self.partita("run", "--watchdog=2s", "--", f"{INPUTS}/sample", "spin", code=4)
        self.assertIn("cannot pause such a loop on arm64", " ".join(result.split()))

    def test_registers_that_would_be_lost_are_named(self):
        self.assertIn("uses SVE", self.partita("run", "--", f"{INPUTS}/sample", "sve", code=4))

    def test_a_crash_has_its_stack_but_no_debugger(self):
        result = self.partita("explore", "--", f"{INPUTS}/sample", "crash", code=1)
        self.assertRegex(" ".join(result.split()), r"crash \(sample.cpp:\d+\), called by main")
        [name] = re.findall(r"(?m)^explain: .* why (\w+)$", result)
        self.assertIn("no debugger", self.partita("debug", name, code=2))

    def test_coverage_works(self):
        words = "explore", "--trials=2", "--coverage", "--", f"{INPUTS}/sample", "registers"
        self.assertIn("functions", self.partita(*words))


if __name__ == "__main__":
    unittest.main()
