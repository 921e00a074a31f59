"""check_operator.py PARTITA [TEST...]: admin commands, upgrades and changes of the membership, the
search for replicated systems, and stores that run as several processes."""
import json
import pathlib
import re
import unittest

from cluster_case import ClusterCase, write
from seeds import trials_for

# A server of a set in the file `data`. Its arguments are its version and its defects.
REPLICA = """import _socket as socket, os, signal, sys, time
version, flags = sys.argv[1], sys.argv[2:]
def load():
    return open('data').read().split() if os.path.exists('data') else []
def store(words):
    with open('next', 'w') as file:
        file.write(' '.join(words))
        file.flush()
        os.fsync(file.fileno())
    os.rename('next', 'data')
    os.fsync(os.open('.', 0))
print('version', version, 'at', socket.gethostbyname(os.uname()[1]), 'has', *load(), flush=True)
os.fsync(os.open('.', 0))  # a kill may have come between the last two lines of store()
if 'forgets' in flags: store([])
if 'refuses-old-data' in flags and load(): sys.exit(3)
if 'never-listens' in flags: time.sleep(9999)
server = socket.socket()
server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
server.bind(('', 7))
server.listen()
while True:
    peer = socket.socket(fileno=server._accept()[0])
    peer.settimeout(0.2)
    try:
        words = peer.recv(9999).decode().split()
        if words == ['quit']: sys.exit(1)
        if words == ['compact']: store(load()[1:] if 'compacts-badly' in flags else load())
        elif words != ['get']: store(sorted(set(load() + words)))
        peer.sendall(('ok ' + ' '.join(load())).encode())
    except OSError:
        pass
    peer.close()
"""
# `tool.py HOST WORD` sends one request, `tool.py copy HOSTS` copies their numbers to this machine,
# and `tool.py adapter HOSTS` writes to all, and reads what at least two have.
TOOL = """import _socket as socket, json, sys
def ask(host, text):
    peer = socket.socket()
    peer.settimeout(0.2)
    try:
        peer.connect((socket.gethostbyname(host), 7))
        peer.sendall(text.encode())
        words = peer.recv(9999).decode().split()
        return words[1:] if words else None
    except OSError:
        return None
    finally:
        peer.close()
first, rest = sys.argv[1], sys.argv[2:]
if first == 'copy':
    answers = [ask(host, 'get') for host in rest]
    sys.exit(None in answers or ask('127.0.0.1', ' '.join(sum(answers, [])) or 'get') is None)
if first != 'adapter': sys.exit(ask(first, rest[0]) is None and rest[0] != 'quit')
for it in map(json.loads, sys.stdin):
    answers = [ask(host, str(it.get('value', 'get'))) for host in rest]
    enough = len(rest) - answers.count(None) >= 2
    words = sorted(word for each in answers for word in each or []) if it['f'] == 'read' else []
    numbers = sorted({int(word) for word, other in zip(words, words[1:]) if word == other})
    print(json.dumps({'value': numbers} if enough else {'error': 'no majority'}), flush=True)
"""
IDS = """while read -r line; do echo "{\\"value\\": $((n += 1))}"; done"""
REPLICA_COMMAND = "python3 -S replica.py"
TOOL_COMMAND = "python3 -S tool.py"


def names_in(schedule):
    """The first word of each command, and the kind of each fault, of a schedule in JSON."""
    return [body["name"] for step in schedule["steps"] for kind, body in step.items()
            if kind in ("command", "fault")]


class OperatorCase(ClusterCase):
    def replicas(self, *lines, flags="", names="abc"):
        write("replica.py", REPLICA)
        write("tool.py", TOOL)
        return self.cluster(*(f"node {it}: {REPLICA_COMMAND} 1 {flags}" for it in names),
                            "workload: set", "converges: off",
                            f"adapter: {TOOL_COMMAND} adapter {' '.join(names)}", *lines)

    def idle_servers(self, *lines):
        """For what a search draws, which needs no store."""
        return self.cluster(*(f"node {it}: sleep 9999" for it in "abc"),
                            "workload: unique-ids clients=1",
                            "adapter: sh " + write("ids.sh", IDS), *lines)

    def schedule(self, file, *steps):
        return write("a.schedule", f"app processes cluster={file}", *steps)

    def steps(self, file, *steps, code=0):
        return self.report("run", self.schedule(file, *steps), code=code)

    def starts(self, file, *steps):
        """What the replicas have printed at their starts after the set-up, without the times."""
        lines = self.partita("logs", self.schedule(file, "op add 1", "wait 1s", *steps))
        return re.findall(r"^\S+ +\S+ +\| (version.*)", lines, re.MULTILINE)[3:]

    def search(self, file, *options, trials=14, code=0):
        return self.report("explore", file, f"--trials={trials_for(code, trials)}", "--no-save",
                           *options, code=code)

    def drawn(self, file, *options, trials=30):
        """The trials of a search, as their shapes and names_in()."""
        self.search(file, "--trial-log=trials.log", *options, trials=trials)
        lines = map(json.loads, pathlib.Path("trials.log").read_text().splitlines())
        return [(it["shape"], names_in(it["schedule"])) for it in lines]

    def assert_violates(self, report, name, kind):
        self.assertEqual((report["violation"]["property"], report["violation"]["kind"]),
                         (name, kind))

    def assert_refused(self, text, *words):
        self.assertIn(text, self.text(*words, code=2))


class AdminCommands(OperatorCase):
    COMPACT = f"admin compact: {TOOL_COMMAND} ${{server}} compact"

    def test_a_default_search_finds_a_bug_that_needs_them_and_the_fix_holds(self):
        report = self.search(self.replicas(self.COMPACT, flags="compacts-badly"), code=1)
        self.assertEqual(report["violation"]["property"], "history")
        self.assertIn("admin", names_in(report["schedule"]))
        tested = self.search(self.replicas(self.COMPACT))["tested"]
        self.assertGreater(tested["operated"]["admin compact"]["ok"], 0)
        self.assertEqual(sorted(tested["operations"]), ["add", "read"])

    def test_one_that_always_fails_is_named(self):
        file = self.idle_servers("admin broken: false")
        self.assertIn("a successful `admin broken`: each attempt has failed",
                      self.text("explore", file, "--seed=1", "--trials=12", "--no-save"))
        self.assert_violates(
            self.report("run", self.schedule(file, "op generate", "admin broken"),
                        "--set=no-excuse=admin-failure", code=1), "exits", "client failed")

    def test_a_counterexample_is_not_fixed_by_breaking_its_command(self):
        file = self.replicas(self.COMPACT, flags="compacts-badly")
        steps = [f"admin compact server={it}" for it in "abc"]
        self.stored(self.schedule(file, "op add 1", "wait 1s", *steps))
        self.replicas("admin compact: false", flags="compacts-badly")
        self.assertIn("the command of `admin compact` fails",
                      self.text("regress", "--neighbours=10", code=4))

    def test_a_local_one_runs_on_its_server(self):
        file = self.replicas("admin show: --local sh -c 'echo version of $(hostname)'")
        self.assertEqual(self.starts(file, "admin show server=b", "admin show"),
                         ["version of b", "version of a"])


class Upgrades(OperatorCase):
    UPGRADE = f"upgrade: {REPLICA_COMMAND} 2"

    def test_a_node_keeps_its_files_and_its_new_version(self):
        file = self.replicas(self.UPGRADE, "downgrade: on")
        self.assertEqual(
            self.starts(file, "upgrade b", "upgrade b", "fault crash b", "fault restart b",
                        "wait 1s", "downgrade b"),
            ["version 2 at 10.0.0.2 has 1"] * 2 + ["version 1 at 10.0.0.2 has 1"])

    def test_it_waits_for_a_fault_that_keeps_the_node_down(self):
        file = self.replicas(self.UPGRADE)
        for fault in "kill", "crash", "pause", "freeze":
            with self.subTest(fault):
                self.assertEqual(
                    self.starts(file, f"fault {fault} b", "upgrade b &", "wait 3s")[-1],
                    "version 2 at 10.0.0.2 has 1")

    def test_a_default_search_finds_a_failed_upgrade_and_the_fix_holds(self):
        report = self.search(self.replicas(self.UPGRADE + " refuses-old-data"), code=1)
        self.assert_violates(report, "exits", "server exited")
        self.assertEqual(names_in(report["schedule"]), ["op", "upgrade"])
        tested = self.search(self.replicas(self.UPGRADE), trials=report["trials"])["tested"]
        self.assertEqual(list(tested["operated"]), ["upgrade"])

    def test_the_step_ends_at_once_when_the_new_version_exits(self):
        file = self.replicas(self.UPGRADE + " refuses-old-data")
        report = self.steps(file, "op add 1", "wait 1s", "upgrade a", code=1)
        self.assert_violates(report, "exits", "server exited")
        step = next(it for it in report["history"] if it["command"] == "upgrade a")
        self.assertLess(step["responded_ns"] - step["invoked_ns"], 5e9)

    def test_the_bounds_name_the_long_faults(self):
        text = self.partita("explore", self.idle_servers(), "--trials=4", "--no-save")
        self.assertIn("some may last for minutes", text)

    def test_a_version_that_never_becomes_ready_does_not_recover(self):
        file = self.replicas(self.UPGRADE + " never-listens", "recovers: 20s")
        report = self.steps(file, "op add 1", "upgrade a", code=1)
        self.assert_violates(report, "recovers", "server is not ready")
        self.assertIn("a was not ready after its upgrade", report["violation"]["explanation"])

    def test_a_change_does_not_hide_another_node_that_never_recovers(self):
        file = self.cluster("node a: sh -c 'rm -f up; mkdir once && touch up; sleep 9999'",
                            "ready a: test -e up", "node b: sleep 9999", "upgrade b: sleep 8888",
                            "recovers: 20s")
        report = self.steps(file, "fault kill a", "fault restart a", "wait 1s", "upgrade b", code=1)
        self.assert_violates(report, "recovers", "server is not ready")

    def test_it_waits_for_another_node_that_recovers_but_not_for_a_fault(self):
        file = self.cluster("node a: sh -c 'rm -f up; sleep 5; touch up; sleep 9999'",
                            "ready a: test -e up", "node b: sleep 9999", "upgrade b: sleep 8888")

        def seconds_of_upgrade(*steps):
            history = self.steps(file, "fault kill a", *steps, "wait 1s", "upgrade b")["history"]
            step = next(it for it in history if it["command"] == "upgrade b")
            self.assertEqual(step["response"], "ok")
            return (step["responded_ns"] - step["invoked_ns"]) / 1e9

        self.assertGreater(seconds_of_upgrade("fault restart a"), 4)
        self.assertLess(seconds_of_upgrade(), 4)

    def test_the_waits_of_the_operator_do_not_count_against_a_worker(self):
        file = self.cluster("node a: sleep 9999", "node b: sleep 9999", "upgrade: sleep 8888",
                            "replace: b", "recovers: 2s")
        self.steps(file, "upgrade a &", "replace b &")

    def test_no_other_node_has_a_fault_during_it_if_only_one_may_be_faulty(self):
        file = self.cluster(*(f"node {it}: sh -c 'while sleep 1; do sync; done'" for it in "abc"),
                            "upgrade a: sh -c 'while sleep 1; do sync; done'",
                            "faults: kill:8s, at most 1")
        self.search(file, "--trial-log=trials.log", "--examine=0", trials=25)
        overlapping = 0
        for line in map(json.loads, pathlib.Path("trials.log").read_text().splitlines()):
            steps = json.dumps(line["schedule"]["steps"])
            during = steps.partition('"upgrade"')[2].partition('"await"')[0]
            overlapping += bool(during) and "n1" in during + str(line["schedule"]["deviations"])
            self.assertNotRegex(during, r"\bn[23]\b")
        self.assertGreater(overlapping, 0)

    def test_a_search_goes_back_only_if_the_file_allows_it(self):
        file = self.idle_servers("upgrade: sleep 8888", "downgrade: on")
        tested = self.search(file, trials=25)["tested"]
        self.assertEqual(list(tested["operated"]), ["downgrade", "upgrade"])
        self.assert_refused("downgrade", "run",
                            self.schedule(self.replicas(self.UPGRADE), "downgrade a"))


class Membership(OperatorCase):
    def test_a_replacement_has_an_empty_disk_and_a_new_address_that_others_find(self):
        file = self.replicas("replace: b", "setup b: sh -c 'echo 1 >> data'",
                             f"replacement: {REPLICA_COMMAND} 3")
        self.assertEqual(
            self.starts(file, "op add 2", "wait 1s", "replace b", "op add 3", "wait 1s",
                        "fault crash b", "fault restart b", "wait 1s"),
            ["version 3 at 10.0.0.6 has 1", "version 3 at 10.0.0.6 has 1 3"])

    def test_the_last_packets_of_a_replaced_node_come_from_its_old_address(self):
        write("server.py", "import socket, time", "server = socket.create_server(('', 7))",
              "peer = server.accept()", "time.sleep(9999)")
        write("client.py", "import socket, time", "time.sleep(1)",
              "peer = socket.create_connection(('b', 7))",
              "print('end', peer.recv(1), flush=True)", "time.sleep(9999)")
        file = self.cluster("node a: python3 -S client.py", "node b: python3 -S server.py",
                            "replace: b")
        schedule = self.schedule(f"{file} latency=500ms", "wait 4s", "replace b", "wait 1s")
        self.assertIn("| end b''", self.partita("logs", schedule))

    def test_a_packet_on_its_way_to_the_old_address_is_lost(self):
        write("server.py", "import socket", "link = socket.socket(2, 2)", "link.bind(('', 7))",
              "while True: print('got', link.recv(9).decode(), flush=True)")
        sender = "bash -c 'for it in 1 2 3; do printf $it >/dev/udp/b/7; sleep 2; done; sleep 9999'"
        file = self.cluster(f"node a: {sender}", "node b: python3 -S server.py", "replace: b")
        schedule = self.schedule(f"{file} latency=1s", "wait 2500ms", "replace b", "wait 4s")
        self.assertEqual(re.findall(r"\| got (\d)", self.partita("logs", schedule)), ["1", "3"])

    def test_the_commands_run_in_order_and_are_repeated_with_each_server(self):
        hooks = [f"{it}: sh -c 'echo version {it} ${{node}} ${{address}}; test ${{server}} = c'"
                 for it in ("post-join", "pre-join", "post-leave", "pre-leave")]
        lines = self.starts(self.replicas("replace: a", *hooks), "replace a")
        lines.remove("version 1 at 10.0.0.6 has")
        self.assertEqual(lines, [f"version {it}" for it in (
            "pre-leave a 10.0.0.1", "post-leave a 10.0.0.1", "pre-join a 10.0.0.6",
            "post-join a 10.0.0.6") for _ in "bc"])

    def test_a_node_is_absent_until_it_joins_and_after_it_has_left(self):
        file = self.replicas("join: d", "leave: a", f"pre-leave: {TOOL_COMMAND} ${{node}} quit",
                             names="abcd")
        self.assertEqual(self.starts(file, "fault crash d", "fault restart d", "wait 1s"), [])
        self.assertEqual(self.starts(file, "join d", "leave a", "fault kill a", "fault restart a",
                                     "fault crash a", "fault restart a", "op add 2"),
                         ["version 1 at 10.0.0.4 has"])

    def test_a_default_search_finds_replacements_that_lose_data_and_the_fix_holds(self):
        lines = "replace: a b", "faults: kill partition, at most 1"
        report = self.search(self.replicas(*lines, "post-join: true", names="ab"), code=1)
        self.assertEqual(report["violation"]["property"], "history")
        self.assertIn("replace", names_in(report["schedule"]))
        copy = f"post-join: --local {TOOL_COMMAND} copy ${{server}}"
        self.assertGreater(self.search(self.replicas(*lines, copy, names="ab"))
                           ["tested"]["operated"]["replace"]["ok"], 0)

    def test_a_late_server_must_listen(self):
        file = self.replicas("join: d", "node d: sleep 9999", "recovers: 20s")
        self.assert_violates(self.steps(file, "op add 1", "join d", code=1), "recovers",
                             "server is not ready")

    def test_a_command_that_never_succeeds_proves_nothing(self):
        file = self.replicas("leave: a", "pre-leave: false", "recovers: 20s")
        self.assertIn("`false` for a did not succeed",
                      self.steps(file, "op add 1", "leave a", code=4)["violation"]["explanation"])


class Mistakes(OperatorCase):
    def test_lines_without_an_effect_or_a_node_are_refused(self):
        for lines, text in [
            (["downgrade: on"], "this needs a line `upgrade`"),
            (["pre-join: true"], "this needs a line `join:` or `replace:`"),
            (["leave: a", "pre-leave b: true"], "this needs a line `leave:` or `replace:`"),
            (["replacement: true"], "this needs a line `replace:`"),
            (["leave: x"], 'found "x", expected a `node` that can have faults: a, b, c'),
            (["upgrade workload: true"], 'found "workload", expected a `node`'),
            (["upgrade: true", "cold-start a: false"], "would undo the upgrade of a"),
            (["leave: a", "cold-start a: false"], "a is not always a member"),
            (["join: a b c"], "all servers would join late"),
            (["join: a", "after b: a"], "b is `after` a node that joins late"),
            (["admin x: true ${node}"], "expected a parameter or one of ${server}"),
            (["admin: true"], "expected `admin NAME: [--local] COMMAND`"),
            (["upgrade a: --image=new"], "--image needs a line `image a: REFERENCE`"),
            (["upgrade a: ./missing"], "missing"),
        ]:
            with self.subTest(lines):
                self.assert_refused(text, "run", self.replicas(*lines))

    def test_steps_must_name_what_the_file_has(self):
        file = self.replicas("admin x: true", "leave: a")
        for step, text in [("admin y", "the name of an `admin` line: x"), ("leave b", "expected a"),
                           ("admin x server=z", "expected one of a, b, c")]:
            with self.subTest(step):
                self.assert_refused(text, "run", self.schedule(file, step))


class ReplicatedSearch(OperatorCase):
    def test_a_trial_has_several_partitions(self):
        trials = [names for _, names in self.drawn(self.idle_servers(), trials=12)]
        cuts = [it.count("partition") + it.count("one_way") for it in trials]
        self.assertGreaterEqual(max(cuts), 3)

    def test_it_stops_all_nodes_unless_that_is_forbidden(self):
        kinds = "faults: kill"
        for lines, options, count in [([kinds], [], 1), ([kinds + ", at most 2"], [], 0),
                                      ([kinds], ["--tolerance=2"], 0),
                                      ([kinds], ["--tolerance=3"], 1)]:
            with self.subTest(lines + options):
                trials = self.drawn(self.idle_servers(*lines), *options, trials=12)
                faults = [" ".join(it for it in names if it != "op") for _, names in trials]
                self.assertEqual(any("kill kill kill" in it for it in faults), count)

    def slow_replicas(self, *lines):
        """They are ready 20 s after they have started."""
        write("slow.sh", "rm -f is-ready; (sleep 20; touch is-ready) &", 'exec "$@"')
        file = self.replicas(*(f"ready {it}: test -e is-ready" for it in "abc"), *lines)
        path = pathlib.Path(file)
        path.write_text(path.read_text().replace(REPLICA_COMMAND, f"sh slow.sh {REPLICA_COMMAND}"))
        return file

    def test_the_step_ready_waits_for_a_node_unless_its_fault_lasts(self):
        file = self.slow_replicas()

        def second_of_the_last_start(*steps):
            lines = self.partita("logs", self.schedule(
                file, "op add 1", "fault kill a", *steps, "fault kill b", "fault restart b"))
            times = re.findall(r"^([0-9.]+)s? +b +\| version", lines, re.MULTILINE)
            return int(float(times[-1]) - float(times[0])) // 10

        self.assertEqual(second_of_the_last_start("fault restart a", "wait 1s", "ready"), 4)
        self.assertEqual(second_of_the_last_start("wait 1s", "ready"), 2)

    def test_under_at_most_a_node_is_ready_before_the_next_one_has_a_fault(self):
        for line, waits in [("faults: kill, at most 1", True), ("faults: kill", False)]:
            with self.subTest(line):
                trials = self.drawn(self.slow_replicas(line), trials=15)
                # Other parts of the search wait in any case.
                dense = [names for shape, names in trials if shape == "dense"]
                self.assertTrue(dense)
                self.assertEqual(any("ready" in names for names in dense), waits)

    def test_the_commands_of_a_cold_start_follow_only_a_full_stop(self):
        file = self.replicas(f"cold-start b: {REPLICA_COMMAND} cold",
                             "cold-start: echo version of the cluster")
        kills = [f"fault kill {it}" for it in "abc"]
        self.assertEqual(
            [it.split()[1] for it in self.starts(
                file, *kills[:2], "wait 1s", "fault resolve_all", "wait 1s", *kills,
                "fault resolve_all", "wait 1s", kills[1], "wait 1s")],
            ["1", "1", "1", "cold", "1", "of", "1"])

    def test_a_cold_start_is_searched_without_a_generated_workload(self):
        file = self.cluster(*(f"node {it}: sleep 9999" for it in "abc"), "cold-start a: false",
                            "faults: kill")
        self.assert_violates(self.search(file, code=1), "exits", "server exited")

    def test_a_fault_outlasts_a_timer_of_two_minutes(self):
        write("lease.py", """import _socket as socket, os, sys, time
link = socket.socket(type=socket.SOCK_DGRAM)
link.bind(('', 9))
link.settimeout(120)
if os.fork() == 0:
    while True:
        link.sendto(b'alive', (sys.argv[1].encode(), 9))
        time.sleep(10)
while True: link.recv(9)""")
        file = self.idle_servers("node x: python3 -S lease.py y", "node y: python3 -S lease.py x",
                                 "faults: partition", "spare: a b c")
        self.assert_violates(self.search(file, "--no-shrink", code=1), "exits", "server exited")


class SeveralProcesses(OperatorCase):
    COUNTER = """import fcntl, json, os, sys
def call(it):
    with open('n', 'r+') as file:
        if 'locks' in sys.argv: fcntl.flock(file, fcntl.LOCK_EX)
        total = int(file.read()) + it.get('value', 0)
        os.fsync(file.fileno())
        if it['f'] == 'add':
            file.seek(0)
            file.write('%9d' % total)
            file.flush()
            os.fsync(file.fileno())
    return total
if 'alone' in sys.argv: fcntl.flock(os.open('.', 0), fcntl.LOCK_EX)
for it in map(json.loads, sys.stdin): print(json.dumps({'value': call(it)}), flush=True)
"""

    def adapter(self, options, flags=""):
        write("counter.py", self.COUNTER)
        write("n", "0")
        return self.cluster(f"workload: counter {options}",
                            f"adapter db: python3 -S counter.py {flags}")

    def commands(self, prefix):
        write("add.sh", "set -e",
              "n=$(cat n); echo $((n + $1)) > next.$$; sync next.$$; mv next.$$ n; sync .")
        return self.cluster("workload: counter", "setup: sh -c 'echo 0 > n'",
                            f"op add: {prefix} sh add.sh ${{value}}", "op read: cat n")

    def test_commands_overlap_in_a_search_but_not_in_an_older_schedule(self):
        file = self.commands("")
        report = self.search(file, code=1)
        self.assertEqual(report["violation"]["property"], "history")
        self.steps(file, "op add 1", "op add 2 client=2")
        self.steps(file, "op add 1", "op add 2 client=2 process=2", code=1)
        self.search(self.commands("flock lock"))

    def test_a_search_finds_a_missing_lock_between_adapters_and_the_fix_holds(self):
        self.search(self.adapter(""), trials=10)
        self.assertEqual(self.search(self.adapter("processes=2"), code=1)["violation"]["property"],
                         "history")
        self.search(self.adapter("processes=3", "locks"), trials=12)

    def test_each_copy_must_answer_the_final_read(self):
        file = self.adapter("processes=2", "alone")
        self.assert_violates(self.steps(file, "op add 1", "wait 1s", "op add 2 process=2", code=1),
                             "history", "silent process")

    def test_a_fault_reaches_all_processes(self):
        file = self.adapter("processes=2", "locks")
        self.assertIn("was killed by SIGKILL", self.text(
            "run", self.schedule(file, "op add 1", "wait 1s", "op add 2 process=2", "wait 1500us",
                                 "fault kill db", "wait 1s", "fault restart db",
                                 "op add 3 process=2", "wait 1s")))
        self.assert_refused("expected a process from 1 to 2", "run",
                            self.schedule(file, "op add 1 process=3"))


class Logs(OperatorCase):
    LOG = """import json, os, sys
for it in map(json.loads, sys.stdin):
    with open('log%d' % it['key'], 'a+') as file:
        os.fsync(os.open('.', 0))
        file.seek(0)
        entries = [[2 * n, int(text)] for n, text in enumerate(file.readlines())]
        if it['f'] == 'append':
            copies = 2 if 'repeats' in sys.argv else 1
            file.write('%15d\\n' % it['value'] * copies)
            file.flush()
        if 'syncs' in sys.argv: os.fsync(file.fileno())
    if 'cannot-seek' in sys.argv and it.get('offset'): entries = []
    rest = [each for each in entries if each[0] >= it.get('offset', 0)]
    print(json.dumps({'value': rest if it['f'] == 'read' else 2 * len(entries)}), flush=True)
"""

    def log(self, flags, level=""):
        write("log.py", self.LOG)
        return self.cluster(f"workload: log {level}", f"adapter db: python3 -S log.py {flags}")

    def test_a_default_search_finds_a_lost_entry_and_the_fix_holds(self):
        self.assertIn(self.search(self.log(""), code=1)["violation"]["kind"],
                      ("lost write", "inconsistent offsets"))
        # After a failed sync, it would show an entry that is not on the disk.
        self.search(self.log("syncs"), "--kinds=usual,disk=0", trials=12)

    def test_a_read_must_be_able_to_begin_inside_the_log(self):
        report = self.steps(self.log("syncs cannot-seek"), "op append 0 1", "op append 0 2", code=1)
        self.assert_violates(report, "history", "lost write")

    def test_duplicates_need_their_contract(self):
        self.assert_violates(self.steps(self.log("syncs repeats"), "op append 0 1", code=1),
                             "history", "duplicate message")
        self.steps(self.log("syncs repeats", "at-least-once"), "op append 0 1")

    def test_a_command_may_print_one_line_for_each_entry(self):
        file = self.cluster(
            "workload: log clients=1", "setup: touch log0 log1",
            "op append: sh -c 'echo ${value} >> log${key}; wc -l < log${key}'",
            "op read: awk -v OFS='|' 'NR >= ${offset} { print NR, $0 }' log${key}")
        self.steps(file, "op append 0 7", "op read 0 0", "op append 0 8", "op read 0 2")


if __name__ == "__main__":
    unittest.main()
