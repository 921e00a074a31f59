"""check_processes.py PARTITA RANDOM_CALLS [TEST...]. PARTITA_FUZZ_SEEDS lengthens the fuzzing."""
import os
import pathlib
import re
import shutil
import struct
import subprocess
import sys
import threading
import time
import unittest

from case import EXAMPLES, IMPORTS, PARTITA, Case

RANDOM_CALLS = os.path.abspath(sys.argv.pop(1))


class Kernel(Case):
    RESTART = "fault crash n1", "fault restart n1"

    def test_a_clock_fault_moves_only_the_wall_clock(self) -> None:
        file = self.servers("time.sleep(2)\nprint(int(time.time()), int(time.monotonic()))")
        self.assertEqual(self.printed(file, "fault clock n1 +60s"), ["1700000062 1002"])

    def test_a_fast_clock_shortens_sleeps(self) -> None:
        file = self.servers("time.sleep(8)\nprint(int(time.monotonic()))")
        self.assertEqual(self.printed(file, "fault clock n1 x2"), ["1008"])

    def test_a_sleep_until_a_date_follows_the_date(self) -> None:
        file = self.servers("date = (ctypes.c_long * 2)(int(time.time()) + 4, 0)\n"
                            "ctypes.CDLL(None).clock_nanosleep(time.CLOCK_REALTIME, 1, date, 0)\n"
                            "print(int(time.monotonic()))")
        self.assertEqual(self.printed(file, "sleep 1", "fault clock n1 +60s", "sleep 9"), ["1001"])
        self.assertEqual(self.printed(file, "sleep 3", "fault clock n1 -2s", "sleep 9"), ["1006"])

    def test_the_monotonic_clock_starts_at_a_boot_but_not_after_a_kill(self) -> None:
        file = self.servers("print(int(time.monotonic()))")
        first, after_kill, after_crash = map(int, self.printed(
            file, "sleep 2", "fault kill n1", "fault restart n1", "sleep 1", *self.RESTART))
        self.assertEqual((first, after_kill), (1000, 1002))
        self.assertIn(after_crash, range(5, 11))

    def test_random_numbers_differ_by_node_and_incarnation_but_not_by_run(self) -> None:
        file = self.servers(*["import random\nprint(random.random())"] * 2)
        numbers = self.printed(file, *self.RESTART)
        self.assertEqual(len(set(numbers)), 3)
        self.assertEqual(self.printed(file, *self.RESTART), numbers)

    def test_an_unknown_option_fails_and_is_named(self) -> None:
        report = self.doctor("assert ctypes.CDLL(None).prctl(25) == -1", code=4)
        self.assertIn("prctl 25", str(report["gaps"]))

    def test_what_is_newer_than_the_simulated_linux_fails_and_is_no_gap(self) -> None:
        # mseal, PR_GET_AUXV, F_DUPFD_QUERY, FS_IOC_GETFSUUID, SO_PEERPIDFD, TCP_AO_INFO, AF_MCTP
        report = self.doctor("""libc = ctypes.CDLL(None)
link = libc.socket(2, 1, 0)
assert {libc.syscall(462), libc.prctl(0x41555856), libc.fcntl(0, 1027, 0),
        libc.ioctl(0, 0x80111500, 0), libc.setsockopt(link, 1, 77, b"1111", 4),
        libc.setsockopt(link, 6, 40, b"1111", 4), libc.socket(45, 2, 0)} == {-1}""")
        self.assertEqual(report["gaps"], [])

    def test_a_loop_that_polls_is_paused_and_reported(self) -> None:
        report = self.doctor("end = time.time() + 1\nwhile time.time() < end: pass")
        self.assertEqual(report["ending"], "exited with code 0")
        self.assertIn("polls without waiting", str(report["limits"]))

    def test_time_passes_while_a_program_makes_calls_without_waiting(self) -> None:
        report = self.doctor("import signal\nsignal.setitimer(signal.ITIMER_REAL, 0.01)\n"
                             "while True: os.getppid()", code=1)
        self.assertEqual(report["ending"], "was killed by SIGALRM")

    def test_a_fatal_signal_is_reported(self) -> None:
        self.assertEqual(self.doctor("ctypes.string_at(8)", 1)["ending"], "was killed by SIGSEGV")

    def test_a_limit_is_named_and_is_not_a_violation(self) -> None:
        text = self.partita("run", self.cluster("node: yes " + "y" * 200), code=4)
        self.assertIn("output limit", text)

    def test_ended_children_leave_the_process_table_at_once(self) -> None:
        file = self.cluster("node: sh -c 'for i in $(seq 300); do /bin/true; done; sleep 1000'")
        most = 0
        with subprocess.Popen([PARTITA, "run", file, "--here"], stdout=subprocess.DEVNULL) as trial:
            children = pathlib.Path(f"/proc/{trial.pid}/task/{trial.pid}/children")
            while trial.poll() is None:
                most = max(most, len(children.read_text().split()))
        self.assertEqual(trial.returncode, 0)
        self.assertIn(most, range(1, 20))


class Isolation(Case):
    def keep_changing(self, name: str) -> None:
        """Replaces a file of the machine every millisecond, until the test ends."""
        has_ended = threading.Event()
        os.mkdir("staging")  # so that a listing of the folder stays the same

        def change() -> None:
            pathlib.Path("staging/next").write_text(f"{time.monotonic_ns()}"[::-1] + "\n")
            os.replace("staging/next", name)

        def repeat() -> None:
            while not has_ended.wait(0.001):
                change()

        change()
        changer = threading.Thread(target=repeat)
        changer.start()
        self.addCleanup(changer.join)
        self.addCleanup(has_ended.set)

    def test_no_variable_descriptor_or_file_leaks(self) -> None:
        pathlib.Path("original").write_text("a")
        file = self.servers("print(*sorted(os.environ), os.open('new', os.O_CREAT))\n"
                            "open('original', 'a').write('b')\nprint(open('original').read())")
        self.assertEqual(self.printed(file), [
            "ANTITHESIS_OUTPUT_DIR ANTITHESIS_SDK_LOCAL_OUTPUT ANTITHESIS_STOP_FAULTS HOME LANG "
            "OPENSSL_ia32cap PARTITA_REPORT PATH PYTHONDONTWRITEBYTECODE SYSTEMD_RDRAND TZ 3",
            "ab"])
        self.assertEqual(sorted(os.listdir()), ["0.py", "a.cluster", "original"])
        self.assertEqual(pathlib.Path("original").read_text(), "a")

    def test_all_processes_end_when_the_search_is_killed(self) -> None:
        mark = os.getcwd()
        file = self.cluster("node: sh -c 'sleep 9 & sleep 1; while :; do :; done'")

        def count() -> int:
            total = 0
            for name in filter(str.isdigit, os.listdir("/proc")):
                try:
                    is_guest = "partita-node" in os.readlink(f"/proc/{name}/exe")
                    total += is_guest and os.readlink(f"/proc/{name}/cwd") == mark
                except OSError:
                    pass
            return total

        with subprocess.Popen([PARTITA, "explore", file, "--seed=1", "--watchdog=5m"]) as search:
            while count() < 2:
                self.assertIsNone(search.poll())
            search.kill()
        deadline = time.monotonic() + 60
        while count() > 0:
            self.assertLess(time.monotonic(), deadline)

    def test_the_twin_names_the_first_call_that_differs(self) -> None:
        self.keep_changing("changing")
        file = self.servers("print(os.read(os.open('changing', 0), 9))")
        text = self.partita("explore", file, "--set=logs=on", "--trials=3", "--seed=1", code=3)
        self.assertRegex(" ".join(text.split()), r'thread: \d+, name: "read"')
        self.assertIn("changing has changed during the search", text)

    def test_an_export_of_why_reports_nondeterminism(self) -> None:
        self.keep_changing("changing")
        self.cluster("node: sh -c 'sleep 1; cat changing; cat'")
        pathlib.Path("a").write_text("app processes cluster=a.cluster nodes=1 logs=on\nsleep 2\n")
        self.partita("why", "a", "--format=perfetto", code=3)

    def test_a_system_without_seccomp_is_refused_in_one_line(self) -> None:
        # A filter that fails prctl(PR_SET_SECCOMP) with EPERM.
        rules = [(32, 0, 0, 0), (21, 0, 3, 157), (32, 0, 0, 16), (21, 0, 1, 22),
                 (6, 0, 0, 0x50001), (6, 0, 0, 0x7fff0000)]
        code = b"".join(struct.pack("HBBI", *it) for it in rules)
        program = (f"code = ctypes.create_string_buffer({code!r})\nlibc = ctypes.CDLL(None)\n"
                   "libc.prctl(38, 1, 0, 0, 0)\n"
                   "libc.prctl(22, 2, (ctypes.c_long * 2)(6, ctypes.addressof(code)))\n"
                   "os.execv(sys.argv[1], sys.argv[1:])")
        result = subprocess.run(["python3", "-c", IMPORTS + program, PARTITA, "doctor", "true"],
                                capture_output=True, text=True)
        self.assertEqual(result.returncode, 2)
        self.assertRegex(result.stderr, r"^partita: this system forbids seccomp.*\n\Z")


@unittest.skipUnless(all(map(shutil.which, ["etcd", "memcached", "redis-sentinel"])), "no servers")
class Servers(Case):
    def setUp(self) -> None:
        super().setUp()
        shutil.copytree(EXAMPLES, ".", dirs_exist_ok=True)

    def test_redis_loses_writes_in_a_failover(self) -> None:
        self.partita("run", "redis.cluster")
        self.assertIn("kind: lost", self.partita("run", "failover.schedule", code=1))

    def test_etcd_stays_linearizable_in_a_partition_and_a_crash(self) -> None:
        steps = ("sleep 3", "fault partition { n1 } { n2 n3 }", "sleep 4", "fault heal",
                 "fault crash n2", "fault restart n2")
        self.partita("run", "etcd.cluster", *(f"--with={it}" for it in steps))

    def test_a_lost_write_of_memcached_is_found_and_replayed(self) -> None:
        text = self.partita("explore", "memcached.cluster", "--kinds=crash", "--seed=1", code=1)
        self.assertIn("no linearization", text)
        entry = re.findall(r"replay (\w+)", text)[-1]
        self.assertIn("exact", self.partita("replay", entry, code=1))


@unittest.skipUnless(all(map(os.path.exists, ["/usr/bin/gunicorn", "/usr/sbin/nginx",
                                              "/usr/lib/postgresql"])), "no servers")
class Examples(Case):
    def test_three_servers_survive_their_faults_with_equal_traces(self) -> None:
        command = [EXAMPLES.parents[1] / "tools" / "servers", "gunicorn", "nginx", "postgresql"]
        path = os.environ["PATH"] + ":/usr/sbin"
        result = subprocess.run(command, env={**os.environ, "PARTITA": PARTITA, "PATH": path},
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertEqual((result.returncode, result.stdout.count("holds")), (0, 3), result.stdout)


class Fuzzing(Case):
    def test_random_calls_are_repeatable_and_leave_no_trace(self) -> None:
        pathlib.Path("original").write_text("text")
        for seed in range(int(os.environ.get("PARTITA_FUZZ_SEEDS", "5"))):
            with self.subTest(seed=seed):
                file = self.cluster("node: cat", "node: cat", f"client: {RANDOM_CALLS} {seed}")
                words = "run", file, "--set=calls=on"
                self.assertEqual(self.partita(*words), self.partita(*words))
        self.assertEqual(sorted(os.listdir()), ["a.cluster", "original"])
        self.assertEqual(pathlib.Path("original").read_text(), "text")


unittest.main()
