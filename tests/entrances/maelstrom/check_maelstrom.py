"""Tests `partita maelstrom`: check_maelstrom.py PARTITA COMPILED_NODE [TEST ...]"""

import json
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

from seeds import line_with_seed

PARTITA, COMPILED_NODE = (Path(each).resolve() for each in sys.argv[1:3])


class CommandCase(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(Path(__file__).parent / "nodes", self.folder, dirs_exist_ok=True)

    def partita(self, line: str, code: int = 0) -> str:
        done = subprocess.run([PARTITA, *shlex.split(line_with_seed(line))], cwd=self.folder,
                              text=True, capture_output=True, check=False)
        self.assertEqual(done.returncode, code, f"{line}\n{done.stdout}{done.stderr}")
        return done.stderr if code == 2 else done.stdout

    def search(self, options: str, code: int = 0) -> Any:
        return json.loads(self.partita(f"maelstrom --json --seed 1 {options}", code))

    def trial(self, application: str, steps: str, code: int = 0, options: str = "--json") -> str:
        """`steps` are separated by semicolons."""
        lines = f"app maelstrom-{application}\n" + steps.replace("; ", "\n") + "\n"
        (self.folder / "trial").write_text(lines)
        return self.partita(f"run trial {options}", code)

    def responses(self, application: str, steps: str) -> list[str]:
        return [each["response"] for each in json.loads(self.trial(application, steps))["history"]]


class Workloads(CommandCase):
    KINDS = {"unique-ids": "duplicate identifier", "broadcast": "lost element",
             "g-set": "lost element", "g-counter": "wrong final value",
             "pn-counter": "wrong final value", "lin-kv": "no linearization",
             "txn-list-append": "incompatible orders",
             "txn-rw-register": "G-single-realtime",
             "kafka": "inconsistent offsets"}

    def test_nodes_that_share_a_linearizable_store_satisfy_each_workload(self) -> None:
        for name in ["echo", *self.KINDS]:
            with self.subTest(name):
                report = self.search(f"-w {name} --bin stored.py --trials 15 {name} lin-kv")
                self.assertEqual((report["verdict"], report["trials"]), ("holds", 15))

    def test_nodes_that_share_nothing_violate_each_workload(self) -> None:
        for name, kind in self.KINDS.items():
            with self.subTest(name):
                output = self.partita(f"run maelstrom-{name} --json --set bin=./stored.py "
                                      f"--set args={name},memory", 1)
                self.assertEqual(json.loads(output)["violation"]["kind"], kind)

    def test_the_sequential_store_is_serializable_but_not_strictly(self) -> None:
        options = "-w txn-list-append --bin stored.py --trials 20 --no-shrink txn"
        weaker = "--consistency-models strong-session-serializable"
        self.assertIn("realtime", self.search(f"{options} seq-kv", 1)["violation"]["kind"])
        self.assertEqual(self.search(f"{options} seq-kv {weaker}")["verdict"], "holds")
        self.assertEqual(self.search(f"{options} lww-kv {weaker}", 1)["verdict"], "violated")

    def test_transactions_are_exported_as_a_history_that_check_reads(self) -> None:
        self.trial("txn-list-append bin=./stored.py args=txn,memory",
                   "n1 txn append 0 1; n2 txn r 0 append 0 2", 1)
        (self.folder / "a.edn").write_text(self.partita("why trial --format edn", 1))
        self.assertIn("violated", self.partita("check a.edn --model list-append", 1))

    def test_timestamps_increase(self) -> None:
        self.assertEqual(self.responses("unique-ids bin=./stored.py args=ids,lin-tso",
                                        "n1 generate; n2 generate"), ["ok 0", "ok 1"])


class Findings(CommandCase):
    @staticmethod
    def scripted(workload: str, *replies: str) -> str:
        words = ",".join(each.replace(",", r"\x2c") for each in replies)
        return f"{workload} nodes=1 bin=./scripted.py args={json.dumps(words)}"

    def kind(self, application: str, steps: str) -> str:
        return json.loads(self.trial(application, steps, 1))["violation"]["kind"]

    def test_mistakes_in_the_protocol_are_named(self) -> None:
        for reply, kind in [("hello", "malformed output"), ("[]", "malformed output"),
                            ('{"src":"n1","dest":"n9","body":{"type":"x"}}', "malformed output"),
                            ('{"src":"n1","dest":"n1","body":7}', "malformed output"),
                            ("exit", "program ended"), ('"echo":"b"', "wrong echo"),
                            ('"text":"a"', "malformed reply"), ('"type":"ok"', "malformed reply"),
                            ('"in_reply_to":99', "no request succeeded"),
                            ('"type":"error","code":11', "no request succeeded")]:
            with self.subTest(reply):
                self.assertEqual(self.kind(self.scripted("echo", reply), "n1 echo a"), kind)

    def test_a_program_that_prints_indefinitely_is_stopped(self) -> None:
        self.assertEqual(self.kind(self.scripted("echo", "loop"), "n1 echo a"), "flood")

    def test_a_node_that_does_not_serve_requests_does_not_hold(self) -> None:
        self.assertEqual(self.kind("echo nodes=2 bin=./scripted.py,sort", "wait 1s"),
                         "not initialised")
        refuses = self.scripted("echo", '"echo":"a"', '"type":"error","code":10')
        self.assertEqual(self.kind(refuses, "n1 echo a; n1 echo a"), "request refused")
        self.trial(self.scripted("echo", "exit"), "n1 echo a", 4, "--property echo")
        unreadable = self.scripted("g-set", '"a":1', '"type":"error","code":14')
        self.assertIn("final read", self.trial(unreadable, "n1 add 1", 4))

    def test_an_offset_that_is_committed_before_any_poll_is_found(self) -> None:
        application = self.scripted("kafka", '"offset":0', '"offsets":{"0":1}', '"msgs":{}',
                                    '"msgs":{"0":[[0,7]]}', '"msgs":{}')
        self.assertEqual(self.kind(application, "n1 send 0 7; n1 resume 0"),
                         "wrong committed offset")

    def test_only_definite_errors_fail(self) -> None:
        errors = (f'"type":"error","code":{code}' for code in (14, 13, 1000, 11))
        application = self.scripted("echo", *errors, '"echo":"a"')
        self.assertEqual(self.responses(application, "n1 echo a; " * 4),
                         ["fail abort", "unknown error 13", "unknown error 1000", 'ok "a"'])
        self.assertEqual(self.kind(application + " availability=0.5", "n1 echo a; " * 4),
                         "unavailable")

    def test_anomalies_of_logs_are_named(self) -> None:
        for second, start, polled, kind in [
                (2, 0, [[2, 8]], "lost write"), (0, 0, [], "nonmonotonic send"),
                (2, 0, [[2, 8], [1, 7]], "nonmonotonic poll"),
                (2, 0, [[0, 7]], "duplicate message"), (2, 0, [[0, 9]], "unexpected message"),
                (2, 2, [], "wrong committed offset")]:
            application = self.scripted(
                "kafka", '"offset":1', f'"offset":{second}', f'"offsets":{{"0":{start}}}',
                f'"msgs":{{"0":{polled}}}', '"msgs":{}')
            self.assertEqual(self.kind(application, "n1 send 0 7; n1 send 0 8; n1 resume 0"), kind)


class Faults(CommandCase):
    def test_a_cluster_of_four_languages_repeats_exactly(self) -> None:
        shutil.copy(COMPILED_NODE, self.folder / "gossip")
        options = ("-w broadcast --node-count 4 --bin gossip.py --bin gossip.rb --bin gossip.js "
                   "--bin gossip --nemesis partition,omission,duplication,pause --trials 20")
        self.assertEqual(self.search(options)["digest"], self.search(options)["digest"])

    def test_a_lost_value_is_saved_and_replays_in_another_folder(self) -> None:
        [name] = self.search("-w broadcast --bin gossip.py once", 1)["counterexamples"]
        files = list(self.folder.iterdir())
        self.folder /= "moved"
        self.folder.mkdir()
        for each in files:
            each.rename(self.folder / each.name)
        report = json.loads(self.partita(f"replay {name} --json", 1))
        self.assertEqual((report["replay"], report["violation"]["kind"]), ("exact", "lost element"))
        self.assertIn("n1 stderr: neighbours n2 n3", self.partita(f"replay {name} --log-stderr", 1))
        self.assertIn("reproduces", self.partita("regress", 1))

    def test_sites_have_the_type_of_the_body(self) -> None:
        output = self.partita("maelstrom -w broadcast --bin gossip.py once --exhaust --json", 1)
        self.assertCountEqual(json.loads(output)["minimal_failing"],
                              [["omit n1 -> n2 broadcast #1"], ["omit n1 -> n3 broadcast #1"]])

    def test_a_restarted_node_is_initialised_again(self) -> None:
        self.assertEqual(self.responses("broadcast bin=./gossip.py",
                                        "fault crash n1; fault restart n1; n1 broadcast 7"),
                         ["ok", "ok [7]", "ok [7]", "ok [7]"])

    def test_the_reply_to_a_forwarded_request_passes_a_partition(self) -> None:
        self.assertEqual(self.responses("echo bin=./stored.py args=echo,n1",
                                        "fault one_way {n1} {n2}; n2 echo a"), ['ok "a"'])


class Fidelity(CommandCase):
    """Verdicts, statistics and exports agree with those of Maelstrom."""

    BROADCAST = "-w broadcast --bin defective.py"

    def test_wrong_nodes_fail(self) -> None:
        for options, kind in [
                ("-w kafka --node-count 1 polls-nothing", "unseen message"),
                ("-w kafka --node-count 1 one-offset", "nonmonotonic poll"),
                ("-w broadcast --node-count 1 drops-zero", "lost element"),
                ("-w broadcast --latency 100 --latency-dist exponential needs-order",
                 "lost element")]:
            with self.subTest(options):
                report = self.search(
                    f"--bin defective.py --nemesis none --no-load --no-shrink {options}", 1)
                self.assertEqual(report["violation"]["kind"], kind)

    def test_only_latencies_that_the_user_made_random_reorder_messages(self) -> None:
        self.search(f"{self.BROADCAST} needs-order --nemesis none --trials 8")
        self.trial("broadcast bin=./defective.py args=needs-order load=2s "
                   "latency=exponential:0ms+100ms", "wait 1ms")

    def test_null_is_an_empty_list(self) -> None:
        self.assertEqual(self.responses("broadcast nodes=1 bin=./defective.py args=none",
                                        "n1 read; n1 broadcast 0"), ["ok null", "ok", "ok [0]"])

    def test_a_refused_request_is_no_failure_if_an_update_would_succeed(self) -> None:
        self.trial("kafka nodes=1 bin=./defective.py args=refuses-empty-logs", "n1 poll 0")

    def test_a_node_that_refuses_all_updates_is_inconclusive(self) -> None:
        self.assertIn("no update succeeded", self.trial(
            "broadcast nodes=1 bin=./defective.py args=refuses-updates", "n1 broadcast 1", 4))

    def test_programs_that_rely_on_n0_get_that_numbering(self) -> None:
        for options in ["greets-n0", "greets-n0 --no-load", "counts-from-0 --node-count 2"]:
            with self.subTest(options):
                report = self.search(f"{self.BROADCAST} --nemesis none --trials 2 {options}")
                self.assertIn("--first-id 0", report["notes"][0])
                self.assertIn("first-id", [it["name"] for it in report["excuses"]])
                self.assertEqual(report["counterexamples"], [])
        self.partita(f"maelstrom {self.BROADCAST} greets-n0 --exhaust --node-count 1")
        self.search(f"{self.BROADCAST} greets-n0 --first-id 1 --no-shrink --no-load", 1)

    def test_a_mistake_on_n1_is_not_excused_by_the_numbering(self) -> None:
        self.partita(f"maelstrom {self.BROADCAST} wrong-on-n1 --node-count 3 --nemesis none "
                     "--seed 1 --trials 1 --no-shrink --with 'n1 broadcast 1'", 1)

    def test_a_search_that_starts_again_can_be_resumed(self) -> None:
        for _ in range(2):
            self.partita(f"maelstrom {self.BROADCAST} greets-n0 --exhaust --node-count 1 "
                         "--resume search.db")

    def test_equal_clocks_are_not_the_fault_of_a_program(self) -> None:
        report = self.search("-w unique-ids --bin defective.py none --trials 3")
        self.assertIn("clocks=offset", report["notes"][0])
        self.assertIn("clock-offset", [it["name"] for it in report["excuses"]])
        report = self.search("-w unique-ids --bin defective.py none --trials 3 --no-shrink "
                             "--set clocks=equal", 1)
        self.assertEqual(report["violation"]["kind"], "duplicate identifier")

    def test_a_fault_that_the_user_did_not_ask_for_is_named(self) -> None:
        options = f"{self.BROADCAST} --no-shrink --no-load"
        self.assertIn("--nemesis none", self.search(f"{options} none", 1)["notes"][0])
        self.assertEqual(self.search(f"{options} none --nemesis partition", 1)["notes"], [])
        self.assertEqual(self.search(f"{options} drops-zero --node-count 1", 1)["notes"], [])

    def test_statistics_count_messages_between_nodes_and_stale_reads(self) -> None:
        statistics = self.search(f"{self.BROADCAST} none --node-count 4 --latency 100 --rate 100 "
                                 "--set load=2s --trials 1")["statistics"]
        history = json.loads(self.trial(
            "broadcast nodes=4 bin=./defective.py args=none latency=100ms load=2s load-rate=100",
            "wait 1ms"))["history"]
        broadcasts = [each for each in history if each["response"] == "ok"]
        self.assertEqual((statistics["operations"], statistics["messages"]),
                         (len(history), 3 * len(broadcasts)))
        # A value is stale until its one hop ends, and reads are about 20 ms apart.
        self.assertIn(statistics["stable_latency"]["median_ms"], range(60, 100))
        self.assertIn(statistics["stable_latency"]["max_ms"], range(90, 100))
        self.assertEqual(statistics["request_latency"], {"median_ms": 0, "max_ms": 0})

    def test_a_failure_that_needs_the_load_is_saved(self) -> None:
        report = self.search(f"{self.BROADCAST} forgets --node-count 1 --rate 50 --trials 2", 1)
        self.assertEqual(report["violation"]["kind"], "lost element")
        self.assertIn("exact, reproduces", self.partita("regress", 1))

    def test_a_storm_is_named(self) -> None:
        report = self.search(f"{self.BROADCAST} storms --trials 1 --no-load", 4)
        reason = report["first_inconclusive"]["reason"]
        self.assertEqual(reason["kind"], "message storm")
        self.assertIn("gossip", reason["explanation"])

    def test_exported_histories_have_the_form_of_jepsen(self) -> None:
        for workload, steps, model, parts in [
                ("broadcast", "n1 broadcast 0", "broadcast",
                 [":ok, :f :broadcast, :value 0}", ":ok, :f :read, :value [0], :final? true}"]),
                ("g-set", "n1 add 4", "set-full", [":f :add, :value 4}", ":value [4],"]),
                ("pn-counter", "n1 add -2", "pn-counter", [":value -2, :final? true}"]),
                ("unique-ids", "n1 generate", "unique-ids", [':value {"number" 1}}']),
                ("lin-kv", "n1 write 0 1; n1 cas 0 1 2", "cas-register",
                 [":f :cas, :value [0 [1 2]],", ":ok, :f :read, :value [0 2],"]),
                ("txn-list-append", "n1 txn append 0 1 r 0", "list-append",
                 [":value [[:append 0 1] [:r 0 nil]]}", ":value [[:append 0 1] [:r 0 [1]]]}"]),
                ("kafka", "n1 send 0 7", None,
                 [':value [[:send "0" [0 7]]]}', ':value [[:poll {"0" [[0 7]]}]]}']),
                ("echo", "n1 echo a", None, [':value {:echo "a"}}'])]:
            with self.subTest(workload):
                (self.folder / "trial").write_text(
                    f"app maelstrom-{workload} nodes=1 bin=./stored.py args={workload},memory\n"
                    + steps.replace("; ", "\n"))
                text = self.partita("why trial --format edn")
                for part in parts:
                    self.assertIn(part, text)
                (self.folder / "a.edn").write_text(text)
                if model:
                    self.partita(f"check a.edn --model {model}")


class Options(CommandCase):
    def test_options_of_maelstrom_become_parameters(self) -> None:
        output = self.partita(
            "maelstrom test -w broadcast --bin gossip.py --node-count 2 --time-limit 300 --rate 10 "
            "--latency 20 --latency-dist exponential --topology line --concurrency 2n --log-stderr "
            "--first-id 0 --nemesis partition --seed 1 -- once --a,b", 1)
        for part in [r"args=once,--a\x2cb", "bin=./gossip.py", "latency=exponential:0ms+20ms",
                     "pace=100ms", "topology=line", "links=unordered", "stderr=on",
                     "first-id=0"]:
            self.assertIn(part, output)

    def test_the_rarer_options_of_maelstrom_are_accepted(self) -> None:
        for options, nodes, has_requests in [
                ("--nodes n1", 1, True), ("--nodes n0,n1 --rate 0", 2, False),
                ("--nemesis partition --nemesis-interval 3 --test-count 5 --log-net-send", 3, True),
                ("-w txn-list-append --consistency-models read-committed", 3, True)]:
            with self.subTest(options):
                trials = 12 if "--nemesis" in options else 3  # a named kind must have acted
                report = self.search(
                    f"--bin stored.py --trials {trials} --no-load {options} lin-kv lin-kv")
                successes = sum(each["ok"] for each in report["tested"]["commands"].values())
                self.assertEqual((report["bounds"]["nodes"], successes > 0), (nodes, has_requests))

    def test_a_level_without_a_checker_is_refused(self) -> None:
        for level in "read-atomic", "monotonic-atomic-view", "cursor-stability", "repeatable-read":
            self.assertIn("read-committed", self.partita(
                f"maelstrom -w txn-list-append --bin stored.py --consistency-models {level}", 2))

    def test_the_time_limit_ends_a_search_that_holds(self) -> None:
        for seconds in 1, 4, 16, 64:  # a slow computer needs longer for a verdict
            report = json.loads(subprocess.run(
                [PARTITA, "maelstrom", "--json", "--seed=1", "-w", "broadcast", "--bin=gossip.py",
                 f"--time-limit={seconds}", "--trials=1000000000", "--nemesis=none"],
                cwd=self.folder, capture_output=True).stdout)
            if report["verdict"] != "inconclusive":
                break
        self.assertEqual((report["verdict"], report["interrupted"]), ("holds", False))

    def test_topologies(self) -> None:
        for name, peers in [("grid", "n1 n3 n5"), ("line", "n1 n3"), ("tree", "n1 n4 n5"),
                            ("tree3", "n1 n5"), ("total", "n1 n3 n4 n5")]:
            application = f"broadcast nodes=5 bin=./gossip.py stderr=on topology={name}"
            self.assertIn(f"n2 stderr: neighbours {peers}  (",
                          self.trial(application, "n1 read", options=""))

    def test_bad_input_is_reported_in_one_line(self) -> None:
        options = ["-w chat", "--bin missing", "--bin gossip.cpp", "--rate -1", "--concurrency n",
                   "--nodes a,b", "--nemesis-interval 0", "--set load=long", "--test-count 0",
                   "--nemesis flood", "--topology line", "--availability 2", "--symmetry",
                   "--latency-dist uniform", "--set recovery=soon", "--with 'fault crash lin-kv'",
                   "--with 'n1 write x y'", "--set nodes=2", "--bin orphan"]
        (self.folder / "orphan").write_text("#!./missing\n")
        (self.folder / "orphan").chmod(0o755)
        for line in [*(f"maelstrom --bin gossip.py {each}" for each in options), "maelstrom",
                     "run maelstrom-echo", "cluster maelstrom-echo --set bin=./gossip.py"]:
            with self.subTest(line):
                self.assertEqual(self.partita(line, 2).count("\n"), 1)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
