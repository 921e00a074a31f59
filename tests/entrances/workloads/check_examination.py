"""check_examination.py PARTITA [TEST...]: the end of a trial looks for hidden damage, requires
what has worked to work again, and blames no correct system."""
import json
import pathlib
import unittest

from cluster_case import ClusterCase, write

ASK = """import _socket as socket, posix, sys, time
modes = sys.argv[1:]
def ask(host, word):
    peer = socket.socket()
    peer.settimeout(0.2)
    try:
        peer.connect((host.encode(), 7))
        peer.sendall(word.encode())
        return peer.recv(65536).decode()
    except OSError:
        return ''
"""
# A set in memory, which a server copies from the others when it starts.
SERVER = ASK + """name = posix.uname().nodename
is_broken = posix.access('started', 0) and name == 'c'
open('started', 'w').close()
numbers = {it for host in 'abc' for it in ask(host, 'get').split()[1:]}
server, has_compacted, start = socket.socket(), False, time.monotonic()
server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
server.bind(('', 7))
server.listen()
while True:
    peer = socket.socket(fileno=server._accept()[0])
    peer.settimeout(0.1)
    try:
        word = peer.recv(99).decode()
        if 'slow' in modes and word in ('get', '999') and time.monotonic() < start + 5:
            raise OSError
        if word.isdigit() and f'{name}-drops' not in modes: numbers.add(word)
        refuses = is_broken and 'no-' + word in modes or word == 'compact' and has_compacted
        refuses |= word == 'compact' and name == 'c' and '999' in numbers
        has_compacted |= word == 'compact' and 'compacts-once' in modes
        if not refuses: peer.sendall(' '.join(['ok', *numbers]).encode())
    except OSError:
        pass
    peer.close()
"""
# With `leader`, all reads go to one server until that fails to answer.
ADAPTER = ASK + """if modes[:1] == ['send']: sys.exit(not ask(*modes[1:]))
start = time.monotonic()
def read(server):
    if 'only-a' in modes: server = 'a'
    if 'leader' not in modes: return ask(server, 'get')
    first = open('leader').read() if posix.access('leader', 0) else 'a'
    for host in 'abcab'['abc'.index(first):]:
        if answer := ask(host, 'get'):
            open('leader', 'w').write(host)
            return answer
for it in map(eval, sys.stdin):
    if it['f'] == 'add':
        may_write = ask(it['server'], 'write') and ('primary' not in modes or it['server'] != 'b')
        answer = may_write and all([ask(host, str(it['value'])) for host in 'abc']) and 'ok'
    else:
        answer = read(it['server'])
        if 'lags' in modes and it['server'] == 'b' and time.monotonic() < start + 20: answer = 'ok'
    print('{"value":[%s]}' % ','.join(answer.split()[1:]) if answer else '{"error":"no"}',
          flush=True)
"""
# One log whose offsets count bytes. A read from the offset of its argument goes wrong.
LOG = """import sys
entries, mode = {}, sys.argv[1]
for it in map(eval, sys.stdin):
    log = entries.setdefault(it['key'], [])
    if it['f'] == 'append': log.append([100 * len(log), it['value']])
    first = it.get('offset', 0) + (mode == 'skips' and it.get('offset') == 300)
    value = log[-1][0] if it['f'] == 'append' else [each for each in log if each[0] >= first]
    print('{"error":"index"}' if mode == 'fails' and first == 300 else '{"value":%s}' % value,
          flush=True)
"""
ADD = "op add 1", "wait 1s"
RESTART = "fault kill c", "fault restart c"


class SetCase(ClusterCase):
    def replicas(self, modes, *lines, level=""):
        write("server.py", SERVER)
        write("adapter.py", ADAPTER)
        return self.cluster(*(f"node {it}: python3 -S server.py {modes}" for it in "abc"),
                            f"workload: set {level}", f"adapter: python3 -S adapter.py {modes}",
                            *lines)

    def steps(self, file, *steps, code=0):
        return self.report("run", write("a.schedule", f"app processes cluster={file}", *steps),
                           code=code)

    def kind(self, file, *steps):
        return self.steps(file, *steps, code=1)["violation"]["kind"]

    def search(self, file, *options, code=0):
        return self.report("explore", file, "--no-save", *options, code=code)


class Steps(SetCase):
    FAILOVERS = ("fault pause a", "reads", "fault resume a", "reads", "fault pause b", "reads")

    def test_a_leader_is_judged_although_a_healthy_one_follows_it(self):
        file = self.replicas("leader b-drops")
        self.steps(file, *ADD)
        self.assertEqual(self.kind(file, *ADD, *self.FAILOVERS), "lost element")
        self.steps(self.replicas("leader"), *ADD, *self.FAILOVERS)
        self.steps(self.replicas("leader b-drops", "durable: off"), *ADD, *self.FAILOVERS)

    def test_only_the_level_judges_a_read_during_a_fault(self):
        steps = *ADD, "fault pause a", "reads"
        self.steps(self.replicas("lags"), *steps)
        self.assertEqual(self.kind(self.replicas("lags", level="immediate"), *steps), "stale read")

    def test_a_replica_may_catch_up(self):
        self.steps(self.replicas("lags"), *ADD, "reads")

    def test_no_server_has_to_answer_during_a_fault(self):
        self.steps(self.replicas("no-get", "recovers: off"), *ADD, *RESTART, "wait 1s",
                   "fault pause a", "fault pause b", "reads")

    def test_a_restarted_server_gets_its_time_after_unanswered_reads(self):
        file = self.replicas("slow only-a", level="immediate")
        steps = (*ADD, "fault pause a", "reads", "reads", "fault resume a", "fault kill a",
                 "fault kill b", "fault restart a")
        before, after = (self.steps(file, *steps, last)["operations"]["read"]["ok"]
                         for last in ("wait 9s", "reads"))
        self.assertGreater(after, before)

    def test_no_deviation_fires_in_an_examination(self):
        late = "kill a at receive workload -> a tcp_data #3 for 1s"
        self.assertEqual([self.text("run", self.replicas(""), f"--with={late}",
                                    *(f"--with={it}" for it in (*ADD, *first, "op read")))
                          .count("not met") for first in ((), ("examine",))], [0, 1])


class Searches(SetCase):
    def test_the_examination_finds_what_only_a_new_leader_shows_and_it_shrinks(self):
        file, later = self.replicas("leader b-drops", "faults: pause"), "--set=first-start=off"
        self.assertEqual(self.search(file, "--trials=2", "--examine=0", later)["failing"], 0)
        report = self.report("explore", file, "--trials=2", "--examine=100", later, code=1)
        self.assertEqual(report["tested"]["examined_trials"], 1)
        entry = self.report("corpus", "show", report["counterexamples"][0])
        self.assertLessEqual(len(entry["schedule"]["steps"]), 5)

    def test_a_default_search_examines_the_given_schedule_first(self):
        file = self.cluster("workload: set", "op add: sh -c 'echo ${value} >> data'",
                            "op read: sh -c 'touch data; cat data'")
        self.steps(file, *ADD, "fault kill store", "fault restart store")
        report = self.search(file, "--schedule=a.schedule", "--trials=2", code=1)
        self.assertEqual(report["found_by"], "examination")

    def test_a_store_in_memory_holds_within_its_tolerance(self):
        file = self.replicas("", "faults: kill, at most 1", "converges: off",
                             *(f"ready {it}: python3 -S adapter.py send {it} get" for it in "abc"))
        report = self.search(file, "--trials=4", "--examine=100")
        self.assertEqual(report["tested"]["examined_trials"], 3)

    def test_a_server_that_never_leads_is_only_listed(self):
        report = self.search(self.replicas("only-a", "faults: pause"), "--trials=2",
                             "--examine=100")
        self.assertIn("reads from b, c, which never led or answered in an examination",
                      report["tested"]["not_tried"])

    def test_the_floor_has_long_trials_and_the_same_examination(self):
        report = self.search(self.replicas("only-a", "faults: pause"), "--floor",
                             "--trials=2", "--examine=100", "--trial-log=log")
        self.assertEqual((list(report["tested"]["shapes"]), report["tested"]["examined_trials"]),
                         (["floor"], 1))
        steps = json.loads(pathlib.Path("log").read_text().splitlines()[1])["schedule"]["steps"]
        self.assertGreater(sum("fault" in it for it in steps), 30)


class Services(SetCase):
    ADMIN = "admin compact: python3 -S adapter.py send ${server} compact"

    def test_each_server_must_serve_again_if_all_have(self):
        for mode in "no-write", "no-get":
            self.assertEqual(self.kind(self.replicas(mode), *ADD, *RESTART),
                             "server does not serve")
        self.steps(self.replicas(""), *ADD, *RESTART)

    def test_one_server_suffices_where_they_have_roles(self):
        self.steps(self.replicas("no-write primary"), *ADD, *RESTART)

    def test_lost_data_comes_first(self):
        self.assertEqual(self.kind(self.replicas("no-write b-drops"), *ADD, *RESTART),
                         "stale server")

    def test_a_garbled_answer_comes_first(self):
        file = self.cluster("workload: kv", "admin verify: sh -c 'test ! -e 3.lock'",
                            "op get: sh -c 'cat ${key}.lock ${key}; true'",
                            "op put: sh -c 'echo ${value} > ${key}; test ${value} != 999 || "
                            "{ echo x > 3.lock; sleep 1; rm 3.lock; }'")
        self.assertEqual(self.kind(file, "admin verify", "op put 3 999", "wait 500ms",
                                   "fault kill store"), "unexpected result")

    def test_the_users_own_check_comes_first(self):
        for checker, kind in (("false", "checker failed"), ("true", "server does not serve"),
                              ("sleep 100000", "server does not serve")):
            file = self.replicas("no-write", f"check price: run {checker}", "recovers: 5s")
            self.assertEqual(self.kind(file, *ADD, *RESTART), kind)

    def test_an_admin_command_must_work_again_unless_it_works_only_once(self):
        steps = *ADD, "admin compact server=c", "admin compact server=a", *RESTART
        self.assertEqual(self.kind(self.replicas("no-compact", self.ADMIN), *steps),
                         "server does not serve")
        self.partita("run", "a.schedule", "--set=no-excuse=admin-failure", code=1)
        self.steps(self.replicas("compacts-once", self.ADMIN), *steps)

    def test_a_call_that_fails_without_faults_too_is_named(self):
        report = self.steps(self.replicas("", "admin never: false"), *ADD, "admin never", *RESTART)
        self.assertIn("unproven-call", [it["name"] for it in report["excuses"]])
        self.partita("run", "a.schedule", "--set=no-excuse=unproven-call", code=4)

    def test_an_unused_admin_line_changes_nothing(self):
        file = self.replicas("no-write", "admin crash: sh -c 'kill -SEGV $$'", self.ADMIN)
        self.assertEqual(self.kind(file, *ADD, "admin compact", *RESTART), "server does not serve")

    def test_an_admin_command_may_refuse_much_data(self):
        file = self.cluster("workload: set", "op add: sh -c 'echo ${value} >> all'",
                            "op read: sh -c 'cat all; true'",
                            "admin verify: sh -c '! grep -qx 999 all'")
        report = self.steps(file, "admin verify", "op add 999", "wait 1s", "fault kill store")
        self.assertIn("unproven-call", [it["name"] for it in report["excuses"]])

    def test_an_admin_command_may_refuse_what_a_failed_update_has_left(self):
        file = self.cluster("workload: kv", "op get: sh -c 'cat ${key}; true'",
                            "op put: sh -c 'sleep 0.2; echo ${value} > ${key}; sleep 0.2'",
                            "admin verify: sh -c '! grep -qx 999 9'")
        for wait in "wait 1s", "wait 300ms":
            report = self.steps(file, "admin verify", "op put 7 1", "wait 1s", "op put 9 999", wait,
                                "fault kill store", "fault restart store", "wait 9s", "op put 9 1",
                                "wait 100ms", "fault kill store")
            self.assertIn("unproven-call", [it["name"] for it in report["excuses"]])

    def test_one_server_may_refuse_data_that_arrives_late(self):
        report = self.steps(self.replicas("slow", self.ADMIN), "admin compact server=c", "wait 9s",
                            "op add 999", "wait 1s", "fault kill b")
        self.assertIn("unproven-call", [it["name"] for it in report["excuses"]])

    def test_each_key_must_take_updates_again(self):
        file = self.cluster("workload: kv", "op get: sh -c 'cat ${key}; true'",
                            "op put: sh -c 'mkdir $((${key} % 8)).lock && echo ${value} > ${key} "
                            "&& sleep 1 && rmdir $((${key} % 8)).lock'")
        for put in "op put 3 1", "op put 11 1":
            self.assertEqual(self.kind(file, put, "wait 500ms", "fault kill store"),
                             "operation fails")

    def test_the_keys_that_are_written_once_must_take_updates_again(self):
        file = self.cluster("workload: kv", "op get: sh -c 'cat ${key}; true'",
                            "op put: sh -c 'mkdir $((${key} > 7)).lock && echo ${value} > ${key} "
                            "&& sleep 1 && rmdir $((${key} > 7)).lock'")
        self.assertEqual(self.kind(file, "op put 11 1", "wait 500ms", "fault kill store"),
                         "operation fails")

    def test_a_default_search_finds_the_broken_server(self):
        report = self.search(self.replicas("no-write", "faults: kill, at most 1", "recovers: 5s",
                                           "converges: off"), "--no-shrink", code=1)
        self.assertEqual(report["violation"]["kind"], "server does not serve")


class Evidence(SetCase):
    def register(self, *lines):
        return self.cluster("workload: register sequential processes=1",
                            "op write: sh -c 'echo ${value} > /dev/shm/v'",
                            "op read: sh -c 'cat /dev/shm/v; true'", *lines)

    def test_a_loss_is_excused_only_if_it_needs_the_written_clients(self):
        loss = "op write 1 client=2", "wait 1s", "fault crash store"
        for line in "final: true", "client: true":
            self.assertEqual(self.kind(self.register(line), *loss), "lost write")

    def test_a_log_is_read_from_each_entry(self):
        write("log.py", LOG)
        appends = [f"op append 0 {it}" for it in range(6)]
        for mode in "skips", "fails":
            file = self.cluster("workload: log", f"adapter db: python3 -S log.py {mode}")
            self.assertEqual(self.kind(file, *appends), "read does not resume")
        self.steps(self.cluster("workload: log", "adapter db: python3 -S log.py right"), *appends)


if __name__ == "__main__":
    unittest.main()
