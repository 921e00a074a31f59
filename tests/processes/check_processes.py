"""check_processes.py PARTITA RANDOM_CALLS [TEST...]. PARTITA_FUZZ_SEEDS lengthens the fuzzing."""
import json
import os
import pathlib
import re
import shutil
import struct
import subprocess
import sys
import tempfile
import time
import unittest

PARTITA, RANDOM_CALLS = (os.path.abspath(sys.argv.pop(1)) for _ in range(2))
HERE = pathlib.Path(__file__).resolve().parent
EXAMPLES = HERE.parents[1] / "examples" / "processes"
os.environ["PATH"] = "/usr/bin:/bin"
IMPORTS = "import ctypes, os, socket, sys, time\n"


class Case(unittest.TestCase):
    maxDiff = None

    def setUp(self) -> None:
        os.chdir(self.enterContext(tempfile.TemporaryDirectory()))

    def partita(self, *words: str, code: int = 0) -> str:
        result = subprocess.run([PARTITA, *words], capture_output=True, text=True)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def cluster(self, *lines: str) -> str:
        pathlib.Path("a.cluster").write_text("\n".join(["app processes", *lines]))
        return "a.cluster"

    def servers(self, *programs: str) -> str:
        """A cluster of Python programs that keep running."""
        for index, program in enumerate(programs):
            pathlib.Path(f"{index}.py").write_text(IMPORTS + program + "\ntime.sleep(1e6)\n")
        return self.cluster(*(f"node: python3 -u {index}.py" for index in range(len(programs))))

    def printed(self, file: str, *steps: str) -> list[str]:
        text = self.partita("run", file, "--set=logs=on", *(f"--with={it}" for it in steps))
        return re.findall(r"^n\d prints (.*)  \(", text, re.MULTILINE)

    def doctor(self, program: str, code: int = 0) -> dict[str, str]:
        words = ["doctor", "--json", "--", "python3", "-c", IMPORTS + program]
        return json.loads(self.partita(*words, code=code))


class Kernel(Case):
    def test_system_calls_have_the_results_of_linux(self) -> None:
        program = HERE / "programs" / "linux_behaviour.py"
        simulated = self.printed(self.servers(program.read_text()))
        actual = subprocess.check_output(["python3", program], text=True)
        self.assertEqual(simulated, actual.splitlines())

    def test_a_clock_fault_moves_only_the_wall_clock(self) -> None:
        file = self.servers("time.sleep(2)\nprint(int(time.time()), int(time.monotonic()))")
        self.assertEqual(self.printed(file, "fault clock n1 +60s"), ["1700000062 1002"])

    def test_random_numbers_differ_by_node_and_incarnation_but_not_by_run(self) -> None:
        file = self.servers(*["import random\nprint(random.random())"] * 2)
        numbers = self.printed(file, "fault crash n1", "fault restart n1")
        self.assertEqual(len(set(numbers)), 3)
        self.assertEqual(self.printed(file, "fault crash n1", "fault restart n1"), numbers)

    def test_an_unknown_call_is_named_and_refused(self) -> None:
        report = self.doctor("os.mkfifo('x')", code=4)
        self.assertRegex(report["ending"], "system call mknod(at)? is not simulated")

    def test_a_loop_that_polls_is_paused_and_reported(self) -> None:
        report = self.doctor("end = time.time() + 1\nwhile time.time() < end: pass")
        self.assertEqual(report["ending"], "exited with code 0")
        self.assertIn("polls without waiting", report["limits"][0])

    def test_calls_that_are_simulated_in_part_are_reported(self) -> None:
        report = self.doctor("socket.socket().setsockopt(1, socket.SO_KEEPALIVE, 1)\n"
                             "os.posix_fallocate(os.open('a', os.O_CREAT | os.O_RDWR), 0, 9)\n"
                             "socket.socket(socket.AF_INET6)", code=1)
        self.assertEqual([it.split()[0] for it in report["limits"]], ["opens", "reserves", "sets"])

    def test_select_returns_the_remaining_time(self) -> None:
        file = self.servers("rest = (ctypes.c_long * 2)(1, 0)\n"
                            "ctypes.CDLL(None).select(0, None, None, None, rest)\nprint(*rest)")
        self.assertEqual(self.printed(file), ["0 0"])

    def test_a_fatal_signal_is_reported(self) -> None:
        self.assertEqual(self.doctor("ctypes.string_at(8)", 1)["ending"], "was killed by SIGSEGV")


class Isolation(Case):
    def test_no_variable_descriptor_or_file_leaks(self) -> None:
        pathlib.Path("original").write_text("a")
        file = self.servers("print(*sorted(os.environ), os.open('new', os.O_CREAT))\n"
                            "open('original', 'a').write('b')\nprint(open('original').read())")
        self.assertEqual(self.printed(file), ["HOME LANG PATH PYTHONDONTWRITEBYTECODE TZ 3", "ab"])
        self.assertEqual(sorted(os.listdir()), ["0.py", "a.cluster", "original"])
        self.assertEqual(pathlib.Path("original").read_text(), "a")

    def test_all_processes_end_when_the_search_is_killed(self) -> None:
        mark = os.getcwd()
        file = self.cluster(f"node: sh -c 'sleep 9 & sleep 1; while :; do :; done' {mark}")

        def count() -> int:
            total = 0
            for name in filter(str.isdigit, os.listdir("/proc")):
                try:
                    total += mark.encode() in pathlib.Path("/proc", name, "cmdline").read_bytes()
                except OSError:
                    pass
            return total

        with subprocess.Popen([PARTITA, "explore", file, "--watchdog=5m"]) as search:
            while count() < 2:
                self.assertIsNone(search.poll())
            search.kill()
        deadline = time.monotonic() + 60
        while count() > 0:
            self.assertLess(time.monotonic(), deadline)

    def test_the_twin_names_the_first_call_that_differs(self) -> None:
        # The link leads past the simulated /proc to the real process id.
        os.symlink("/proc/self/stat", "changing")
        file = self.servers("print(os.read(os.open('changing', 0), 9))")
        text = self.partita("explore", file, "--set=logs=on", "--trials=3", "--seed=1", code=3)
        self.assertRegex(" ".join(text.split()), r'thread: \d+, name: "read"')

    def test_an_export_of_why_reports_nondeterminism(self) -> None:
        os.symlink("/proc/sys/kernel/random/uuid", "changing")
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


class Network(Case):
    ECHO = ("peer, _ = socket.create_server(('', 7)).accept()\n"
            "while data := peer.recv(1000): peer.sendall(data)\npeer.close()")
    CLIENT = """try:
    time.sleep(1)
    link = socket.create_connection(('n1', 7))
    time.sleep(2)
    for part in b'a', b'b', b'c': link.send(part)
    link.shutdown(socket.SHUT_WR)
    result = link.makefile().read()
except OSError as error:
    result = type(error).__name__
print(result, int(time.monotonic()) - 1000)"""
    CUT = "fault partition { n1 } { n2 }"

    def outcome(self, *steps: str) -> list[str]:
        return self.printed(self.servers(self.ECHO, self.CLIENT), *steps)

    def test_a_connection_is_refused_without_a_listener(self) -> None:
        self.assertEqual(self.printed(self.servers("", self.CLIENT)), ["ConnectionRefusedError 1"])

    def test_connect_and_send_time_out_in_a_partition(self) -> None:
        self.assertEqual(self.outcome(self.CUT, "sleep 200"), ["TimeoutError 128"])
        self.assertEqual(self.outcome("sleep 2", self.CUT, "sleep 999"), ["TimeoutError 927"])

    def test_a_connection_survives_a_short_partition(self) -> None:
        steps = "sleep 2", self.CUT, "sleep 3", "fault heal", "sleep 5"
        self.assertEqual(self.outcome(*steps), ["abc 6"])

    def test_a_half_open_connection_is_reset(self) -> None:
        steps = "sleep 2", "fault crash n1", "fault restart n1", "sleep 5"
        self.assertEqual(self.outcome(*steps), ["ConnectionResetError 3"])

    def test_an_exit_closes_a_connection_on_which_a_thread_waits(self) -> None:
        client = ("import threading\ntime.sleep(1)\nif os.fork() == 0:\n"
                  "    link = socket.create_connection(('n1', 7))\n"
                  "    threading.Thread(target=link.recv, args=[1]).start()\n"
                  "    time.sleep(1), os._exit(0)")
        self.assertEqual(self.printed(self.servers(self.ECHO + "\nprint('end')", client)), ["end"])

    def test_a_sender_without_a_receiver_is_stopped(self) -> None:
        client = ("link = socket.create_connection(('n1', 7))\ntime.sleep(2)\n"
                  "while True: link.send(bytes(1 << 20)), time.sleep(0.01)")
        text = self.partita("run", self.servers(self.ECHO, "time.sleep(1)\n" + client),
                            "--with=sleep 2", "--with=" + self.CUT, "--with=sleep 9", code=4)
        self.assertIn("send bound", text)

    def test_no_single_fault_changes_the_stream(self) -> None:
        file = self.servers(self.ECHO, "import signal\nsignal.alarm(20)\n" + self.CLIENT +
                            "\nassert result == 'abc'\nsignal.alarm(0)")
        self.partita("exhaust", file, "--with=sleep 30", "--deviations=1",
                     "--kinds=omission,duplication,corruption,late_copy,reordering:50ms")

    def test_late_copies_do_not_repeat_a_closed_connection(self) -> None:
        server = """server = socket.create_server(('', 7))
while True:
    with server.accept()[0] as peer:
        try: print(peer.recv(9))
        except ConnectionResetError: pass"""
        file = self.servers(server, "socket.create_connection(('n1', 7)).send(b'a')")
        copies = (f"duplicate n2 -> n1 tcp_{it} #1 by 3s" for it in ("connect", "data"))
        self.assertEqual(self.printed(file, *copies), ["b'a'"])

    def test_a_lost_datagram_stays_lost(self) -> None:
        start = "end = socket.socket(type=socket.SOCK_DGRAM)\nend.bind(('', 9))\n"
        file = self.servers(start + "while True: print(end.recvfrom(9))",
                            start + "for part in b'a', b'b': end.sendto(part, ('n1', 9))")
        self.assertEqual(self.printed(file, "omit n2 -> n1 udp #1"), ["(b'b', ('10.0.0.2', 9))"])


class Disk(Case):
    PROGRAM = """if os.path.exists('data/log'): print(open('data/log').read())
else:
    os.mkdir('data')
    log = os.open('data/log', os.O_CREAT | os.O_WRONLY)
    os.write(log, b'a'), os.fsync(log), os.fsync(os.open('data', 0))
    try: os.write(log, b'b')
    except OSError as error: print(error.strerror)"""

    def after_crash(self, *lines: str) -> list[str]:
        steps = "sleep 1", "fault crash n1", "fault restart n1"
        return self.printed(self.servers(self.PROGRAM), *steps, *lines)

    def test_a_crash_keeps_data_according_to_the_disk_model(self) -> None:
        self.assertEqual(self.after_crash(), ["a"])
        self.assertEqual(self.after_crash("keep n1 at write data:log #2"), ["ab"])
        self.assertEqual(self.after_crash("crash n1 at sync data:log #1"), [])

    def test_disk_faults_reach_the_program(self) -> None:
        self.assertEqual(self.after_crash("fill n1 at write data:log #2"),
                         ["No space left on device", "a"])


class Input(Case):
    def test_a_bad_line_is_named(self) -> None:
        for line in ("nod a: cat", "node b: missing", "node b:", "node a: cat", "node 1/: cat",
                     "check: nothing", "client: ./a.cluster", "client: 'cat"):
            text = self.partita("run", self.cluster("node a: cat", line), code=2)
            self.assertRegex(text, r"^partita: .*a.cluster:3: .*\n\Z")

    def test_other_encodings_and_line_ends_are_read(self) -> None:
        pathlib.Path("a.cluster").write_text("# x\r\nApp Processes\r\nNode A: cat\r\n", "utf-16")
        self.assertIn("n1 starts a", self.partita("run", "a.cluster"))

    def test_clients_are_checked_after_a_server_exits(self) -> None:
        events = "echo 1 :invoke :read nil; echo 1 :ok :read 5"
        file = self.cluster("node: true", f"final: sh -c '{events}'", "check: register")
        self.assertIn("no linearization", self.partita("run", file, "--property=history", code=1))

    def test_a_history_without_a_check_does_not_hold(self) -> None:
        file = self.cluster("node: cat", "client: echo 1 :invoke :read nil")
        self.assertIn("has no check", self.partita("run", file, code=4))

    def test_a_line_that_is_not_an_event_is_quoted(self) -> None:
        file = self.cluster("node: cat", "client: echo {starting", "check: register")
        text = " ".join(self.partita("run", file, code=1).split())
        self.assertIn('c1 printed "{starting"', text)

    def test_why_shows_the_history_that_clients_print(self) -> None:
        events = ["1 :invoke :write 4", "1 :ok :write 4", "1 :invoke :read nil", "1 :ok :read 5"]
        script = "; ".join("echo " + it for it in events)
        self.cluster("node: sh -c 'echo up >&2; cat'", f"client: sh -c '{script}'",
                     "check: register")
        pathlib.Path("a").write_text("app processes cluster=a.cluster nodes=1\nsleep 1\n")
        text = self.partita("why", "a", "--log-stderr", code=1)
        self.assertRegex(text, r"> \d+ +c1 returns \(line 4\): process 1 read : ok 5")
        self.assertIn("n1 prints up", self.partita("replay", "a", "--log-stderr", code=1))
        bars = self.partita("why", "a", "--format=history-svg", code=1)
        self.assertIn("1. process 1 write 4", bars)
        pathlib.Path("a.edn").write_text(self.partita("why", "a", "--format=edn", code=1))
        self.partita("check", "a.edn", "--model=register", code=1)

    def test_why_exports_operations_that_share_a_line(self) -> None:
        events = [{"process": 1, "type": kind, "f": "read", "value": value}
                  for kind, value in [("invoke", None), ("ok", 5)]]
        pathlib.Path("events").write_text(json.dumps(events) + "\n")
        self.cluster("node: cat", "client: cat events", "check: register")
        pathlib.Path("a").write_text("app processes cluster=a.cluster nodes=1\nsleep 1\n")
        pathlib.Path("a.edn").write_text(self.partita("why", "a", "--format=edn", code=1))
        self.partita("check", "a.edn", "--model=register", code=1)
        self.partita("why", "a", "--html=a.cluster", code=2)

    def test_sleep_lasts_while_the_first_server_is_down(self) -> None:
        text = self.partita("run", self.cluster("node: cat"), "--with=fault crash n1")
        self.assertIn("n1 starts n1  (5000.000 ms)", text)

    def test_failing_programs_and_empty_histories_do_not_hold(self) -> None:
        self.assertIn("server exited", self.partita("run", self.cluster("node: true"), code=1))
        file = self.cluster("node: cat", "client: false")
        self.assertIn("client failed", self.partita("run", file, code=1))
        self.partita("run", self.cluster("node: cat", "client: true", "check: register"), code=4)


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
