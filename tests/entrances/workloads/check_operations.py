"""How generated workloads are carried out: `check_operations.py PARTITA [TEST...]`."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import unittest

from case import EXAMPLES, PARTITA
from cluster_case import ClusterCase, write

ADD = "op add: sh -c 'echo ${value} >> numbers'"
READ = "op read: cat numbers"
IDLE = "node db: sleep 100000"
# Keeps a set in memory, and listens only after a slow start.
SET_SERVER = """import socket, time
time.sleep(8)
server, numbers = socket.create_server(('', 7)), []
while True:
    with server.accept()[0] as peer:
        numbers += peer.makefile().readline().split()
        peer.sendall('\\n\\n'.join(numbers).encode())
"""
CALL = """import socket, sys
peer = socket.create_connection((sys.argv[1], 7))
peer.sendall(' '.join(sys.argv[2:]).encode() + b'\\n')
print(peer.makefile().read())
"""
# A correct store for each workload: its state, and the value of the answer to the request `it`.
STORES = {
    "set": ("[]", "state.append(it['value']) if f == 'add' else state"),
    "register": ("{}", "state.get(0) if f == 'read' else put(0, it['value']) if f == 'write' "
                       "else state.get(0) == it['from'] and put(0, it['to'])"),
    "kv": ("{}", "state.get(it['key']) if f == 'get' else put(it['key'], it.get('value'))"),
    "queue": ("[]", "state.append(it['value']) if f == 'enqueue' else state and state.pop(0)"),
    "counter": ("[]", "state.append(it['value']) if f == 'add' else sum(state)"),
    "unique-ids": ("[]", "state.append(0) or f'id-{len(state)}'"),
    "lock": ("{}", "state.get(0, 'release') != f and put(0, f)"),
    "bank": ("[9] * 4", "state if f == 'read' else put(it['to'], state[it['to']] + it['amount']) "
                        "and put(it['from'], state[it['from']] - it['amount'])"),
    "list-append": ("{}", "[[v, k, state.get(k) if v == 'r' else put(k, state.get(k, []) + [n]) "
                          "and n] for v, k, n in it['value']]"),
}


class OperationsCase(ClusterCase):
    def adapter(self, *body, start=""):
        """The command of an adapter that runs these lines for each request `it`."""
        write("adapter.py", "import json, os, sys, time", start,
              "def answer(**members): print(json.dumps(members), flush=True)",
              "for it in map(json.loads, sys.stdin):", "    f = it['f']",
              *("    " + it for it in body))
        return "python3 -S adapter.py"

    def steps(self, file, *steps, code=0):
        write("a.schedule", f"app processes cluster={file}", *steps)
        return self.text("run", "a.schedule", code=code)

    def assert_counts(self, text, function, ok, failed, unknown):
        self.assertIn(f"{function} {ok} ok, {failed} failed, {unknown} unknown", text)


class Commands(OperationsCase):
    def set_cluster(self, *lines):
        write("set.py", SET_SERVER)
        write("call.py", CALL)
        return self.cluster("node a: python3 -S set.py", "workload: set",
                            "op add: python3 -S call.py ${server} ${value}",
                            "op read: python3 -S call.py ${server}", *lines)

    def test_operations_wait_until_the_server_listens(self):
        text = self.steps(self.set_cluster(), "op add 1", "op add 2 client=2")
        self.assert_counts(text, "add", 2, 0, 0)
        self.assert_counts(text, "read", 1, 0, 0)

    def test_a_lost_write_is_found_and_explained(self):
        file, steps = self.set_cluster(), ("op add 7", "wait 1s", "fault kill a")
        text = self.steps(file, *steps, code=1)
        self.assertIn("kind: lost element", text)
        self.assert_counts(text, "read", 1, 0, 0)
        self.assertIn("add 7 : ok", self.text("why", "a.schedule", code=1))
        self.assertIn("read : ok []", self.text("logs", "a.schedule", code=1))
        self.assertIn(":f :add", self.text("why", "a.schedule", "--format=edn", code=1))

    def test_after_an_error_an_update_is_unknown_and_a_read_has_failed(self):
        text = self.steps(self.set_cluster(), "fault kill a", "op add 1", "op read", "wait 1s",
                          "fault restart a", "wait 9s", "op add 2")
        self.assert_counts(text, "add", 1, 0, 1)
        self.assert_counts(text, "read", 1, 1, 0)

    def test_a_client_waits_for_its_timeout_and_others_do_not(self):
        file = self.cluster(IDLE, "ready db: true", "workload: set timeout=2s", READ,
                            "op add: sh -c 'sleep ${size}; echo ${value} >> numbers'")
        self.steps(file, "op add 1 size=3", "op add 2", "op add 3 client=2 size=1")
        self.assertIn("read : ok [3,2]", self.text("logs", "a.schedule"))

    def test_the_final_read_tries_the_next_server(self):
        file = self.cluster(IDLE, "node b: sleep 100000", "workload: set", ADD,
                            "op read: sh -c 'test ${server} = b && cat numbers'")
        self.assert_counts(self.steps(file, "op add 1 server=b"), "read", 1, 1, 0)

    def test_a_trial_without_a_successful_update_is_inconclusive(self):
        file = self.cluster(IDLE, "workload: set", "op add: ls ${value}", "op read: true")
        text = self.text("explore", file, code=4)
        self.assertIn("no update succeeded", text)
        self.assertIn("ls: cannot access", text)
        self.assertIn("db listens on no port", text)

    def test_a_final_read_that_never_succeeds_is_not_green(self):
        file = self.cluster(IDLE, "workload: set", ADD, "op read: false", "recovers: 5s")
        self.assertIn("the final `read` did not succeed", self.steps(file, "op add 1", code=4))
        self.assertIn("property: recovers", self.steps(file, "op add 1", "fault kill db", code=1))

    def test_a_lock_that_is_held_in_the_end_is_no_failure_to_recover(self):
        file = self.cluster("workload: lock", "op acquire: mkdir lock", "op release: rmdir lock")
        self.assertIn("holds", self.steps(file, "op acquire", "wait 1s", "fault kill store"))

    def test_a_server_that_does_not_listen_again_has_not_recovered(self):
        write("set.py", SET_SERVER)
        file = self.cluster("node db: sh -c 'mkdir once && python3 -S set.py; sleep 100000'",
                            "workload: set", ADD, READ, "recovers: 20s")
        self.assertIn("db did not accept connections",
                      self.steps(file, "op add 1", "fault kill db", code=1))

    def test_without_a_server_the_commands_have_the_faults(self):
        add = "op add: A=1 sh -c 'echo ${value} >> numbers; sleep ${size}'"
        file = self.cluster("workload: set", "setup: touch numbers", add, READ)
        text = self.steps(file, "op add 1", "op add 2 size=2", "wait 1s", "fault kill store")
        self.assert_counts(text, "add", 1, 0, 1)
        self.assertIn("lost element",
                      self.steps(file, "op add 1", "wait 1s", "fault crash store", code=1))


class Adapters(OperationsCase):
    def test_each_workload_holds_for_a_correct_store_and_not_for_one_that_forgets(self):
        for name, (state, value) in STORES.items():
            with self.subTest(name):
                start = f"state = {state}\ndef put(key, value): state[key] = value; return True"
                # A bank that forgets has its first balances again, and so the right total.
                start += "\nif os.system('mkdir once') and state: state[0] = 0"
                command = self.adapter(f"answer(value={value})", start=start)
                file = self.cluster(f"workload: {name}", f"adapter db: {command}")
                self.assertIn("verdict: holds", self.text("run", file))
                step = {"set": "add 1", "register": "write 1", "kv": "put 3 1", "counter": "add 2",
                        "queue": "enqueue 1", "unique-ids": "generate", "lock": "acquire",
                        "bank": "read", "list-append": "txn append 2 1"}[name]
                self.assertIn("property: history",
                              self.steps(file, f"op {step}", "wait 1s", "fault kill db", code=1))

    def test_answers_decide_the_outcome(self):
        command = self.adapter(
            "if f == 'read': answer(value=[1, 5])",
            "else: answer(**[it, {'error': ''}, {'type': 'fail'}, {'type': 'info'},",
            "                {'error': None}][it['value'] - 1])")
        file = self.cluster("workload: set", f"adapter: {command}")
        self.assert_counts(self.steps(file, *(f"op add {it}" for it in range(1, 6))),
                           "add", 2, 1, 2)

    def test_the_adapter_of_a_client_starts_again_after_an_exit_or_a_timeout(self):
        command = self.adapter("if it['size'] == 1: raise OSError('refused')",
                               "time.sleep(it['size'])", "answer(value=[3])")
        file = self.cluster(IDLE, "workload: set", f"adapter: {command}")
        text = self.steps(file, "op add 1 size=1", "op add 2 size=6", "op add 3")
        self.assert_counts(text, "add", 1, 0, 2)
        self.assertIn("OSError: refused", text)

    def test_a_late_answer_of_a_server_is_not_taken_for_the_next(self):
        command = self.adapter("time.sleep(it['size'])",
                               "answer(value=[2] if f == 'read' else 'late')")
        file = self.cluster("workload: set", f"adapter db: {command}")
        text = self.steps(file, "op add 2 client=2", "op add 1 size=6", "op read")
        self.assert_counts(text, "add", 1, 0, 1)
        self.assert_counts(text, "read", 2, 0, 0)

    def test_half_an_answer_of_a_killed_server_is_no_mistake(self):
        command = self.adapter("os.write(1, b'{')", "time.sleep(it['size'])",
                               "os.write(1, b'}\\n')")
        file = self.cluster("workload: set", f"adapter db: {command}")
        self.assert_counts(self.steps(file, "op add 1 size=3", "wait 1s", "fault kill db"),
                           "add", 0, 0, 1)

    def test_a_store_that_does_not_open_again_violates_exits(self):
        command = self.adapter("answer(value=[1])", start="os.mkdir('lock')")
        file = self.cluster("workload: set", f"adapter db: {command}")
        self.assertIn("kind: server exited", self.steps(file, "op add 1", "fault kill db", code=1))

    def test_a_result_that_a_fault_has_corrupted_is_a_violation(self):
        command = self.adapter("answer(value='junk' if again else [1])",
                               start="again = os.system('mkdir once')")
        file = self.cluster("workload: set", f"adapter db: {command}")
        self.assertIn("kind: unexpected result",
                      self.steps(file, "op add 1", "fault kill db", code=1))


class Mistakes(OperationsCase):
    def test_a_file_is_refused_at_the_line(self):
        for line, message, *lines in [
                (2, 'unknown workload "sets"', "workload: sets"),
                (2, "needs a line `op read: COMMAND`", "workload: set", ADD),
                (2, "needs a line `workload: NAME`", ADD),
                (2, "needs a line `workload: NAME`", "adapter: cat"),
                (3, "expected `op FUNCTION: COMMAND`", "workload: set", "op: cat"),
                (3, "of the workload set: add, read", "workload: set", "op put: cat"),
                (3, 'found "${valu}"', "workload: set", "op add: echo ${valu}"),
                (3, 'found "${value}"', "workload: set", "op read: echo ${value}"),
                (3, "expected ${value}", "workload: set", "op add: echo $value"),
                (3, "no shell runs this", "workload: set", "op add: echo ${value} > file"),
                (4, 'no program "missing"', "workload: set", ADD, "op read: missing"),
                (4, "a second `op", "workload: set", ADD, ADD),
                (3, "has an adapter too", "adapter: cat", "adapter: cat", "workload: set"),
                (4, "not both", "workload: set", "adapter db: cat", ADD),
                (2, "expected 1 to 99", "workload: set clients=0", ADD, READ),
                (2, "expected a duration", "workload: set timeout=5", ADD, READ),
                (2, "eventual, immediate", "workload: set causal", ADD, READ),
                (2, "expected one of db", "workload: set servers=a", IDLE, ADD, READ),
                (2, "the workload needs get", "workload: kv functions=put", "adapter: cat")]:
            with self.subTest(message):
                self.assertRegex(self.text("run", self.cluster(*lines), code=2),
                                 f"a.cluster:{line}: .*{re.escape(message)}")

    def test_a_step_is_refused(self):
        file = self.cluster("workload: register", "op write: true ${value}", "op read: true")
        for step, message in [("op add 1", "write, read, cas"), ("op write", "write VALUE"),
                              ("op cas 1 2", "has no operation cas"),
                              ("op read server=x", "unknown server"),
                              ("op read client=100", "from 1 to 99")]:
            with self.subTest(step):
                self.assertIn(message, self.steps(file, step, code=2))

    def test_output_that_is_no_value_is_bad_input(self):
        file = self.cluster("workload: set", ADD, "op read: echo '1) 7'")
        for command in ("run", "explore"):
            self.assertIn("printed `1) 7`: expected whole numbers",
                          self.text(command, file, code=2))

    def test_a_wrong_adapter_is_bad_input(self):
        for body, message in [("print('{}')", "newline and flush it"),
                              ("print('ok', flush=True)", "expected one JSON object"),
                              ("answer(ok=False)", "expected only the members"),
                              ("answer(type='done')", "as the type"),
                              ("answer(); answer()", "without a request")]:
            for lines in (["adapter db: {}"], [IDLE, "adapter: {}"]):
                with self.subTest((body, lines)):
                    command = self.adapter(body)
                    file = self.cluster("workload: set", *(it.format(command) for it in lines))
                    self.assertIn(message, self.steps(file, "op add 1", code=2))

    def test_a_transaction_must_return_its_reads(self):
        file = self.cluster("workload: list-append", "adapter db: " + self.adapter("answer()"))
        self.assertIn("the list that each `r` has read", self.text("run", file, code=2))


class WrittenClients(OperationsCase):
    def printing(self, *operations):
        lines = [json.dumps({"process": 1, "type": kind, "f": function, "value": value})
                 for function, value in operations for kind in ("invoke", "ok")]
        return "client: cat " + write("history", *lines)

    def test_a_client_without_a_check_may_print_anything(self):
        file = self.cluster("workload: set", ADD, READ, "client: echo OK", "final: echo '{}'")
        self.assert_counts(self.steps(file, "op add 1"), "add", 1, 0, 0)

    def test_its_events_join_the_history(self):
        file = self.cluster("workload: set", ADD, READ, self.printing(("add", 900)))
        self.assertIn("lacks 900", self.steps(file, "op add 1", code=1))

    def test_a_check_line_reads_only_the_written_clients(self):
        for value, code in (3, 0), (4, 1):
            file = self.cluster("workload: set", ADD, READ, "check: register",
                                self.printing(("write", 3), ("read", value)))
            self.assert_counts(self.steps(file, "op add 1", code=code), "add", 1, 0, 0)

    def test_clients_need_no_node(self):
        file = self.cluster(self.printing(("write", 3), ("read", 4)), "check: register")
        self.assertIn("property: history", self.text("run", file, code=1))
        self.assertIn("client failed", self.text("run", self.cluster("client: false"), code=1))
        self.assertIn("expected a line", self.text("run", self.cluster(), code=2))

    def test_a_final_client_reads_the_disk_of_a_faulty_one(self):
        for sync, code in ("sync", 0), ("true", 1):
            file = self.cluster("final db: sh -c 'sleep 3; grep -q 1 file'", "faulty: db",
                                f"client db: sh -c 'echo 1 > file; {sync}; sleep 2'")
            self.steps(file, "wait 1s")
            self.steps(file, "wait 1s", "fault kill db")
            self.steps(file, "wait 1s", "fault crash db", code=code)
            self.steps(file, "wait 3s", "fault crash db", code=code)


class Examples(OperationsCase):
    def test_the_new_project_loses_a_commit_until_it_is_fixed(self):
        self.partita("new", "mine", "--workload")
        os.chdir("mine")
        self.assertIn("lost element", self.text("explore", "test.cluster", code=1))
        self.text("explore", "test.cluster", "--set=SYNC=EXTRA", "--trials=20")

    def test_the_new_crash_test_fails_until_it_is_fixed(self):
        self.partita("new", "mine", "--crash-test")
        environment = os.environ | {"PATH": os.path.dirname(PARTITA) + ":" + os.environ["PATH"]}
        for options, code in ([], 1), (["--sync"], 0):
            test = subprocess.run(["sh", "test.sh", *options], cwd="mine", env=environment,
                                  capture_output=True, text=True)
            self.assertEqual(test.returncode, code, test.stdout + test.stderr)

    def test_only_one_kind_of_project_is_written(self):
        self.assertIn("only one of", self.text("new", "a", "--workload", "--service", code=2))
        self.assertFalse(pathlib.Path("a").exists())

    def test_the_adapters_in_node_and_go_work(self):
        shutil.copytree(EXAMPLES.parent / "adapters", "adapters")
        os.chdir("adapters")
        subprocess.run(["go", "build", "counter.go"], check=True)
        self.assertIn("verdict: holds", self.text("run", "files.cluster"))
        self.assertIn("verdict: holds", self.text("run", "counter.cluster"))


if __name__ == "__main__":
    unittest.main()
