"""check_promises.py PARTITA STORE [TEST...]: what each generated workload promises, and the
contracts that a file can declare. The rules themselves have unit tests in this folder."""
import shutil
import sys
import unittest

from cluster_case import ClusterCase, write
from seeds import trials_for

STORE = sys.argv.pop(1)
# A server of a set in its memory. Each request is one line, and `get` is answered with all numbers.
SERVER = """import _socket as socket, sys
server, numbers = socket.socket(), []
server.bind(('', 7))
server.listen()
while True:
    peer = socket.socket(fileno=server._accept()[0])
    try:
        word = peer.recv(99)
        if word.isdigit(): numbers.append(word)
        peer.sendall(b'[' + b','.join(numbers) + b']')
    except OSError:
        pass
    peer.close()
"""
# Writes to the servers of its first argument, and needs that many answers.
ADAPTER = """import _socket as socket, json, sys, time
def ask(host, word):
    peer = socket.socket()
    peer.settimeout(0.2)
    try:
        peer.connect((host.encode(), 7))
        peer.sendall(word)
        return json.loads(peer.recv(9999))
    except (OSError, ValueError):
        return None
hosts, quorum, mode = sys.argv[1].split(','), int(sys.argv[2]), sys.argv[3]
start = time.monotonic()
for it in map(json.loads, sys.stdin):
    if it['f'] == 'add':
        answers = [ask(host, b'%d' % it['value']) for host in hosts]
        answer = {} if len(hosts) - answers.count(None) >= quorum else None
        if mode == 'primary' and it['server'] != 'a': answer = None
    else:
        asks_all = mode == 'all' or mode == 'lags' and time.monotonic() > start + 20
        answers = [ask(host, b'get') for host in (hosts if asks_all else [it['server']])]
        answer = {'value': list({n for each in answers for n in each or []})}
        if mode == 'standby' and it['server'] != 'a' or answers == [None]: answer = None
    print(json.dumps({'error': 'no'} if answer is None else answer), flush=True)
"""


class PromiseCase(ClusterCase):
    def store(self, workload, modes, *lines):
        shutil.copy(STORE, "store")
        return self.cluster(f"workload: {workload}", f"adapter db: ./store {modes}", *lines)

    def servers(self, adapter, *lines, names="abc", options=""):
        write("server.py", SERVER)
        write("adapter.py", ADAPTER)
        return self.cluster(*(f"node {it}: python3 -S server.py" for it in names),
                            f"workload: set {options}", f"adapter: python3 -S adapter.py {adapter}",
                            *lines)

    def steps(self, file, *steps, code=0):
        return self.report("run", write("a.schedule", f"app processes cluster={file}", *steps),
                           code=code)

    def search(self, file, trials=60, code=0):
        return self.report("explore", file, f"--trials={trials_for(code, trials)}", "--no-save",
                           code=code)

    def assert_violates(self, report, name, kind):
        self.assertEqual((report["violation"]["property"], report["violation"]["kind"]),
                         (name, kind))


class Durability(PromiseCase):
    def test_a_weak_level_does_not_excuse_a_store_that_loses_everything(self):
        loss = "op write 1 client=2", "operations all", "fault kill db"
        workload = "register sequential functions=write,read"
        self.assert_violates(self.steps(self.store(workload, "register forgets"), *loss, code=1),
                             "history", "lost write")
        self.steps(self.store(workload, "register forgets", "durable: off"), *loss)

    def test_a_default_search_finds_the_loss_and_the_fix_holds(self):
        workload = "register sequential functions=write,read"
        self.assertEqual(self.search(self.store(workload, "register forgets"), code=1)["violation"]
                         ["property"], "history")
        self.search(self.store(workload, "register"))


class Convergence(PromiseCase):
    def test_a_server_that_stays_empty_is_named(self):
        report = self.search(self.servers("a,b 2 own"), code=1)
        self.assert_violates(report, "history", "stale server")
        self.assertIn("on c, the final `read` lacks", report["violation"]["explanation"])
        self.steps(self.servers("a,b 2 own", "converges: off"), "op add 1")
        self.steps(self.servers("a,b,c 3 own"), "op add 1")

    def test_a_server_may_lag_unless_the_file_forbids_it(self):
        self.steps(self.servers("a,b 2 lags"), "op add 1")
        self.steps(self.servers("a,b 2 lags", "converges: 2s"), "op add 1", code=1)
        self.steps(self.servers("a,b 2 lags", options="settle=2s"), "op add 1", code=1)

    def test_an_update_of_unknown_outcome_must_be_on_all_servers_or_none(self):
        report = self.steps(self.servers("a,b,c 3 own"), "fault kill c", "op add 1", "wait 1s",
                            "fault restart c", "wait 1s", "op add 2", code=1)
        self.assert_violates(report, "history", "servers differ")

    def test_a_standby_that_refuses_reads_is_only_named(self):
        self.assertIn("b, c did not answer the final read",
                      self.text("run", self.servers("a 1 standby")))


class Recovery(PromiseCase):
    def test_updates_must_work_again(self):
        for workload in "set", "lock":
            with self.subTest(workload):
                self.assert_violates(self.search(self.store(workload, "wedged"), code=1),
                                     "recovers", "updates fail")
                self.search(self.store(workload, "correct"))

    def test_a_lock_that_cannot_be_released_is_no_refusal(self):
        report = self.steps(self.store("lock", "never-releases"), "op acquire", "wait 1s",
                            "fault kill db", code=1)
        self.assert_violates(report, "recovers", "updates fail")

    def test_one_line_switches_it_off(self):
        self.steps(self.store("set", "wedged", "recovers: off"), "op add 1", "wait 1s",
                   "fault kill db")


class Availability(PromiseCase):
    FAULTS = "faults: pause freeze"

    def test_a_cluster_that_needs_one_server_is_found_and_a_quorum_holds(self):
        lines = "available: 10s", "converges: off", self.FAULTS
        report = self.search(self.servers("a 1 all", *lines), code=1)
        self.assert_violates(report, "availability", "outage")
        self.assertIn("only a had a fault", report["violation"]["explanation"])
        self.search(self.servers("a,b,c 2 all", *lines), trials=12)

    def test_a_short_fault_or_one_of_a_majority_is_no_violation(self):
        file = self.servers("a 1 all", "available: 10s", "converges: off")
        self.steps(file, "op add 1", "wait 1s", "fault pause a", "wait 8s", "fault resume a")
        self.steps(file, "op add 1", "wait 1s", "fault pause a", "fault pause b", "wait 30s")
        self.steps(file, "op add 1", "wait 1s", "fault pause a", "wait 30s", "fault resume a",
                   code=1)

    def test_a_faulty_server_may_be_the_one_that_works(self):
        file = self.servers("a 1 primary", "available: 10s", "converges: off")
        self.steps(file, "op add 1", "wait 1s", "fault clock a +1s", "wait 30s")

    def test_a_slow_disk_is_one_fault_however_often_it_delays(self):
        file = self.store("set", "correct", "node b: sleep 9999", "node c: sleep 9999",
                          "available: 10s")
        self.steps(file, "op add 1", "wait 1s", "fault slow_disk db 10ms", "wait 5s")

    def test_a_parameter_may_switch_it_off_but_not_on(self):
        outage = "--with=op add 1", "--with=wait 1s", "--with=fault pause a", "--with=wait 30s"
        lines = "available: ${BOUND}", "converges: off"
        file = self.servers("a 1 all", "param BOUND=10s", *lines)
        self.text("run", file, *outage, code=1)
        self.text("run", file, "--set=BOUND=off", *outage)
        file = self.servers("a 1 all", "param BOUND=off", *lines)
        self.assertIn("cannot switch `available` on",
                      self.text("run", file, "--set=BOUND=10s", *outage, code=2))

    def test_without_the_line_the_longest_outage_is_reported(self):
        file = self.servers("a 1 all", "converges: off", self.FAULTS)
        self.assertRegex(self.text("explore", file, "--seed=1", "--trials=12"),
                         "outage updates failed for .* while most servers had no fault")

    def test_mistakes_are_refused(self):
        self.assertIn("at least three servers",
                      self.text("run", self.servers("a 1 all", "available: 10s", names="ab"),
                                code=2))
        for line, hint in (("available: 0s", "from 1s to 1h"), ("converges: on", "off or a"),
                           ("durable: 5s", "durable: on|off")):
            self.assertIn(hint, self.text("run", self.servers("a 1 all", line), code=2))
        self.assertIn("needs a line `workload",
                      self.text("run", self.cluster("node: sleep 9", "durable: off"), code=2))


class Queues(PromiseCase):
    def test_a_queue_may_declare_that_it_repeats_or_reorders(self):
        for contract, mode in ("at-least-once", "redelivers"), ("unordered", "newest-first"):
            with self.subTest(contract):
                self.search(self.store("queue", mode), code=1)
                self.search(self.store(f"queue {contract}", mode))

    def test_neither_allows_a_loss(self):
        for contract in "Unordered at-least-once", "unordered":
            self.assert_violates(self.search(self.store(f"queue {contract}", "forgets"), code=1),
                                 "history", "lost element")

    def test_a_queue_that_repeats_its_head_for_ever_has_lost_the_rest(self):
        report = self.steps(self.store("queue at-least-once", "peeks"), "op enqueue 1",
                            "op enqueue 2", code=1)
        self.assertIn("kept repeating elements", report["violation"]["explanation"])

    def test_an_unordered_queue_does_not_repeat(self):
        self.assert_violates(self.search(self.store("queue unordered", "redelivers"), code=1),
                             "history", "duplicate element")


class Locks(PromiseCase):
    KINDS = "faults: kill stop freeze"

    def test_each_contract_holds_only_if_it_is_declared(self):
        for contract, modes in (("owner", "owner"), ("lease=2s", "lease"),
                                ("fenced lease=2s", "owner lease token")):
            with self.subTest(contract):
                self.search(self.store("lock", modes, self.KINDS), code=1)
                self.search(self.store(f"lock {contract}", modes, self.KINDS))

    def test_a_lease_meets_faults_of_clocks_only_on_request(self):
        file = self.store("lock lease=2s", "lease")
        self.assertNotIn("clock", self.text("explore", file, "--print"))
        self.assertIn("clock", self.text("explore", file, "--print", "--kinds=usual"))

    def test_each_contract_is_checked(self):
        for contract, modes in (("owner", "correct"), ("lease=2s", "short-lease"),
                                ("fenced", "owner token-in-memory")):
            with self.subTest(contract):
                report = self.search(self.store(f"lock {contract}", modes, self.KINDS), code=1)
                self.assertEqual(report["violation"]["property"], "history")

    def test_mistakes_are_refused(self):
        for workload, hint in (("set lease=2s", "expected clients=N"),
                               ("lock sequential lease=2s", "expected linearizable"),
                               ("lock lease=0s", "from 1ms to 1h"), ("lock kv", "owner, fenced")):
            self.assertIn(hint, self.text("run", self.store(workload, "correct"), code=2))


if __name__ == "__main__":
    unittest.main()
