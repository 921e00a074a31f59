"""The parts of the random search, and the lines of a file that widen it."""
import json
import os
import pathlib
import re
import unittest

from cluster_case import ClusterCase, write
from seeds import trials_for

# A set in a file. It syncs a second after a write, and can break when it is old.
STORE = """import json, os, select, socket, time
log, start, due = open('log', 'a+', buffering=1), time.time(), None
os.fsync(os.open('.', 0))
log.seek(0)
values = log.read().split()
assert 'old' not in values
server = socket.socket(type=socket.SOCK_DGRAM)
server.bind(('', 7))
while True:
    if due and time.time() >= due:
        due = os.fsync(log)
    if not select.select([server], [], [], 0.25 if due else None)[0]:
        continue
    data, peer = server.recvfrom(99999)
    call = json.loads(data)
    if call['f'] == 'add':
        values.append(call['value'])
        assert str(len(values)) != os.environ.get('LIMIT')
        is_old = time.time() > start + int(os.environ['AGE'])
        print(call['value'], 'old' * is_old, file=log)
        due = due or time.time() + int(os.environ.get('PERIOD', 1))
    answer = {'value': sorted(set(map(int, values)))} if call['f'] == 'read' else {}
    server.sendto(json.dumps(answer).encode(), peer)
"""
ADAPTER = """import _socket, sys
print('started', file=sys.stderr)
for line in sys.stdin:
    link = _socket.socket(2, 2)
    link.settimeout(0.1)
    try:
        link.sendto(line.encode(), (b'db', 7))
        print(link.recv(99999).decode(), flush=True)
    except OSError:
        print('{"error": "silent"}', flush=True)
    link.close()
"""


class PartCase(ClusterCase):
    def store(self, *lines, age=10**9):
        write("store.py", STORE)
        write("adapter.py", ADAPTER)
        return self.cluster(f"env AGE={age}", "node db: /usr/bin/python3 -S store.py",
                            "ready db: sleep 1", "workload: set",
                            "adapter: /usr/bin/python3 -S adapter.py", *lines)

    def trials(self, *words):
        pathlib.Path("trials").unlink(missing_ok=True)
        self.report("explore", *words, "--trial-log=trials")
        return [json.loads(it) for it in pathlib.Path("trials").read_text().splitlines()]


class RecentLosses(PartCase):
    def test_a_power_loss_may_take_only_the_updates_of_that_time(self):
        lines = "op add 1", "wait 100ms", "op read", "wait 700ms", "fault crash db"
        for promise, code in ("after 2s", 0), ("after 500ms", 1), ("on", 1):
            with self.subTest(promise):
                self.account(self.store(f"durable: {promise}"), *lines, code=code)

    def test_a_search_holds_only_if_the_time_is_long_enough(self):
        for time, code in ("2s", 0), ("100ms", 1):
            self.report("explore", self.store(f"durable: after {time}", "faults: crash"),
                        f"--trials={trials_for(code, 12)}", "--no-shrink", code=code)

    def test_a_server_needs_that_time_without_a_break(self):
        for fault, end in [("freeze", "thaw db"), ("pause", "resume db"), ("kill", "restart db"),
                           ("freeze", "resolve_all")]:
            lines = "op add 1", "wait 100ms", f"fault {fault} db", "wait 3s"
            with self.subTest(fault):
                file = self.store("durable: after 2s", "env PERIOD=20")
                self.account(file, *lines, "fault crash db")
                self.account(file, *lines, f"fault {end}", "wait 1950ms", "fault crash db")
                self.account(file, *lines, f"fault {end}", "wait 3s", "fault crash db", code=1)

    def test_the_time_that_a_break_adds_is_an_excuse(self):
        file = self.store("durable: after 2s", "env PERIOD=20")
        for time, is_late in ("1s", False), ("3s", True):
            lines = "op add 1", "wait 100ms", "fault freeze db", f"wait {time}", "fault crash db"
            run = "run", file, *(f"--with={it}" for it in lines)
            self.assertEqual("no-excuse=late-sync" in self.text(*run), is_late)
            self.report(*run, "--set=no-excuse=late-sync", code=int(is_late))

    def test_a_search_knows_those_breaks_too(self):
        file = self.store("durable: after 2s", "faults: crash pause freeze")
        self.report("explore", file, "--trials=30", "--no-shrink")

    def test_a_fault_that_can_delay_a_sync_is_an_excuse_only_for_a_while(self):
        file = self.store("durable: after 2s", "env PERIOD=20")
        for time, code in ("1s", 0), ("40s", 1):
            self.account(file, "fault clock db -1s", "fault end clock db -1s", f"wait {time}",
                         "op add 1", "wait 3s", "fault crash db", code=code)

    def test_each_such_fault_has_its_own_end(self):
        file = self.store("durable: after 2s", "env PERIOD=20")
        loss = "wait 40s", "op add 1", "wait 3s", "fault crash db"
        self.account(file, "fault clock db x0.5", "fault clock db +1s", "fault end clock db +1s",
                     "fault end clock db +1s", *loss)
        self.account(file, "fault freeze_child db", "fault kill db", "fault restart db", *loss,
                     code=1)

    def test_a_recovery_does_not_count_even_with_a_ready_line(self):
        file = self.store("durable: after 2s", "env PERIOD=20")
        write("store.py", "import socket, time; time.sleep(3 * bool(open('log', 'a').tell()))\n"
                          "listener = socket.create_server(('', 8))\n" + STORE)
        for time, code in ("4s", 0), ("6s", 1):
            self.account(file, "op add 1", "wait 100ms", "fault kill db", "fault restart db",
                         f"wait {time}", "fault crash db", code=code)

    def test_a_read_counts_unless_it_shows_an_update_that_may_be_lost(self):
        file = self.cluster("node a: sleep infinity", "node b: sleep infinity", "workload: kv",
                            "durable: after 2s", "op put: sh -c 'echo ${value} > ${key}'",
                            "op get: sh -c 'test ! -e ${key} || mkdir ${key}-read || cat ${key}'")
        lines = "op put 1 7", "wait 1s", "fault crash b", "fault restart b", "wait 9s"
        steps = (f"--with={it}" for it in (*lines, "op put 1 8", "wait 9s", "op get 1"))
        self.assertEqual(self.report("run", file, *steps, code=1)["violation"]["property"],
                         "history")

    def test_a_lock_cannot_allow_losses(self):
        file = self.cluster("workload: lock", "adapter: cat", "durable: after 2s")
        self.assertIn("cannot allow lost updates", self.text("run", file, code=2))

    def test_a_write_that_has_survived_must_give_way_to_a_later_one(self):
        file = self.cluster("workload: kv", "durable: after 2s",
                            "op put: sh -c 'test -e ${key} || echo ${value} > ${key}; sync'",
                            "op get: sh -c 'test ! -e ${key} || cat ${key}'")
        lines = "op put 1 7", "wait 1s", "fault crash store", "fault restart store", "wait 9s"
        self.account(file, *lines)
        self.account(file, *lines, "op put 1 8", code=1)

    def test_a_bad_time_is_refused(self):
        for words in "after", "after 0s", "after 2h", "2s":
            self.text("run", self.store(f"durable: {words}"), code=2)


class KeptConnections(PartCase):
    def test_a_broken_one_does_not_hide_the_loss_of_one_element_of_a_queue(self):
        write("store.py", """import json, socket
queue, server = [], socket.create_server(('', 7))
while link := server.accept()[0].makefile('rw'):
    for call in map(json.loads, iter(link.readline, '')):
        value = queue.append(call['value']) if call['f'] == 'enqueue' else queue and queue.pop(0)
        print(json.dumps({'value': value or None}), file=link, flush=True)
""")
        write("adapter.py", """import socket, sys
link = socket.create_connection(('db', 7))
for line in sys.stdin:
    link.send(line.encode())
    print(link.recv(999).decode().strip() or '{"error": "closed"}', flush=True)
""")
        file = self.cluster("node db: /usr/bin/python3 -S store.py", "workload: queue",
                            "adapter: /usr/bin/python3 -S adapter.py")
        self.account(file, "op enqueue 1", "wait 1s", "fault freeze db")
        run = "run", file, "--with=op enqueue 1", "--with=wait 1s", "--with=fault kill db"
        self.assertEqual(self.report(*run, code=1)["violation"]["property"], "history")
        self.assertIn("unknown-removal", self.text(*run, "--set=no-excuse=adapter-restart"))
        self.report(*run, "--set=no-excuse=adapter-restart,unknown-removal", code=1)


class Ages(PartCase):
    def test_the_set_up_has_the_updates_and_the_time(self):
        file, lines = self.store(age=3600), ("op add 1", "wait 2s", "fault kill db")
        self.account(file, "--set=aged-minutes=59", *lines)
        self.account(file, "--set=aged-minutes=61", *lines, code=1)
        counts = [self.report("run", file, f"--set=aged-updates={it}")["operations"]["add"]["ok"]
                  for it in (0, 50)]
        self.assertEqual(counts[1] - counts[0], 50)

    def test_a_search_does_not_count_those_updates_for_its_trials(self):
        young, old = (self.report("explore", self.store(), "--trials=1", f"--set=aged-updates={it}")
                      ["tested"]["operations"] for it in (0, 50))
        self.assertEqual(old, young)

    def test_a_wait_for_the_clients_does_not_wait_for_those_updates(self):
        ticking = self.store("env PERIOD=1000")  # A wait also ends when no timer is left.
        text = self.text("run", ticking, "--set=aged-updates=3", "--with=op add 1",
                         "--with=operations all")
        milliseconds = re.search(r"events in ([\d.]+) ms", text)[1]
        self.assertLess(float(milliseconds), 60_000)

    def test_an_exit_during_the_ageing_is_a_violation(self):
        report = self.report("run", self.store("env LIMIT=10"), "--set=aged-updates=50", code=1)
        self.assertEqual(report["violation"]["property"], "exits")

    def test_later_updates_do_not_hide_a_loss_of_old_keys(self):
        for loss, code in ("rm k*", 1), ("true", 0):
            put = f"test ${{value}} != 1000030 || {loss}; echo ${{value}} > k${{key}}"
            file = self.cluster("workload: kv", "setup: true", f"op put: sh -c '{put}'",
                                "op get: sh -c 'test ! -e k${key} || cat k${key}'")
            self.report("run", file, "--set=aged-updates=100", code=code)

    def test_a_bad_age_is_refused(self):
        for setting in "aged-minutes=2h", "aged-updates=100001":
            self.text("run", self.store(), f"--set={setting}", code=2)


class AgedSearches(PartCase):
    def test_a_default_search_finds_a_bug_that_needs_an_hour(self):
        report = self.report("explore", self.store("faults: kill", age=3600), "--no-shrink",
                             code=1)
        self.assertIn("aged-minutes", report["schedule"]["application"]["parameters"])


class Transitions(PartCase):
    def test_a_search_kills_a_server_at_the_end_of_a_slow_admin_command(self):
        # This part begins after much work, and opening a file counts as much.
        file = self.cluster(
            "setup db: sh -c 'echo 1 > data; mkfifo ask'",
            "node db: sh -c 'test -s data && date > up && while cat ask; do date > data; done'",
            "client: perl -e 'open(FILE, q(/bin/sh)) for 1..4000; sleep 5'",
            "admin rewrite: --local sh -c 'sleep 15; echo 1<> ask'", "faults: kill")
        others = (f"--without={it}" for it in ("ambushes", "noise", "sweep", "pool"))
        search = "explore", file, "--no-shrink", *others
        self.assertIn("transitions", self.text(*search, "--trials=3", "--verbose"))
        report = self.report(*search, code=1)
        self.assertEqual((report["found_by"], report["violation"]["kind"]),
                         ("transitions", "server exited"))

    def test_a_search_lets_the_disk_of_one_of_several_servers_hang(self):
        # Only a single sync that takes this long ends the loop.
        file = self.cluster(
            "node a: sleep infinity",
            "node b: perl -MIO::Handle -e 'open(F, q(>data)); while (sleep 2) { syswrite F, 1;"
            " $t = time; F->sync; die if time > $t + 17 && time < $t + 22 }'",
            "client: perl -e 'open(FILE, q(/bin/sh)) for 1..4000; sleep 30'", "faults: disk")
        others = (f"--without={it}" for it in ("ambushes", "noise", "sweep", "pool"))
        report = self.report("explore", file, "--no-shrink", *others, code=1)
        self.assertEqual((report["found_by"], report["violation"]["kind"]),
                         ("transitions", "server exited"))


class PlainTrials(PartCase):
    def test_several_servers_get_many_long_outages_within_their_limit(self):
        file = self.cluster(*(f"node {it}: sleep infinity" for it in "abc"), "workload: set",
                            "op add: sh -c 'echo ${value} >> set'",
                            "op read: sh -c 'touch set; cat set'", "faults: freeze, at most 1")

        def plain(*options):
            return [it for it in self.trials(file, "--trials=14", *options)
                    if it["shape"] == "plain"]
        steps = plain()[0]["schedule"]["steps"]
        faults = [it["fault"]["name"] for it in steps if "fault" in it]
        self.assertEqual(faults[:40], ["freeze", "thaw"] * 20)
        self.assertGreater(sum(it.get("wait_ns", 0) for it in steps), 100 * 10**9)
        self.assertEqual(plain("--without=plain"), [])


class Clients(PartCase):
    def test_a_level_that_cannot_check_a_delete_gets_none(self):
        def account(level, code=0):
            file = self.cluster(f"workload: kv {level}", "op put: sh -c 'echo ${value} > ${key}'",
                                "op get: sh -c 'cat ${key}; true'", "op delete: rm -f ${key}")
            return self.text("run", file, code=code)
        self.assertIn("op delete", account("sequential"))
        self.assertNotIn("op delete", account("causal"))
        self.assertIn("cannot check delete", account("causal functions=put,get,delete", code=2))

    def test_a_search_starts_the_adapters_in_the_set_up(self):
        file = self.store("faults: kill")
        dense = next(it for it in self.trials(file, "--trials=6") if it["shape"] == "dense")
        self.assertEqual(dense["schedule"]["application"]["parameters"]["adapter-start"], "early")
        for start, count in ("early", 3), ("late", 1):
            text = self.text("run", file, "--set=logs=on", f"--set=adapter-start={start}",
                             "--with=op add 1")
            self.assertEqual(text.count("started"), count)

    def test_a_result_names_clients_that_take_most_of_the_work(self):
        file = self.cluster("node db: sleep infinity", "faults: pause",
                            "client: sh -c 'for _ in $(seq 1000); do /bin/true; done; sleep 1'")
        self.assertIn("note: the clients took", self.text("explore", file, "--trials=15"))


class Switches(PartCase):
    def test_each_part_of_a_search_of_actors_can_be_switched_off(self):
        search = "explore", "payments", "--nodes=3", "--tolerance=3", "--trials=400"
        parts = "ambushes", "majority", "noise", "sweep", "pool", "long"
        digests = {self.report(*search, f"--without={it}")["digest"] for it in parts}
        self.assertEqual(len(digests | {self.report(*search)["digest"]}), len(parts) + 1)
        self.assertIn("expected one of", self.text(*search, "--without=luck", code=2))

    def test_at_most_all_lets_all_nodes_be_faulty_together(self):
        def most_frozen(limit):
            file = self.cluster(*(f"node {it}: sleep 1000" for it in "abc"), "client: sleep 30",
                                f"faults: freeze, at most {limit}")
            most = 0
            for trial in self.trials(file, "--trials=40"):
                count = 0
                for step in trial["schedule"]["steps"]:
                    count += {"freeze": 1, "thaw": -1}.get(step.get("fault", {}).get("name"), 0)
                    most = max(most, count)
            return most
        self.assertEqual([most_frozen(it) for it in (1, 2, "all")], [1, 2, 3])


class Tolerance(PartCase):
    def test_no_fault_keeps_a_search_from_waiting_until_a_server_is_ready(self):
        file = self.cluster(*(f"node {it}: sleep 1000" for it in "abc"), "client: sleep 30",
                            *(f"ready {it}: true" for it in "abc"), "faults: kill clock, at most 1")
        waits = 0
        for trial in self.trials(file, "--trials=60"):
            wrong_clocks, recovering = 0, set()
            for step in trial["schedule"]["steps"]:
                fault = step.get("fault", {}).get("name")
                command = step.get("command", {}).get("name")
                if command == "examine":
                    break
                wrong_clocks += {"clock": 1, "end": -1}.get(fault, 0)
                if command == "ready" and wrong_clocks == 0:
                    recovering, waits = set(), waits + 1
                if fault == "kill":
                    recovering.add(step["fault"]["arguments"][0])
                    self.assertEqual(len(recovering), 1, trial)
        self.assertGreater(waits, 20)

    def test_a_shrink_keeps_the_steps_between_the_faults_of_two_nodes(self):
        write("judge.py", "import socket", "link, senders = socket.socket(2, 2), set()",
              "link.bind(('', 7))", "while len(senders) < 2: senders.add(link.recvfrom(9)[1][0])")
        server = "bash -c 'test -e started && echo >/dev/udp/judge/7; touch started; sleep 1000'"
        file = self.cluster(*(f"node {it}: {server}" for it in "abc"), "client: sleep 30",
                            *(f"ready {it}: sleep 1" for it in "abc"),
                            "node judge: /usr/bin/python3 -S judge.py", "spare: judge",
                            "faults: kill, at most 1")
        [found] = self.report("explore", file, "--set=first-start=off", code=1)["counterexamples"]
        steps = self.report("corpus", "show", found)["schedule"]["steps"]
        names = [(it.get("fault") or it.get("command") or {}).get("name") for it in steps]
        self.assertRegex(" ".join(filter(None, names)), "^kill (restart|resolve_all) ready kill$")

    def test_a_shrink_keeps_faults_at_sites_apart_so_that_a_fix_passes(self):
        # The bug needs two nodes that have restarted. The fix fails only if two are down together.
        write("judge.py", "import os, select, socket", "server = socket.create_server(('', 7))",
              "links, down, back = {}, set(), set()",
              "while ready := select.select([server, *links], [], [], 12)[0]:",
              "    for link in ready:",
              "        if link is server:",
              "            link, (name, _) = server.accept(); links[link] = name",
              "            back |= down & {name}; down -= {name}",
              "        else: down.add(links.pop(link)); link.close()",
              "        if len(back if os.path.exists('bug') else down) > 1: print('BAD', flush=1)")
        write("node.sh", "until exec 3<>/dev/tcp/c/7; do sleep 0.1; done", "exec sleep 1000")
        file = self.cluster(*(f"node {it}: bash node.sh" for it in "abd"),
                            *(f"ready {it}: sleep 1" for it in "abd"), "forbid: BAD",
                            "client c: /usr/bin/python3 -S judge.py", "faults: kill, at most 1")
        for seed in 1, 5:
            write("bug", "")
            self.partita("explore", file, f"--seed={seed}", f"--corpus={seed}.db", code=1)
            os.remove("bug")
            self.partita("regress", f"--corpus={seed}.db", "--neighbours=5")


class SetUps(PartCase):
    def test_a_failure_in_a_first_start_also_fails_the_search_that_continues(self):
        start = "test -e made || { true > made; echo 1 > made; sync; }; test -s made && sleep 1000"
        file = self.cluster(f"node db: sh -c '{start}'", "ready db: test -s made",
                            "client: sleep 1", "faults: kill")
        search = "explore", file, "--no-shrink", "--continue=search.db"
        self.report(*search, "--trials=200", code=1)
        self.report(*search, "--trials=3", code=1)


class Counts(PartCase):
    def test_a_shrink_finds_the_number_of_calls_that_a_failure_needs(self):
        rounds = [(f"op add {it}", "wait 50ms", "fault pause db", "fault resume db")
                  for it in range(1, 60)]
        file = write("a.schedule", f"app processes cluster={self.store('env LIMIT=40')}",
                     *(line for lines in rounds for line in lines))
        text = self.text("shrink", file, "--trials=100", code=1)
        shrunk = text.split("after:")[1].split("replay:")[0]
        self.assertEqual((shrunk.count("op add"), shrunk.count("fault pause")), (40, 0))


class Windows(PartCase):
    def test_a_deviation_counts_the_sites_of_its_window_and_a_shrink_fixes_its_ordinal(self):
        file = write("a.schedule", f"app processes cluster={self.store()}", "op add 1", "wait 3s",
                     "op add 2", "wait 3s", "crash db at sync log #1 for 1s during 3s..6s")
        self.assertIn("lacks 2", self.text("run", file, code=1))
        self.assertNotIn("during", self.text("shrink", file, code=1).split("after:")[1])


if __name__ == "__main__":
    unittest.main()
