"""Assertions, test templates and further properties: `check_assertions.py PARTITA [TEST...]`."""
import json
import os
import pathlib
import unittest

from case import IMPORTS
from cluster_case import ClusterCase, write

REPORT = IMPORTS + """import json
def report(**message):
    with open(os.environ['PARTITA_REPORT'], 'a') as file:
        print(json.dumps(message), file=file)
"""
LIBRARY = IMPORTS + """library = ctypes.CDLL('/usr/lib/libvoidstar.so')
library.fuzz_get_random.restype = ctypes.c_uint64
"""
SERVER = "node db: python3 server.py"


def sdk_message(name, kind, must_hit, hit, condition):
    return json.dumps({"antithesis_assert": {
        "id": name, "message": name, "assert_type": kind, "display_type": "", "must_hit": must_hit,
        "hit": hit, "condition": condition, "details": {"term": 7},
        "location": {"file": "/src/vote.go", "function": "elect", "begin_line": 40}}})


class AssertingCase(ClusterCase):
    def client(self, program, *lines):
        write("client.py", program)
        return self.cluster(SERVER, "client c: python3 client.py", *lines)

    def search(self, file, *options, code=0):
        return self.text("explore", file, "--seed=1", "--trials=4", *options, code=code)


class Assertions(AssertingCase):
    def test_a_false_assertion_is_a_property_with_its_name_place_and_details(self):
        file = self.client(REPORT + "report(always='no <b>', ok=False, details={'a': [1]}, "
                                    "location='shop.py:3')")
        text = self.text("run", file, code=1)
        self.assertIn("property: no <b> kind: assertion failed", text)
        self.assertIn('is false on c at shop.py:3: {"a": [1]}', text)

    def test_the_option_selects_an_assertion_and_the_corpus_keeps_it(self):
        file = self.client(REPORT + "report(always='one', ok=False)\n"
                                    "report(always='two', ok=False)\n"
                                    "report(always='three', ok=True)")
        found = self.search(file, "--property=two", code=1)
        self.assertIn("property: two", found)
        self.assertIn("property: two", self.text("replay", found.split()[-2], code=1))
        self.search(file, "--property=three")
        self.assertIn("four", self.search(file, "--property=four", code=2))

    def test_an_assertion_that_is_not_selected_does_not_end_the_trial(self):
        file = self.client(REPORT + "report(always='ignored', ok=False)\ntime.sleep(20)")
        self.assertIn("verdict: holds", self.search(file, "--property=exits"))

    def test_a_search_names_what_never_happened(self):
        file = self.client(REPORT + "report(sometimes='rare', ok=False)\nreport(reachable='near')\n"
                                    "report(always='declared', hit=False)")
        text = self.search(file)
        self.assertIn("sometimes rare: NEVER in 4 trials", text)
        self.assertIn("sometimes near: in 4 of 4 trials", text)
        self.assertIn("declared: NEVER in 4 trials (an `always` assertion that was not", text)

    def test_a_search_builds_on_a_trial_with_a_better_number(self):
        write("count.sh", "starts=$(($(cat starts 2>/dev/null || echo 0) + 1))",
              "echo $starts > starts",
              """printf '{"%s": "starts", "value": %s}' $1 $starts >> $PARTITA_REPORT""",
              "while sleep 1; do : > tick; done")
        # A restart only raises the number, so no trial improves on the minimum.
        extensions = {}
        for goal in ("maximize", "minimize"):
            file = self.cluster(f"node: sh count.sh {goal}", "client: sleep 5", "faults: kill")
            shapes = self.report("explore", file, "--seed=1", "--trials=60")["tested"]["shapes"]
            extensions[goal] = shapes.get("pool", {}).get("trials", 0)
        self.assertGreater(extensions["maximize"], extensions["minimize"])

    def test_the_library_and_the_files_take_the_messages_of_the_sdks(self):
        message = sdk_message("one leader", "always", True, True, False)
        senders = [
            LIBRARY + f"text = {message.encode()!r}\n"
                      "library.fuzz_json_data(text, ctypes.c_size_t(len(text)))",
            IMPORTS + "file = open(os.environ['ANTITHESIS_SDK_LOCAL_OUTPUT'], 'w')\n"
                      "file.truncate(0)\nos.fchmod(file.fileno(), 0o644)\n"
                      f"print({message[:9]!r}, end='', file=file, flush=True)\n"
                      f"print({message[9:]!r}, file=file, flush=True)",
            IMPORTS + f"print({message!r}, flush=True, "
                      "file=open(os.environ['ANTITHESIS_OUTPUT_DIR'] + '/sdk.jsonl', 'a'))",
            IMPORTS + f"print({message!r}, flush=True, "
                      "file=open(os.environ['ANTITHESIS_OUTPUT_DIR'] + '/sdk.json', 'w'))"]
        for sender in senders:
            self.assertIn('"one leader" is false on c at elect (vote.go:40): {"term": 7}',
                          self.text("run", self.client(sender), code=1))

    def test_only_an_evaluated_always_or_unreachable_fails_a_trial(self):
        for *fields, code in [("always", True, False, False, 0), ("always", False, True, False, 1),
                              ("sometimes", True, True, False, 0),
                              ("reachability", True, True, True, 0),
                              ("reachability", False, False, False, 0),
                              ("reachability", False, True, False, 1)]:
            line = sdk_message("a", *fields)
            self.partita("run", self.client(
                IMPORTS + f"print({line!r}, file=open(os.environ['PARTITA_REPORT'], 'a'))"),
                code=code)

    def test_a_report_needs_no_line_end_and_may_have_infinities(self):
        file = self.client(REPORT + "file = open(os.environ['PARTITA_REPORT'], 'a')\n"
                           "json.dump({'always': 'a \\\"}', 'ok': True}, file)\n"
                           "json.dump({'always': 'b', 'ok': False, 'details': [1e999]}, file)\n"
                           "file.flush()\nos._exit(0)")
        self.assertIn('"b" is false on c: ["Infinity"]', self.text("run", file, code=1))

    def test_a_declared_assertion_can_be_selected(self):
        file = self.client(REPORT + "report(unreachable='never', hit=False)")
        self.partita("run", file, "--property=never")

    def test_a_regression_is_not_fixed_by_another_name(self):
        file = self.client(REPORT + "report(always='price', ok=False)\n" + history(("write", 1)),
                           "check price: register")
        self.search(file, code=1)
        self.partita("regress", code=1)
        os.remove("partita.db")
        self.search(self.client(REPORT + "report(always='old', ok=False)"), code=1)
        self.client(REPORT + "report(always='new', ok=False)")
        self.assertIn("0 fixed", self.text("regress", code=1))

    def test_a_line_that_is_no_report_is_bad_input(self):
        for message in ("allways='a', ok=False", "always='a', ok='no'", "stop_faults=-1",
                        "always='a'"):
            self.assertIn("the report `",
                          self.text("run", self.client(REPORT + f"report({message})"), code=2))
        both = REPORT + "report(sometimes='a', ok=False)\nreport(always='a', ok=False)"
        self.assertIn("expected two names", self.text("run", self.client(both), code=2))

    def reporting(self, *writes, code):
        """Runs a server that writes these bytes to one open file, which it never closes."""
        for index, each in enumerate(writes):
            pathlib.Path(f"write{index}").write_bytes(each)
        commands = "".join(f"cat write{index}; " for index in range(len(writes)))
        write("report.sh", "exec >> $PARTITA_REPORT", commands + "exec sleep infinity")
        return self.text("run", self.cluster("node: sh report.sh"), code=code)

    def test_details_do_not_decide_a_result(self):
        for details in (b'"\xff"', b'"a\nb"', b'"a"b"', b'{"a": 1', b'[\n {"a": 1},\n {}\n]',
                        b'"' + b"x" * (1 << 20) + b'"'):
            for form in (b'{"always":"a","ok":OK,"details":DETAILS}\n',
                         b'{"always":"a","details":DETAILS,"ok":OK}\n'):
                with self.subTest(details=details[:20], form=form):
                    true, false = (form.replace(b"OK", it).replace(b"DETAILS", details)
                                   for it in (b"true", b"false"))
                    self.reporting(true, true, code=0)
                    self.assertIn('"a" is false', self.reporting(true, false, code=1))

    def test_details_may_close_their_object_or_take_several_writes(self):
        self.reporting(b'{"always":"a","ok":true,"details":"a"}b"}\n', code=0)
        self.reporting(b'{"always":"a","details":[\n', b'1],"ok":true}\n', code=0)
        self.reporting(b'{"always":"a","ok":true\n', code=2)

    def test_a_false_assertion_counts_next_to_an_unusable_line(self):
        false = b'{"always":"a","ok":false}\n'
        for unusable in (b"nonsense\n", b'{"always":"b"}\n', b'{"always":"b\n'):
            self.reporting(unusable, code=2)
            self.assertIn('"a" is false', self.reporting(unusable, false, code=1))
            self.assertIn('"a" is false', self.reporting(false, unusable, code=1))

    def test_random_numbers_repeat_and_depend_on_the_seed(self):
        file = self.servers(LIBRARY + "print(library.fuzz_get_random(), library.fuzz_get_random())")
        first = self.printed(file, "sleep 1")
        self.assertEqual(len(set(first[0].split())), 2)
        self.assertEqual(first, self.printed(file, "sleep 1"))
        self.assertNotEqual(first, self.printed(file, "sleep 1", seed=5))


class Lifecycle(AssertingCase):
    def test_faults_wait_for_the_announced_end_of_the_setup(self):
        file = self.client(REPORT + "time.sleep(3)\nreport(setup_complete=True)",
                           "ready: announced")
        self.assertAlmostEqual(self.account(file, "fault kill db")["fault kill db"][0], 3,
                               delta=0.1)

    def test_a_program_can_suspend_the_faults(self):
        file = self.client(IMPORTS + "time.sleep(2)\n"
                           "os.system('$ANTITHESIS_STOP_FAULTS 10')\ntime.sleep(20)")
        times = self.account(file, "wait 1s", "fault kill db", "wait 4s", "fault kill db",
                             "wait 10s")
        self.assertEqual(len(times["db starts"]), 2)
        self.assertAlmostEqual(times["db starts"][1], 2, delta=0.1)


class Templates(ClusterCase):
    def template(self, **commands):
        for name, body in commands.items():
            write(f"tests/{name}", "#!/bin/sh", f"echo {name} begins", body, f"echo {name} ends")
            os.chmod(f"tests/{name}", 0o755)
        return self.cluster(SERVER, "template t: tests")

    def test_commands_keep_the_rules_of_their_prefixes(self):
        file = self.template(first_a="sleep 1", parallel_driver_b="sleep 2",
                             serial_driver_c="sleep 1", anytime_d="", finally_e="")
        times = self.account(file, "start parallel_driver_b", "start parallel_driver_b",
                             "start anytime_d", "start serial_driver_c")
        seconds = {line.removeprefix("t prints "): [round(it) for it in each]
                   for line, each in times.items()}
        self.assertEqual(seconds["parallel_driver_b begins"], [1, 1])
        self.assertEqual(seconds["anytime_d begins"], [1])
        self.assertEqual(seconds["serial_driver_c begins"], [3])
        self.assertGreaterEqual(seconds["finally_e begins"][0], 4)

    def test_eventually_ends_the_running_commands(self):
        file = self.template(singleton_driver_a="sleep 100", eventually_b="")
        times = self.account(file, "start singleton_driver_a", "wait 1s", "start eventually_b")
        self.assertIn("t prints eventually_b ends", times)
        self.assertNotIn("t prints singleton_driver_a ends", times)

    def test_a_search_draws_starts_and_shrinks_them(self):
        file = self.template(parallel_driver_lock="mkdir held || exit 1; sleep 1; rmdir held",
                             parallel_driver_idle="", anytime_idle="")
        schedule = self.text("explore", file, code=1)
        schedule = schedule.split("partita schedule 1")[1].split(" starts (")[0]
        self.assertEqual(schedule.count("start parallel_driver_lock"), 2, schedule)
        self.assertNotIn("idle", schedule)

    def test_exhaust_names_the_workloads_that_it_leaves_out(self):
        self.assertIn("other workloads: other commands",
                      self.text("exhaust", self.template(anytime_a=""), "--kinds=kill"))

    def test_a_template_may_have_data_but_no_command_that_cannot_run(self):
        file = self.template(parallel_driver_a="grep -q 7 tests/data.txt || exit 1")
        write("tests/README.md", "# Tests")
        write("tests/data.txt", "7")
        self.assertIn("t prints parallel_driver_a ends", self.account(file))
        write("tests/finally_b", "#!/bin/sh", "exit 1")
        self.assertRegex(self.text("run", file, code=2), "a.cluster:3: .*finally_b.*chmod")

    def test_a_bad_template_is_refused(self):
        self.assertIn("expected a driver", self.text("run", self.template(first_a=""), code=2))
        self.assertIn("expected a name that begins",
                      self.text("run", self.template(driver=""), code=2))


def history(*events):
    """A client that prints successful operations, each a function and a value."""
    return "\n".join(
        f"print('{json.dumps({'process': 1, 'type': kind, 'f': f, 'value': value})}')"
        for f, value in events for kind in ("invoke", "ok"))


class Checks(AssertingCase):
    def test_a_check_takes_an_initial_value(self):
        client = history(("read", 5), ("write", 6))
        self.partita("run", self.client(client, "check: register"), code=1)
        self.partita("run", self.client(client, "check: register initial=5"))

    def test_each_check_is_a_property_of_its_own_functions(self):
        file = self.client(history(("write", 1), ("read", 1), ("enqueue", 1), ("dequeue", 2)),
                           "check price: register functions=read,write",
                           "check jobs: queue functions=enqueue,dequeue")
        self.assertIn("property: jobs", self.text("run", file, code=1))
        self.partita("run", file, "--property=price")

    def test_any_program_can_check_the_history(self):
        write("odd.py", "import json, sys", "for event in map(json.loads, sys.stdin):",
              "    if event['value'] % 2 == 0: sys.exit(f\"{event['value']} is even\")")
        check = "check odd: run python3 odd.py"
        self.partita("run", self.client(history(("write", 1)), check))
        self.assertIn("4 is even",
                      self.text("run", self.client(history(("write", 4)), check), code=1))

    def test_clients_with_one_name_share_their_files(self):
        self.partita("run", self.cluster(SERVER, "client a: touch done", "final a: test -e done"))
        self.partita("run", self.cluster(SERVER, "client a: touch done", "final b: test -e done"),
                     code=1)

    def test_a_forbidden_line_fails_the_trial(self):
        client = "print('Traceback (most recent call last):')"
        text = self.text("run", self.client(client, "forbid: ^(Traceback|panic:)"), code=1)
        self.assertIn("property: logs", text)
        self.partita("run", self.client(client, "forbid db: ^Traceback"))
        self.partita("run", self.client("", "setup db: echo Oops", "forbid: ^Oops"), code=1)
        for pattern in ("(", "a" + "+" * 30, r"\z"):
            self.partita("run", self.client(client, f"forbid: {pattern}"), code=2)

    def test_a_pattern_keeps_its_backslashes_quotes_and_blanks(self):
        for pattern, line, code in [(r"^\[ERROR\]", "[ERROR] x", 1), (r"^\[ERROR\]", "Ready", 0),
                                    ('"level":"error"', '{"level":"error"}', 1),
                                    ("issue #4", "issue 7", 0), (r"can't  \d+", "can't  50", 1),
                                    ("panic:", "a" * 9000 + "panic:", 1),
                                    ("a$", "a" * 9000 + "b", 0)]:
            self.partita("run", self.client(f"print({line!r})", f"forbid: {pattern}"), code=code)

    def test_a_misspelt_function_is_inconclusive(self):
        self.partita("run", self.client(history(("write", 7), ("read", 8)),
                                        "check: register functions=write,raed"), code=4)

    def test_a_node_must_stay_within_its_memory(self):
        for growth in ("data = b'x' * (80 << 20)",
                       "data = mmap.mmap(-1, 80 << 20)\n"
                       "for _ in range(80): data.write(bytes(1 << 20))"):
            write("grow.py", "import mmap, time", growth, "time.sleep(1e6)")
            for limit, code in (("50MB", 1), ("200MB", 0)):
                file = self.cluster("node: python3 grow.py", f"memory: {limit}")
                text = self.text("run", file, "--with=sleep 2", code=code)
                self.assertEqual("property: memory" in text, code == 1)


if __name__ == "__main__":
    unittest.main()
