"""check_async_io.py PARTITA ASYNC_LOG [TEST...]: native AIO and io_uring under faults.

The conformance tests in calls/ compare the calls themselves with Linux.
"""
import os
import pathlib
import re
import sqlite3
import sys
import unittest
from contextlib import closing

from cluster_case import ClusterCase, write

LOG = os.path.abspath(sys.argv.pop(1))
INTERFACES = ("aio", "uring", "uring-buffered")
FIXES = [(it, "waits") for it in INTERFACES] + [("uring", "linked"), ("uring-buffered", "linked")]
HAS_RING = "ctypes.CDLL(None).syscall(425, 8, ctypes.create_string_buffer(120)) >= 0"
# Writes eight blocks with one io_submit, and prints the order of their completions.
BATCH = """import mmap, struct
call, word = ctypes.CDLL(None).syscall, ctypes.c_long
file = os.open('f', os.O_CREAT | os.O_RDWR | os.O_DIRECT)
os.ftruncate(file, 8 * 512)
data = mmap.mmap(-1, 512)
start = ctypes.addressof(ctypes.c_char.from_buffer(data))
blocks = [struct.pack('QQHhIQQq16x', it, 0, 1, 0, file, start, 512, it * 512) for it in range(8)]
context, events = word(), (word * 32)()
call(206, 8, ctypes.byref(context))
call(209, context, word(8), (ctypes.c_char_p * 8)(*blocks))
call(208, context, word(8), word(8), events, None)
print(*events[::4], sep='')"""


class LogCase(ClusterCase):
    def store(self, interface: str, order: str) -> str:
        return self.cluster("workload: set processes=1", f"op read: {LOG}",
                            f"op add: {LOG} {interface} {order} ${{value}}")

    def crash_test(self, interface: str, order: str, code: int) -> str:
        check = f"if read -r line; then {LOG} | grep -qx $line; fi"
        return self.text("crash-test", "--setup", f"{LOG} {interface} waits 6", "--check", check,
                         "--", LOG, interface, order, "7", code=code)


class PlantedBug(LogCase):
    def test_a_default_search_finds_a_sync_that_overtakes_its_write(self) -> None:
        for interface in INTERFACES:
            with self.subTest(interface):
                text = self.text("explore", self.store(interface, "together"), code=1)
                self.assertIn("lost element", text)
                self.assertIn("crash ", text)

    def test_a_crash_test_finds_it(self) -> None:
        for interface in INTERFACES:
            with self.subTest(interface):
                self.assertIn("needs a power loss", self.crash_test(interface, "together", 1))

    def test_a_crash_test_finds_its_variants(self) -> None:
        for interface, order in (("uring", "position"), ("uring", "sleeps"),
                                 ("uring-buffered", "range")):
            with self.subTest(order):
                self.assertIn("needs a power loss", self.crash_test(interface, order, 1))

    def test_why_names_the_sync_that_has_overtaken_the_write(self) -> None:
        [entry] = re.findall(r"partita why (\w+)", self.crash_test("uring", "together", 1))
        self.assertIn("which had been submitted but had not completed",
                      self.text("why", entry, code=1))

    def test_a_loop_that_waits_for_a_completion_is_no_hang(self) -> None:
        self.partita("run", "--", LOG, "uring", "spins", "7")

    def test_an_export_has_no_script_for_an_operation_in_a_ring(self) -> None:
        description = self.partita(
            "crash-test", "--print", "--setup", f"{LOG} uring waits 6", "--check",
            f"{LOG} | grep -qx 7", "--", "sh", "-c", f"{LOG} uring linked 7; true")
        write("a.schedule", description, "fail machine at write log.new #3")
        self.partita("debug", "a.schedule", "--export=out")
        self.assertNotIn("reproduce.sh", os.listdir("out"))
        self.assertIn("strace does not see", pathlib.Path("out/README.md").read_text())

    def test_its_fixes_hold_but_not_for_all_times_of_completions(self) -> None:
        for interface, order in FIXES:
            with self.subTest(interface=interface, order=order):
                text = self.crash_test(interface, order, 0)
                self.assertIn("verdict: holds", text)
                self.assertNotIn("holds in all", text)
                self.assertIn("times at which asynchronous operations complete", text)
                self.assertIn("verdict: holds",
                              self.text("explore", self.store(interface, order), "--trials=8",
                                        "--kinds=crash,writeback"))


class Sites(LogCase):
    def test_an_operation_is_traced_as_its_plain_call(self) -> None:
        for interface in INTERFACES:
            text = self.text("run", "--set=calls=on", "--trace", "--twice", "--", LOG, interface,
                             "waits", "7")
            calls = re.findall(r'name: "(pwrite64|fdatasync)", path: "(.*?)", result: (\d+)', text)
            self.assertEqual(calls, [("pwrite64", "log", "4096"), ("fdatasync", "log", "0")])

    def test_an_operation_gets_the_faults_of_the_disk(self) -> None:
        for interface in INTERFACES:
            file = self.cluster(f"node: sh -c '{LOG} {interface} waits 7; echo $?; sleep 99'")
            self.assertEqual(self.printed(file, "sleep 1"), ["7", "0"])
            for site in "write log.new #2", "sync log.new #2":
                self.assertEqual(self.printed(file, f"fail n1 at {site}", "sleep 1"), ["1"], site)

    def test_a_stall_holds_an_operation(self) -> None:
        file = self.cluster(f"node: sh -c '{LOG} uring waits 7; sleep 99'")
        times = self.account(file, "stall n1 at pwrite64 #1 for 300ms", "sleep 1")
        self.assertGreater(times["n1 prints 7"][0], 0.3)

    def test_the_seed_decides_the_order_of_completions(self) -> None:
        file = self.servers(BATCH)
        orders = [self.printed(file, "sleep 1", seed=it)[0] for it in (1, 1, 2, 3)]
        self.assertEqual({"".join(sorted(it)) for it in orders}, {"01234567"})
        self.assertEqual(orders[0], orders[1])
        self.assertEqual(len(set(orders)), 3)


class Refusals(ClusterCase):
    OFF = "--set=async-io=off"

    def test_a_failure_after_a_refusal_says_so(self) -> None:
        for interface, call in ("aio", "io_setup"), ("uring", "io_uring_setup"):
            command = ("--", LOG, interface, "waits", "7")
            self.assertIn(f"warning: async_log called {call}, which Partita refused",
                          self.text("run", self.OFF, *command, code=1))
            self.assertNotIn("warning", self.text("run", *command))
        self.assertNotIn("warning", self.text("run", self.OFF, "--", "false", code=1))

    def test_newer_flags_are_a_gap_if_the_program_fails_without_a_ring(self) -> None:
        start = ("ring = lambda flags: ctypes.CDLL(None).syscall("
                 "425, 1, (ctypes.c_uint * 30)(0, 0, flags)); ring(1 << 12); ")
        [gap] = self.doctor(start + "exit(1)", code=4)["gaps"]
        self.assertEqual(gap["call"], "io_uring_setup")
        self.doctor(start + "ring(0); exit(1)", code=1)
        self.doctor(start + "exit(0)")

    def test_only_a_refusal_that_the_undisturbed_trial_lacks_can_be_the_cause(self) -> None:
        steps = ("sleep 1", "fault kill n1", "sleep 1", "fault restart n1", "sleep 1")
        restart = (self.OFF, *(f"--with={it}" for it in steps))
        fails = "if os.path.exists('f'): {}; sys.exit(1)\nopen('f', 'w')"
        self.assertNotIn("warning", self.text(
            "run", self.servers(HAS_RING + "\n" + fails.format("pass")), *restart, code=1))
        self.assertIn("called io_uring_setup", self.text(
            "run", self.servers(fails.format(HAS_RING)), *restart, code=1))

    def test_only_an_entry_of_an_earlier_build_is_tried_without_the_interfaces(self) -> None:
        self.servers("sys.exit(1)")
        entry = self.stored(write("a", "app processes cluster=a.cluster", "sleep 1"))
        self.servers(f"if not {HAS_RING}: sys.exit(1)")
        self.partita("regress", entry, "--neighbours=2")
        with closing(sqlite3.connect("partita.db")) as corpus:
            corpus.execute("DELETE FROM inputs WHERE name = 'async-io'")
            corpus.commit()
        edits = self.report("replay", entry, code=1)["edits"]
        self.assertEqual(re.findall(r"added (\S+),", " ".join(edits)), ["async-io=off"])


if __name__ == "__main__":
    unittest.main()
