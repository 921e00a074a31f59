"""check_cluster.py PARTITA [TEST...]: cluster files, their verdicts and `partita doctor`."""
import json
import os
import pathlib
import re
import shutil
import sqlite3
import unittest
from contextlib import closing

from case import IMPORTS, PARTITA
from cluster_case import ClusterCase, write

GAP = "ctypes.CDLL(None).msgget(0, 0o600)\n"
# The name of a synced file is durable on ext4, but not by the rules of POSIX.
SYNCED_FILE = """if time.time() > 1700000001: open('log')
os.fsync(os.open('log', os.O_CREAT | os.O_WRONLY))"""
POWER_LOSS = "sleep 2", "fault crash n1", "fault restart n1"


class Input(ClusterCase):
    def test_a_bad_line_is_named(self) -> None:
        for line in ("nod a: cat", "node b: missing", "node b:", "node a: cat", "node 1/: cat",
                     "check: nothing", "client: ./a.cluster", "client: 'cat", "node b cat",
                     "setup b: true", "setup a: missing", "setup:", "ready: true", "ready a:",
                     "env", "env A", "env b: A=1", "env 1=2", "user: no-such-user", "user a:",
                     "param", "param A", "param seed=1", "param A=1 A=2", "children: maybe",
                     "recovers: soon", "recovers: 1ms", "recovers a: 1m",
                     "faults:", "faults: kil", "faults: kill=x", "faults: kill:x",
                     "faults: kill, at most", "faults: kill, at least 1", "faults a: kill",
                     "faults: reset:1s", "faults: delay:quiet", "faults: all:1s"):
            with self.subTest(line=line):
                text = self.partita("run", self.cluster("node a: cat", line), code=2)
                self.assertRegex(text, r"^partita: .*a.cluster:3: .*\n\Z")

    def test_a_line_that_would_switch_a_check_off_gets_its_right_spelling(self) -> None:
        for wrong, right in [("client: true && false", "sh -c 'true && false'"),
                             ('forbid: "ERROR"', "forbid: ERROR"),
                             ("forbid: ERROR # never", "forbid: ERROR")]:
            text = self.partita("run", self.cluster("node: cat", wrong), code=2)
            self.assertRegex(text, rf"^partita: a.cluster:3: .*write `{right}`.*\n\Z")

    def test_an_operator_after_two_hyphens_is_an_argument(self) -> None:
        self.partita("run", "--", "find", "server.py", "-exec", "test", "&&", ";")

    def test_a_counterexample_with_such_a_line_replays_with_a_warning(self) -> None:
        file = self.cluster("node: cat", "client: test a '&&' b")
        self.partita("explore", file, "--trials=1", code=1)
        self.partita("corpus", "export", "--all", "--out=found")
        found = str(next(pathlib.Path("found").iterdir()))
        # Without the quotes, the program has the same arguments as it had with them.
        self.cluster("node: cat", "client: test a && b")
        self.partita("run", file, code=2)
        for words in (["replay", found], ["why", found], ["regress"], ["regress", "--from=found"]):
            text = self.partita(*words, code=1)
            self.assertEqual(text.count("a.cluster:3: found"), 1, text)
            self.assertIn("warning: ", text)

    def test_a_schedule_without_its_cluster_file_gets_a_hint(self) -> None:
        self.assertIn("cluster=FILE", self.text("run", self.cluster("sleep 1"), code=2))

    def test_a_wrong_number_of_nodes_is_refused(self) -> None:
        text = self.text("run", self.cluster("node: cat"), "--set=nodes=2", code=2)
        self.assertIn("has 1 node, not 2", text)

    def test_a_type_of_packet_is_valid_even_if_none_is_sent(self) -> None:
        file = self.cluster("node: cat", "node: cat")
        report = self.report("run", file, "--with=omit n1 -> n2 tcp_data #1")
        self.assertEqual(report["not_met"], ["omit n1 -> n2 tcp_data #1"])
        self.assertRegex(self.text("run", file, "--with=omit n1 -> n2 tcp_dat #1", code=2),
                         "unknown message type 'tcp_dat'.*tcp_data")

    def test_other_encodings_and_line_ends_are_read(self) -> None:
        pathlib.Path("a.cluster").write_text("# x\r\nApp Processes\r\nNode A: cat\r\n", "utf-16")
        self.assertIn("a starts", self.partita("run", "a.cluster"))

    def test_clients_are_checked_after_a_server_exits(self) -> None:
        events = "echo 1 :invoke :read nil; echo 1 :ok :read 5"
        file = self.cluster("node: true", f"final: sh -c '{events}'", "check: register")
        self.assertIn("no linearization", self.partita("run", file, "--property=history", code=1))

    def test_a_history_without_a_check_does_not_hold(self) -> None:
        file = self.cluster("node: cat", "client: echo 1 :invoke :read nil")
        self.assertIn("has no check", self.partita("run", file, code=4))

    def test_a_line_that_is_not_an_event_is_quoted(self) -> None:
        file = self.cluster("node: cat", "client: echo {starting", "check: register")
        self.assertIn('c1 printed "{starting"', self.text("run", file, code=2))

    def test_why_shows_the_history_that_clients_print(self) -> None:
        events = ["1 :invoke :write 4", "1 :ok :write 4", "1 :invoke :read nil", "1 :ok :read 5"]
        script = "; ".join("echo " + it for it in events)
        self.cluster("node: sh -c 'echo up >&2; cat'", f"client: sh -c '{script}'",
                     "check: register")
        write("a", "app processes cluster=a.cluster nodes=1", "sleep 1")
        text = self.partita("why", "a", "--log-stderr", code=1)
        self.assertRegex(text, r"> \d+ +[\d.]+s c1 returns \(line 4\): process 1 read : ok 5")
        self.assertIn("n1 prints up", self.partita("replay", "a", "--log-stderr", code=1))
        bars = self.partita("why", "a", "--format=history-svg", code=1)
        self.assertIn("1. process 1 write 4", bars)
        write("a.edn", self.partita("why", "a", "--format=edn", code=1))
        self.partita("check", "a.edn", "--model=register", code=1)

    def test_why_exports_operations_that_share_a_line(self) -> None:
        events = [{"process": 1, "type": kind, "f": "read", "value": value}
                  for kind, value in [("invoke", None), ("ok", 5)]]
        write("events", json.dumps(events))
        self.cluster("node: cat", "client: cat events", "check: register")
        write("a", "app processes cluster=a.cluster nodes=1", "sleep 1")
        write("a.edn", self.partita("why", "a", "--format=edn", code=1))
        self.partita("check", "a.edn", "--model=register", code=1)
        self.partita("why", "a", "--html=a.cluster", code=2)

    def test_sleep_lasts_while_the_first_server_is_down(self) -> None:
        self.assertEqual(self.account(self.cluster("node: cat"), "fault crash n1")["n1 starts"],
                         [0, 5])

    def test_failing_programs_and_empty_histories_do_not_hold(self) -> None:
        self.assertIn("server exited", self.partita("run", self.cluster("node: true"), code=1))
        file = self.cluster("node: cat", "client: false")
        self.assertIn("client failed", self.partita("run", file, code=1))
        self.partita("run", self.cluster("node: cat", "client: true", "check: register"), code=4)

    def test_variables_of_a_command_override_those_of_its_host_and_of_all(self) -> None:
        show = "sh -c 'echo $A $B $C; cat'"
        file = self.cluster("env a: B=host C=host", "env A=all B=all C=url:", f"node b: {show}",
                            f"node a: C=command {show}")
        self.assertLessEqual({"a prints all host command", "b prints all all url:"},
                             self.account(file).keys())

    def test_a_node_can_have_its_own_user(self) -> None:
        show = "sh -c 'id -u; cat'"
        file = self.cluster(f"node a: {show}", f"node b: {show}", "user b: root")
        self.assertLessEqual({"a prints 1000", "b prints 0"}, self.account(file).keys())

    def test_only_parameters_of_earlier_lines_are_substituted(self) -> None:
        file = self.cluster("env A=shell B=shell", "param A=one",
                            "node: sh -c 'echo ${A} ${B} $A; cat'", "param B=two")
        self.assertIn("n1 prints one shell shell", self.account(file))
        self.assertIn("n1 prints x y shell shell", self.account(file, "--set=A=x y"))
        application = self.report("run", file, "--set=A=x")["schedule"]["application"]
        self.assertEqual(application["parameters"], {"A": "x", "cluster": file, "nodes": "1"})
        self.partita("run", file, "--set=C=1", code=2)

    def test_a_program_that_a_parameter_names_is_checked(self) -> None:
        file = self.cluster("param SERVER=missing", "node: ${SERVER}")
        self.assertIn("a.cluster:3: ", self.partita("run", file, code=2))
        self.partita("run", file, "--set=SERVER=cat")

    def test_the_declared_faults_are_the_default_of_a_search(self) -> None:
        file = self.cluster("node: cat", "node: cat", "faults: kill partition, at most 2")
        bounds = self.report("explore", file, "--trials=50")["bounds"]
        self.assertEqual((sorted(bounds["kinds"]), bounds["tolerance"]), (["kill", "partition"], 2))
        bounds = self.report("explore", file, "--trials=50", "--kinds=crash")["bounds"]
        self.assertEqual(list(bounds["kinds"]), ["crash"])


class Phases(ClusterCase):
    READY = "node db: python3 server.py", "ready db: python3 fetch.py db"

    def test_set_up_runs_once_and_in_order_and_is_durable(self) -> None:
        file = self.cluster("setup db: sh -c 'printf a >> data'", *self.READY,
                            "setup db: sh -c 'printf b >> data'", "setup: python3 fetch.py db",
                            "client: echo", "final last: python3 fetch.py db")
        times = self.account(file, "fault crash db", "sleep 1")
        order = ["db runs sh -c 'printf a >> data'", "db starts", "db is ready",
                 "setup prints b'ab'", "fault crash db", "last prints b'ab'"]
        self.assertEqual([it for it in times if it in order], order)
        self.assertEqual([len(times[it]) for it in order], [1, 2, 2, 1, 1, 1])

    def test_clients_start_when_the_servers_are_ready(self) -> None:
        self.partita("run", self.cluster(self.READY[0], "client: python3 fetch.py db"), code=1)
        self.partita("run", self.cluster(*self.READY, "client: python3 fetch.py db"))

    def test_a_probe_that_hangs_is_killed_and_repeated(self) -> None:
        file = self.cluster("node db: cat", "ready db: sh -c 'test -e x || { :> x; sleep 999; }'")
        self.assertAlmostEqual(self.account(file)["db is ready"][0], 10.1, delta=0.1)

    def test_a_failed_set_up_is_explained_and_is_no_violation(self) -> None:
        noisy = "sh -c 'echo out; echo err >&2; %s'"
        for line, reason in [("setup db: " + noisy % "exit 3", "on db exited with code 3"),
                             ("setup: " + noisy % "sleep 999", "did not end within 5 minutes"),
                             ("ready db: " + noisy % "false", "did not succeed within 5 minutes")]:
            with self.subTest(line=line):
                report = self.report("run", self.cluster("node db: cat", line), code=4)
                self.assertEqual(report["violation"]["property"], "set-up")
                self.assertRegex(report["violation"]["explanation"],
                                 f"^`sh -c 'echo out.*{reason}.*: err; .*: out$")

    def test_the_last_output_of_a_probe_is_quoted_once(self) -> None:
        file = self.cluster("node db: cat", "ready db: sh -c 'echo out; false'")
        explanation = self.report("run", file, code=4)["violation"]["explanation"]
        self.assertEqual(explanation.count("ends with: out"), 1)

    def test_the_kind_of_a_violation_does_not_quote_a_probe(self) -> None:
        file = self.cluster("node db: cat", "ready db: mkdir once")
        violation = self.report("run", file, "--with=fault kill db", code=1)["violation"]
        self.assertEqual(violation["kind"], "server is not ready")

    def test_a_search_ends_at_once_if_the_set_up_fails(self) -> None:
        file = self.cluster("node db: false", "ready db: true")
        report = self.report("explore", file, code=4)
        self.assertEqual((report["trials"], report["counterexamples"]), (1, []))
        reason = report["first_inconclusive"]["reason"]
        self.assertIn("db exited with code 1", reason["explanation"])

    def test_a_set_up_that_spins_is_no_violation(self) -> None:
        file = self.cluster("node db: cat", "setup db: sh -c 'while :; do :; done'")
        for command in "run", "explore":
            self.assertIn("on db had not ended", self.text(command, file, "--watchdog=1s", code=4))

    def test_the_set_up_has_no_sites(self) -> None:
        file = self.cluster("setup db: sh -c 'echo a > data'", "node db: cat")
        report = self.report("run", file, "--with=crash db at write data #1")
        self.assertEqual(report["not_met"], ["crash n1 at write data #1"])
        self.assertEqual(self.report("exhaust", file, "--kinds=disk", code=4)["trials"], 1)

    def test_a_fault_that_begins_after_the_last_step_ends(self) -> None:
        file = self.cluster("node db: sh -c 'sleep 3; echo a > data; cat'", "client: sleep 30")
        times = self.account(file, "sleep 1", "crash db at write data #1")
        self.assertAlmostEqual(times["db starts"][1] - times["crash db"][0], 9.5, delta=0.51)

    def test_a_held_message_is_released_after_the_last_step(self) -> None:
        file = self.cluster("node a: python3 server.py", "client: sleep 30",
                            "node b: sh -c 'sleep 3; python3 fetch.py a; cat'")
        times = self.account(file, "hold a -> b tcp_data #1 until b at timer program_timeout #99")
        self.assertAlmostEqual(times["b prints b'none'"][0], 5, delta=0.1)

    def test_no_fault_begins_once_the_final_clients_have_started(self) -> None:
        file = self.cluster("node db: sh -c 'sleep 5; echo a > data; cat'", "final: sleep 30")
        report = self.report("run", file, "--with=sleep 1", "--with=crash db at write data #1")
        self.assertEqual(report["not_met"], ["crash n1 at write data #1"])

    def test_no_packet_is_delayed_once_the_final_clients_have_started(self) -> None:
        file = self.cluster("node a: python3 server.py", "final: true",
                            "node b: sh -c 'sleep 3; python3 fetch.py a; cat'")
        for line, start in [("delay a -> b tcp_data #1 by 1h", 3604),
                            ("pause a at send a -> b tcp_data #1 for 1m", 64),
                            ("pause b at receive a -> b tcp_data #1 for 1h", 6)]:
            with self.subTest(line=line):
                times = self.account(file, line)
                self.assertLessEqual(times["b prints b'none'"][0], times["final : ok"][0])
                self.assertAlmostEqual(times["final : ok"][0], start, delta=0.1)

    def test_a_written_final_step_ends_the_faults_first(self) -> None:
        file = self.cluster(*self.READY, "final last: python3 fetch.py db")
        times = self.account(file, "fault crash db", "final", "sleep 1")
        self.assertLess(times["last prints b'none'"][0], times["sleep 1 : ok"][0])
        self.assertEqual(len(times["final : ok"]), 1)

    def test_a_written_final_step_stops_the_deviations(self) -> None:
        file = self.cluster("node db: sh -c 'sleep 5; echo a > data; cat'", "final: sleep 30")
        report = self.report("run", file, "--with=final", "--with=sleep 9",
                             "--with=crash db at write data #1")
        self.assertEqual(report["not_met"], ["crash n1 at write data #1"])

    def test_final_clients_wait_for_a_server_that_is_stopping(self) -> None:
        file = self.cluster("node db: sh -c 'trap \"sleep 4; exit\" TERM; sleep 999 & wait'",
                            "final: true")
        times = self.account(file, "sleep 1", "fault stop db")
        self.assertGreaterEqual(times["final : ok"][0], times["db starts"][1])


class Names(ClusterCase):
    def setUp(self) -> None:
        super().setUp()
        # The server writes a file that has the name of its host, and cannot start twice.
        self.cluster("node db: sh -c 'mkdir once && sync && sleep 1 && echo a > db && cat'",
                     "node cache-1: cat")

    def test_host_names_and_numbers_are_the_same_schedule(self) -> None:
        lines = "fault partition { %s } { %s }", "sleep 2", "restart %s at write db #1"
        text = "\n".join(("app processes cluster=a.cluster", *lines))
        named = write("named", text % ("db", "cache-1", "db"))
        numbered = write("numbered", text % ("n1", "n2", "n1"))
        self.assertEqual(self.stored(named), self.stored(numbered))
        plain = re.sub(r"(?m)^restart (.*)", r"crash \1 and restart", text % ("n1", "n2", "n1"))
        self.assertEqual(self.stored(write("plain", plain)), self.stored(numbered))
        for command in "replay", "why":
            output = self.partita(command, numbered, code=1)
            self.assertIn("crash db at write db #1 and restart", output)
            self.assertNotRegex(output, r"\bn[12]\b")
        self.assertRegex(self.partita("trace", numbered, code=1), r"\| db +\| cache-1 ")

    def test_searches_print_host_names(self) -> None:
        for words in ["explore"], ["exhaust", "--deviations=1"]:
            output = self.partita(*words, "a.cluster", "--kinds=kill", code=1)
            self.assertRegex(output, "(kill|stop) db")
            self.assertNotRegex(output, r"\bn[12]\b")

    def test_an_unknown_host_is_refused_with_the_known_ones(self) -> None:
        for line in "fault kill web", "crash web at write db #1":
            self.assertIn("db, cache-1", self.partita("run", "a.cluster", f"--with={line}", code=2))

    def test_a_fault_of_a_client_is_refused_with_the_servers(self) -> None:
        file = self.cluster("node db: cat", "client w: true")
        for line in "fault kill %s", "kill %s at timer program_timeout #1":
            for host, reason in ("w", "w is a client"), ("x", "unknown node"), ("cx", "unknown"):
                text = self.text("run", file, "--with=" + line % host, code=2)
                self.assertRegex(text, f"'{line % host}': {reason}.*: expected (one of )?db$")
        text = self.text("run", file, "--with=fault link_delay db 3x", code=2)
        self.assertTrue(text.endswith("found '3x'"), text)


class Storing(ClusterCase):
    def setUp(self) -> None:
        super().setUp()
        write("system/a.cluster", "app processes", "# a \\ and a\ttab", "node: false")

    def test_a_path_is_relative_to_the_schedule_or_else_to_the_working_directory(self) -> None:
        write("a.cluster", "app processes", "node: cat")
        self.partita("run", write("system/near", "app processes cluster=a.cluster"), code=1)
        self.partita("run", write("other/far", "app processes cluster=system/a.cluster"), code=1)

    def test_a_corpus_can_be_used_from_any_directory(self) -> None:
        os.mkdir("store")
        entry = self.report("explore", "system/a.cluster", "--corpus=store/a.db", code=1)
        os.chdir("system")
        words = "replay", entry["counterexamples"][0], "--corpus=../store/a.db"
        self.assertEqual(self.report(*words, code=1)["replay"], "exact")

    def test_an_entry_finds_its_cluster_file_wherever_it_is_copied(self) -> None:
        os.makedirs("deep/store")
        corpus = "--corpus=deep/store/a.db"
        schedule = write("system/near", "app processes cluster=a.cluster")
        entry = self.stored(schedule, corpus)
        exported = self.report("corpus", "export", entry, corpus, "--out=out")["files"][0]
        self.partita("replay", exported, code=1)
        self.partita("corpus", "import", exported, "--corpus=imported.db")
        for added in 1, 0:
            merge = "corpus", "merge", "deep/store/a.db", "--corpus=merged.db"
            self.assertEqual(self.report(*merge), {"added": added})
        programs = "--programs", PARTITA
        for words in (["--corpus=imported.db"], ["--corpus=merged.db"], [corpus, *programs],
                      [schedule, *programs]):
            self.assertIn(": 1 reproduce", self.text("regress", *words, code=1))

    def test_an_export_does_not_depend_on_the_working_directory(self) -> None:
        write("other/a.cluster", "app processes", "node: cat")
        os.chdir("system")
        entry = self.stored(write("a", "app processes cluster=a.cluster"))
        self.partita("corpus", "export", entry, "--out=../out")
        os.chdir("../other")
        self.assertIn(": 1 reproduce", self.text("regress", "--from=../out", code=1))

    def test_a_replay_says_when_the_cluster_file_has_changed_or_is_missing(self) -> None:
        file = pathlib.Path("system/a.cluster")
        entry = self.stored(write("a", f"app processes cluster={file}"))
        exported = self.report("corpus", "export", entry, "--out=out")["files"][0]
        self.partita("corpus", "import", exported, "--corpus=copy.db")
        copy = self.report("corpus", "show", entry, "--corpus=copy.db")
        for name in ("landmarks", "files", "processor", "architecture", "search-path"):
            self.assertTrue(copy["inputs"].pop(name))
        self.assertEqual(copy["inputs"], {"cluster": file.read_text(), "disk": "ext4",
                                          "sync-time": "1ms", "async-io": "on",
                                          "ipv6-localhost": "on"})
        self.assertNotIn("has changed", self.text("replay", entry, code=1))
        write(str(file), "app processes", "node: cat")
        for target in entry, exported:
            self.assertIn(f"{file} has changed", self.text("replay", target))
        shutil.rmtree("system")
        self.assertIn(f"{file} is missing", self.text("replay", entry, code=4))

    def test_only_an_entry_of_an_earlier_build_is_tried_with_the_former_disk_model(self) -> None:
        self.servers(SYNCED_FILE.splitlines()[0])
        entry = self.stored(write("a", "app processes cluster=a.cluster", *POWER_LOSS))
        self.servers(SYNCED_FILE)
        self.partita("regress", entry, "--neighbours=2")
        with closing(sqlite3.connect("partita.db")) as corpus:
            # The identity of the failure is part of the entry's id, so it must stay.
            corpus.execute("DELETE FROM inputs WHERE name NOT LIKE 'failure.%'")
            corpus.commit()
        report = self.report("replay", entry, code=1)
        self.assertEqual(report["replay"], "repaired")
        self.assertIn("added disk=posix", report["edits"][0])

    def test_a_counterexample_says_whether_it_needs_the_stricter_disk(self) -> None:
        file = write("a", "app processes cluster=a.cluster disk=posix", *POWER_LOSS)
        self.servers(SYNCED_FILE)
        self.assertIn("needs disk=posix", self.text("replay", file, code=1))
        self.servers("sys.exit(1)")
        self.assertIn("also fails with disk=ext4", self.text("replay", file, code=1))


class Verdicts(ClusterCase):
    CRASH = "if os.fork() == 0: ctypes.string_at(8)"

    def test_a_failure_after_a_gap_is_inconclusive(self) -> None:
        report = self.report("run", self.servers(GAP + "sys.exit(1)"), code=4)
        self.assertRegex(report["violation"]["explanation"], "^python3 on n1 used msgget.*exited")

    def test_a_maelstrom_node_that_fails_after_a_gap_is_inconclusive(self) -> None:
        os.chmod(write("node.py", "#!/usr/bin/python3", IMPORTS + GAP), 0o755)
        text = self.text("run", "maelstrom-echo", "--set=bin=./node.py", code=4)
        self.assertIn("on n1 used msgget", text)

    def test_a_failure_before_a_gap_is_a_violation(self) -> None:
        self.partita("run", self.servers("time.sleep(1)\n" + GAP, "sys.exit(1)"), code=1)

    def test_a_trial_that_holds_prints_its_gaps(self) -> None:
        self.assertIn("python3 uses msgget", self.partita("run", self.servers(GAP)))

    def test_a_search_counts_inconclusive_trials_and_goes_on(self) -> None:
        file = self.servers(GAP + "sys.exit(1)")
        report = self.report("explore", file, "--trials=4", "--seed=1", code=4)
        self.assertEqual((report["trials"], report["inconclusive"], report["failing"]), (4, 4, 0))
        self.assertIn("used msgget", self.text("exhaust", file, code=4))

    def test_a_child_that_crashes_violates_a_property_that_can_be_switched_off(self) -> None:
        file = self.servers(self.CRASH)
        self.assertEqual(self.report("run", file, code=1)["violation"]["property"], "children")
        self.partita("run", file, "--set=children=off")
        self.partita("run", self.cluster("node: python3 0.py", "children: off"))

    def test_an_exit_after_a_fault_is_shown_and_is_no_violation(self) -> None:
        times = self.account(self.cluster("node db: cat"), "fault kill db")
        self.assertIn("db was killed by SIGKILL", times)

    def test_a_server_that_crashes_while_it_stops_violates_exits(self) -> None:
        for action, code in ("kill -SEGV $$", 1), ("kill -ABRT $$", 1), ("exit 139", 0):
            write("stop.sh", f"trap '{action}' TERM; sleep 999 & wait")
            words = "run", self.cluster("node db: sh stop.sh"), "--property=exits"
            self.partita(*words, "--with=sleep 1", "--with=fault stop db", code=code)

    def test_limits_are_printed_on_request(self) -> None:
        file = self.cluster("node: cat")
        self.assertNotIn("not controlled", self.partita("run", file))
        self.assertIn("not controlled", self.partita("run", file, "--set=limits=on"))
        self.assertIn("not_controlled", self.report("run", file))


class Doctor(ClusterCase):
    def test_all_gaps_are_reported_in_one_run(self) -> None:
        report = self.doctor(GAP + "ctypes.CDLL(None).prctl(25)", code=4)
        self.assertEqual((report["verdict"], len(report["gaps"])), ("unsupported", 2))
        self.assertIn("msgget", report["levels"]["refused"])
        self.assertIn("msgget", report["rows"])

    def test_a_program_that_cannot_work_is_not_supported(self) -> None:
        for program in "sys.exit(1)", "os.fork() or time.sleep(9)", Verdicts.CRASH + "\nos.wait()":
            with self.subTest(program=program):
                self.assertEqual(self.doctor(program, code=1)["verdict"], "failed")

    def test_the_watchdog_is_no_verdict_on_support(self) -> None:
        words = "doctor", "--json", "--watchdog=1s", "--", "sh", "-c", "while :; do :; done"
        self.assertEqual(json.loads(self.partita(*words, code=4))["verdict"], "inconclusive")

    def test_a_cluster_is_examined_with_its_set_up_and_clients(self) -> None:
        lines = *Phases.READY, "param HOST=db", "client: python3 fetch.py ${HOST}"
        self.assertIn("accept4", self.report("doctor", self.cluster(*lines))["rows"])
        self.partita("doctor", "a.cluster", "--set=HOST=elsewhere", code=1)
        write("gap.py", IMPORTS + GAP)
        report = self.report("doctor", self.cluster(*lines, "setup db: python3 gap.py"), code=4)
        self.assertEqual([(it["node"], it["call"]) for it in report["gaps"]], [("db", "msgget")])


unittest.main()
