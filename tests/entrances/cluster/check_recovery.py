"""check_recovery.py PARTITA [TEST...]: the property `recovers`, and runs that prove nothing."""
import unittest

from case import IMPORTS
from cluster_case import ClusterCase, write

# Stores one word. After a restart it waits for argv[1] seconds before it listens.
STORE = IMPORTS + """if time.time() > 1700000001: time.sleep(int(sys.argv[1]))
server = socket.create_server(('', 7))
peers = []
while True:
    peers.append(server.accept()[0])
    if peers[-1].recv(9) != b'listen': peers.pop().sendall(b'ok')
"""
# argv: the process, then the functions. Failures have the type argv[2].
CLIENT = IMPORTS + """import json
def report(kind, function):
    value = 1 if function in ('write', 'enqueue') or kind == 'ok' else None
    print(json.dumps({'process': int(sys.argv[1]), 'type': kind, 'f': function, 'value': value}),
          flush=True)
for function in sys.argv[3:]:
    time.sleep(0.2)
    report('invoke', function)
    try:
        peer = socket.create_connection(('db', 7), 1)
        peer.sendall(b'ask')
        peer.recv(9)
        report('ok', function)
    except OSError:
        if sys.argv[2] != 'none': report(sys.argv[2], function)
"""
LISTENER = IMPORTS + """time.sleep(0.2)
peer = socket.create_connection(('db', 7))
peer.sendall(b'listen')
print('subscribed', file=sys.stderr)
"""
CRASH = "--with=sleep 2", "--with=fault crash db"


class RecoveryCase(ClusterCase):
    def setUp(self) -> None:
        super().setUp()
        write("store.py", STORE)
        write("client.py", CLIENT)

    def store(self, pause: int, *lines: str) -> str:
        return self.cluster(f"node db: /usr/bin/python3 store.py {pause}", *lines)

    def checked(self, pause: int, final: str, *lines: str) -> str:
        return self.store(pause, "client: /usr/bin/python3 client.py 1 fail write",
                          f"final reader: /usr/bin/python3 client.py 2 {final}",
                          "check: register", *lines)


class Clients(RecoveryCase):
    def listener(self, wait: str, *lines: str) -> str:
        write("listener.py", LISTENER + wait)
        return self.store(0, "client listener: /usr/bin/python3 listener.py", *lines)

    def test_a_stuck_client_is_named_with_its_call_and_connection(self) -> None:
        for wait, call in (("peer.recv(1)", "recvfrom"),
                           ("import select; select.select([peer], [], [])", "pselect6"),
                           ("import select; s = select.epoll(); s.register(peer, 1); s.poll()",
                            "epoll_wait")):
            with self.subTest(call=call):
                violation = self.report("run", self.listener(wait), *CRASH, code=1)["violation"]
                self.assertEqual((violation["property"], violation["kind"]),
                                 ("recovers", "client does not exit"))
                self.assertRegex(violation["explanation"],
                                 "^listener did not exit within 10 minutes after the faults had "
                                 f"ended: .* in {call} on the connection to db:7; .*subscribed$")

    def test_the_bound_can_be_changed_or_switched_off(self) -> None:
        file = self.listener("time.sleep(100)", "recovers: 1m")
        self.report("run", file, *CRASH, code=1)
        self.report("run", file, *CRASH, "--set=recovers=2m", code=0)
        self.assertIn("1s to 24h", self.text("run", file, "--set=recovers=x", code=2))
        file = self.listener("peer.recv(1)", "recovers: off")
        self.assertIn("listener did not exit", self.text("run", file, *CRASH, code=4))

    def test_another_property_does_not_hold_if_a_client_is_stuck(self) -> None:
        file = self.listener("peer.recv(1)")
        self.report("run", file, *CRASH, "--property=exits", code=4)
        self.report("run", file, *CRASH, "--property=recovers", code=1)

    def test_a_long_workload_is_not_blamed_and_ends_a_search(self) -> None:
        report = self.report("explore", self.listener("time.sleep(1000)"), code=4)
        self.assertEqual((report["trials"], report["counterexamples"]), (1, []))

    def test_a_client_whose_operations_succeed_is_not_blamed(self) -> None:
        file = self.store(0, "client: /usr/bin/python3 client.py 1 fail" + " write" * 200,
                          "check: register", "recovers: 20s")
        self.assertIn("still succeed", self.text("run", file, *CRASH, code=4))

    def test_the_bound_begins_when_delayed_packets_have_arrived(self) -> None:
        file = self.cluster("node db: /usr/bin/python3 store.py 0",
                            "node relay: /usr/bin/python3 relay.py",
                            "client: /usr/bin/python3 fetch.py relay", "recovers: 20s")
        write("relay.py", IMPORTS + """server = socket.create_server(('', 7))
time.sleep(0.2)
socket.create_connection(('db', 7))
server.accept()[0].close()
time.sleep(1e6)""")
        write("fetch.py", IMPORTS + "time.sleep(1); socket.create_connection(('relay', 7)).recv(9)")
        self.report("run", file, "--with=delay relay -> db tcp_connect #1 by 40s", code=0)
        text = self.text("run", file, "--with=delay relay -> db tcp_connect #1 by 100s", code=4)
        self.assertIn("still delaying packets", text)


class FinalClients(RecoveryCase):
    def test_a_server_that_never_serves_again_violates_recovers(self) -> None:
        for final in ("fail read", "info write", "none read"):
            with self.subTest(final=final):
                file = self.checked(100_000, final)
                violation = self.report("run", file, *CRASH, code=1)["violation"]
                self.assertEqual(violation["property"], "recovers")
                self.assertIn("no operation of reader succeeded", violation["explanation"])

    def test_a_search_waits_for_a_busy_server_as_long_as_a_run_does(self) -> None:
        write("store.py", STORE.replace("time.sleep(int(sys.argv[1]))",
                                        "[time.sleep(0.002) for _ in range(99_000)]"))
        self.report("explore", self.checked(0, "fail read", "recovers: 150s"), *CRASH, "--trials=1",
                    "--no-shrink", code=1)

    def test_a_refused_connection_is_not_an_empty_queue(self) -> None:
        file = self.store(100_000, "client: /usr/bin/python3 client.py 1 fail enqueue",
                          "final: /usr/bin/python3 client.py 2 fail dequeue", "check: queue",
                          "recovers: 5s")
        self.assertEqual(self.report("run", file, *CRASH, code=1)["violation"]["property"],
                         "recovers")

    def refusing(self, check: str, *answers: tuple[str, str]) -> str:
        """The final client has an answer from the server, and reports these outcomes."""
        write("final.jsonl", *(f'{{"process": 2, "type": "{it}", "f": "{name}", "value": 1}}'
                               for name, outcome in answers for it in ("invoke", outcome)))
        return self.store(0, "client: /usr/bin/python3 client.py 1 fail write", "recovers: 5s",
                          "final: sh -c '/usr/bin/python3 client.py 2 fail x >&2; cat final.jsonl'",
                          "check: " + check)

    def test_without_a_model_a_refusal_of_any_name_is_an_answer(self) -> None:
        for name in "transfer", "withdraw", "read":
            self.report("run", self.refusing("run true", (name, "fail")), *CRASH)

    def test_a_search_also_takes_a_refusal_for_an_answer(self) -> None:
        self.report("explore", self.refusing("run true", ("read", "fail")), "--trials=1", *CRASH)

    def test_a_read_that_the_check_needs_must_succeed(self) -> None:
        file = self.refusing("register", ("write", "ok"), ("read", "fail"))
        self.assertIn("no read of", self.text("run", file, *CRASH, code=1))

    def test_an_open_update_is_not_repeated(self) -> None:
        self.assertIn("such as `info`",
                      self.text("run", self.checked(3, "none write"), *CRASH, code=4))

    def test_a_slow_recovery_holds(self) -> None:
        report = self.report("run", self.checked(100, "fail read"), *CRASH)
        self.assertEqual(report["operations"]["read"], {"ok": 1, "failed": 0, "unknown": 0})

    def test_a_server_that_is_not_ready_again_violates_recovers(self) -> None:
        file = self.store(100_000, "ready db: /usr/bin/python3 probe.py", "recovers: 5s")
        write("probe.py", IMPORTS + "socket.create_connection(('db', 7)).sendall(b'listen')")
        self.assertIn("db was not ready", self.text("run", file, *CRASH, code=1))


class Histories(RecoveryCase):
    def test_a_run_without_a_fault_and_without_an_update_is_inconclusive(self) -> None:
        write("refused.jsonl", *(f'{{"process": 1, "type": "{kind}", "f": "{name}", "value": {it}}}'
                                 for kind, name, it in (("invoke", "add", 1), ("fail", "add", 1),
                                                        ("invoke", "read", "null"),
                                                        ("ok", "read", []))))
        file = self.cluster("node db: cat", "client: cat refused.jsonl", "check: set")
        self.assertIn("no update succeeded", self.text("run", file, code=4))
        self.assertIn("add 0 ok, 1 failed, 0 unknown", self.text("run", file, *CRASH))
        report = self.report("explore", file, "--trials=3", "--seed=1", code=4)
        self.assertEqual(report["tested"]["operations"],
                         {"add": {"ok": 0, "failed": 3, "unknown": 0},
                          "read": {"ok": 3, "failed": 0, "unknown": 0}})

    def test_a_result_of_the_wrong_type_is_a_violation_after_a_fault(self) -> None:
        write("lost.jsonl", *(f'{{"process": 1, "type": "{kind}", "f": "read", "value": null}}'
                              for kind in ("invoke", "ok")))
        file = self.cluster("node db: cat", "client: cat lost.jsonl", "check: counter")
        self.assertIn("read returned null", self.text("run", file, code=2))
        self.assertEqual(self.report("run", file, *CRASH, code=1)["violation"]["kind"],
                         "unexpected result")

    def test_a_log_line_in_the_history_is_bad_input(self) -> None:
        for line in ("connecting to db", "2024-01-01 12:00:00 INFO connecting to db",
                     "[main] connecting to db"):
            write("talk.sh", f"echo '{line}'", "exec /usr/bin/python3 client.py 1 fail write")
            write("late.sh", "/usr/bin/python3 client.py 1 fail write", f"echo '{line}'")
            for script in ("talk.sh", "late.sh"):
                with self.subTest(line=line, script=script):
                    file = self.store(0, f"client talker: sh {script}", "check: register")
                    self.assertRegex(self.partita("run", file, code=2),
                                     r"^.*: .*talker printed .*connecting to db.*\n\Z")
        for command in ("explore", "exhaust", "doctor"):
            with self.subTest(command=command):
                self.assertIn("talker printed", self.text(command, file, code=2))


if __name__ == "__main__":
    unittest.main()
