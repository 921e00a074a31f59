"""Disk exits, the step `operations`, selected resets, first starts and varied parameters."""
import os
import unittest

from case import IMPORTS
from cluster_case import ClusterCase, write

# A set in a file. Its argument is what it does after a failed write.
STORE = IMPORTS + """log = os.open('log', os.O_CREAT | os.O_WRONLY | os.O_APPEND)
server = socket.create_server(('', 7))
refuses = False
while True:
    with server.accept()[0] as peer:
        request = peer.recv(99)
        if refuses:
            continue
        try:
            if request != b'read':
                os.write(log, request + b' ')
        except OSError:
            print('PANIC', file=sys.stderr)
            exec(sys.argv[1])
            continue
        peer.sendall(b'[' + open('log', 'rb').read() + b']')
"""
CLIENT = IMPORTS + """def call(f, value):
    print('{:process %d :type :invoke :f :%s :value %s}' % (number, f, value), flush=True)
    try:
        with socket.create_connection(('db', 7)) as peer:
            peer.sendall(str(value if f == 'add' else f).encode())
            reply = peer.recv(999).decode()
    except OSError:
        reply = ''
    outcome = 'ok' if reply else 'info' if f == 'add' else 'fail'
    value = reply if reply and f == 'read' else value
    print('{:process %d :type :%s :f :%s :value %s}' % (number, outcome, f, value), flush=True)
    return reply
number = served = 0
if sys.argv[1] == 'read':
    call('read', 'nil')
    sys.exit()
while (served if sys.argv[1] == 'retry' else number) < 6:
    time.sleep(1)
    number += 1
    served += bool(call('add', number))
    assert served == number or sys.argv[1] != 'strict'
"""
RESTART = "--set=disk-exits=restart"
FILL = "--with=fill db at write log #2"


class StoreCase(ClusterCase):
    def store(self, reaction: str, *lines: str, client: str = "add") -> str:
        write("store.py", STORE)
        write("client.py", CLIENT)
        return self.cluster(*lines, f"node db: python3 store.py '{reaction}'",
                            f"client: python3 client.py {client}", "final: python3 client.py read",
                            "check: set", "recovers: 90s")

    def kind(self, file: str, *words: str, code: int = 1) -> str:
        return str(self.report("run", file, *words, code=code)["violation"]["kind"])


class DiskExits(StoreCase):
    def test_an_exit_fails_by_default_with_a_hint(self) -> None:
        report = self.report("run", self.store("sys.exit(3)"), FILL, code=1)
        self.assertEqual(report["violation"]["kind"], "server exited")
        self.assertIn("--set disk-exits=restart", report["hint"])

    def test_a_failure_that_needs_the_restart_says_so(self) -> None:
        file = self.store('import signal; '
                          'signal.signal(15, lambda *_: (os.remove("log"), os._exit(0)))')
        report = self.report("run", file, FILL, RESTART, code=1)
        self.assertIn("--set disk-exits=fail", report["hint"])

    def test_a_server_starts_again_after_the_fault(self) -> None:
        for fault, reaction in (("full_disk", "sys.exit(3)"), ("failing_disk", "os.abort()")):
            times = self.account(self.store(reaction, "forbid: PANIC"), RESTART, "operations 1",
                                 f"fault {fault} db", "wait 3500ms", f"fault end {fault} db")
            self.assertEqual([int(it) for it in times["db starts"]], [0, 5])

    def test_a_child_may_abort(self) -> None:
        file = self.store("os.fork() or os.abort()")
        self.assertEqual(self.kind(file, FILL), "child crashed")
        self.partita("run", file, FILL, RESTART)

    def test_a_bad_access_a_loss_and_a_failed_start_are_violations(self) -> None:
        for reaction, expected in (("ctypes.string_at(0)", "exits"),
                                   ('os.remove("log"); sys.exit(1)', "history"),
                                   ('os.remove("log"); os.mkdir("log"); sys.exit(1)', "exits")):
            report = self.report("run", self.store(reaction), FILL, RESTART, code=1)
            self.assertEqual(report["violation"]["property"], expected)

    def test_a_server_that_refuses_work_is_restarted(self) -> None:
        for client in ("add", "retry"):
            times = self.account(self.store("refuses = True", client=client), FILL, RESTART)
            self.assertEqual(len(times["db is stopped because of its disk error"]), 1)

    def test_a_client_that_fails_at_the_refusal_decides_nothing(self) -> None:
        self.assertEqual(self.kind(self.store("pass", client="strict"), FILL, RESTART, code=4),
                         "client failed after a disk error")


class Operations(StoreCase):
    def kill_time(self, file: str, *steps: str) -> int:
        return int(self.account(file, *steps, "fault kill db", "fault restart db")["db starts"][1])

    def test_it_waits_for_responses_or_for_the_exit(self) -> None:
        file = self.store("pass")
        self.assertEqual(self.kill_time(file, "operations 1", "operations 3"), 4)
        self.assertEqual(self.kill_time(file, "operations all"), 6)
        self.assertEqual(self.kill_time(file, "operations 99"), 6)

    def test_without_a_check_it_counts_replies(self) -> None:
        self.store("pass")
        file = self.cluster("node db: python3 store.py pass",
                            "client: sh -c 'python3 client.py add >&2'")
        self.assertEqual(self.kill_time(file, "operations 2"), 2)

    def test_it_ends_without_progress(self) -> None:
        file = self.cluster("node db: sh -c 'while sleep 7; do :; done'", "client: sleep 200")
        self.assertEqual(self.kill_time(file, "operations 1"), 28)
        self.assertEqual(self.kill_time(file, "operations all"), 119)

    def test_it_waits_for_the_commands_of_a_template(self) -> None:
        os.chmod(write("t/serial_driver_a", "#!/bin/sh", "sleep 2"), 0o755)
        file = self.cluster("node db: sleep 999", "template: t")
        self.assertEqual(self.kill_time(file, *["start serial_driver_a"] * 2, "operations all"), 4)

    def test_it_waits_for_the_calls_of_a_workload(self) -> None:
        file = self.cluster("node db: sleep 999", "ready db: true", "workload: set",
                            "op add: sh -c 'sleep 2; echo ${value} >> set'", "op read: cat set")
        calls = ["op add 1", "op add 2", "op add 3"]
        self.assertEqual(self.kill_time(file, *calls, "operations 2"), 4)
        self.assertEqual(self.kill_time(file, *calls, "operations all"), 6)

    def test_bad_arguments_are_refused(self) -> None:
        for word in ("0", "some"):
            self.assertIn("expected", self.text("run", self.store("pass"),
                                                f"--with=operations {word}", code=2))


class Resets(ClusterCase):
    def test_a_step_selects_among_the_connections_of_a_client(self) -> None:
        write("hold.py", IMPORTS + "server = socket.create_server(('', 7))",
              "peers = [server.accept() for _ in range(9)]")
        write("pool.py", IMPORTS + "import select", "time.sleep(1)",
              "pool = [socket.create_connection(('db', 7)) for _ in range(3)]", "time.sleep(2)",
              "print([pool.index(it) + 1 for it in select.select(pool, [], [], 0)[0]],"
              " file=sys.stderr)")
        file = self.cluster("node db: python3 hold.py", "client a: python3 pool.py",
                            "client b: python3 pool.py")
        for words, ranks in (("b", [1]), ("c2 2", [2]), ("b 6", [3]), ("b all", [1, 2, 3])):
            times = self.account(file, "sleep 2", f"fault reset db {words}")
            self.assertEqual(sorted(it for it in times if "prints" in it),
                             ["a prints []", f"b prints {ranks}"])
        for words in ("reset db c3", "reset db b 0", "reset a db", "duplicate db a"):
            self.partita("run", file, f"--with=fault {words}", code=2)


class FirstStart(StoreCase):
    ON = "--set=first-start=on"

    def server(self, at_empty_file: str) -> str:
        write("db.sh", "[ -e id ] || { : > id; sync; sleep 1; echo 1 >> id; }",
              f"[ -s id ] || {at_empty_file}", ": > /dev/shm/up", "sleep 3",
              "echo 1 > late", "sleep 9999")
        return self.cluster("node db: sh db.sh", "setup db: sh -c 'echo 1 > early'",
                            "ready db: test -e /dev/shm/up", "setup: sleep 5", "client: true")

    def test_sites_exist_from_the_start_until_the_server_is_ready(self) -> None:
        file = self.server("true")
        for name, mode, starts in (("id", "off", 1), ("id", "on", 2), ("early", "on", 1),
                                   ("late", "on", 1)):
            times = self.account(file, f"--set=first-start={mode}",
                                 f"kill db at write {name} #1 for 1s")
            self.assertEqual(len(times["db starts"]), starts)

    def test_a_server_returns_from_a_fault_without_an_end(self) -> None:
        for verb in ("kill", "crash"):
            times = self.account(self.server("true"), self.ON, f"{verb} db at write id #1")
            self.assertEqual([int(it) for it in times["db starts"]], [0, 11])

    def test_a_server_that_does_not_come_up_is_a_violation(self) -> None:
        crash = "--with=crash db at write id #1 for 1s"
        self.assertEqual(self.kind(self.server("exit 1"), self.ON, crash), "server exited")
        self.assertEqual(self.kind(self.server("sleep 999"), self.ON, crash), "server is not ready")


class VariedValues(ClusterCase):
    def test_the_first_value_is_the_default(self) -> None:
        file = self.cluster("param A=1 or 2 or 3 B=x", "client: test ${A}${B} = 1x")
        self.partita("run", file)
        self.partita("run", file, "--set=A=2", code=1)

    def test_bad_values_are_refused(self) -> None:
        for values, message in (("or", "expected a value after `or`"), ("or true", "twice"),
                                ("or A=false", "expected only a value"),
                                ("or B=false", "expected only a value"),
                                ("or absent", 'with the value "absent" of A')):
            file = self.cluster(f"param A=true {values}", "client: ${A}")
            self.assertIn(message, self.text("run", file, code=2))


if __name__ == "__main__":
    unittest.main()
