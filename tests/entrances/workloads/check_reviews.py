"""check_reviews.py PARTITA [TEST...]: a generated workload holds only if it has tested the store,
and a mistake of the user is no violation."""
import os
import pathlib
import shutil
import subprocess
import unittest

from cluster_case import ClusterCase, write

ADD = "op add: sh -c 'echo ${value} >> numbers'"
PUT = "op put: sh -c 'echo ${value} > key${key}'"
GET = "op get: sh -c 'test ! -e key${key} || cat key${key}'"
WRITE = "op write: sh -c 'echo ${value} > x'"
# Each account is a file. A transfer is two steps, and prints the word after the script.
TRANSFER = """echo $(($(cat a$1) - $3)) > next; mv next a$1; sleep 0.1
echo $(($(cat a$2) + $3)) > next; mv next a$2; echo $4"""


class ReviewCase(ClusterCase):
    def schedule(self, file: str, *steps: str) -> str:
        return write("a.schedule", f"app processes cluster={file}", *steps)

    def steps(self, file: str, *steps: str, code: int = 0) -> str:
        return self.text("run", self.schedule(file, *steps), code=code)


class Bank(ReviewCase):
    def bank(self, answer: str, read: str = "cat a0 a1 a2 a3") -> str:
        write("transfer.sh", TRANSFER)
        return self.cluster(
            "workload: bank processes=1",
            "setup: sh -c 'for n in 0 1 2 3; do echo 1$n > a$n; done'",
            "op transfer: sh transfer.sh ${from} ${to} ${amount} " + answer,
            "op read: " + read)

    def test_the_total_is_that_of_the_set_up(self) -> None:
        text = self.steps(self.bank(""), "op transfer 0 1 5", "wait 50ms", "fault kill store",
                          code=1)
        self.assertIn("kind: wrong total", text)

    def test_a_first_read_that_never_succeeds_ends_the_set_up(self) -> None:
        self.assertIn("the first `read` did not succeed",
                      self.steps(self.bank("", read="false"), "op transfer 0 1 5", code=4))
        self.assertIn("printed `a0`: expected whole numbers",
                      self.steps(self.bank("", read="echo a0"), "op transfer 0 1 5", code=2))

    def test_reads_that_never_change_prove_nothing(self) -> None:
        for read in "echo []", "echo [25,25,25,25]":
            file = self.cluster("workload: bank", "op transfer: true ${from} ${to} ${amount}",
                                "op read: " + read)
            self.assertIn("but each `read` returned", self.text("run", file, code=4))

    def test_a_confirmed_transfer_must_survive(self) -> None:
        write("memory.py", "import json, sys", "money = [25] * 4",
              "for it in map(json.loads, sys.stdin):", "    if it['f'] == 'transfer':",
              "        money[it['from']] -= it['amount']; money[it['to']] += it['amount']",
              "    print(json.dumps({'value': it['f'] != 'read' or money}), flush=True)")
        file = self.cluster("workload: bank", "adapter db: python3 -S memory.py")
        text = self.steps(file, "op transfer 0 1 5", "wait 1s", "fault kill db", code=1)
        self.assertIn("kind: wrong balances", text)
        self.assertIn("changed the accounts by [-5,5,0,0]", text)

    def test_the_order_of_the_balances_is_free(self) -> None:
        file = self.bank("1", read="sort -rn a0 a1 a2 a3")
        self.steps(file, "op transfer 3 0 7", "op transfer 1 2 1")

    def test_a_transfer_that_prints_nothing_may_have_been_refused(self) -> None:
        file = self.bank("")
        write("transfer.sh", "test $3 = 99 && exit", TRANSFER)
        self.steps(file, "op transfer 0 1 99", "op transfer 1 2 1")

    def test_a_search_may_draw_only_transfers_that_are_refused(self) -> None:
        file = self.bank("1")
        write("transfer.sh", "test $1 != 0 && echo 0 && exit", TRANSFER)
        report = self.report("explore", file, "--seed=1", "--trials=40", "--kinds=pause")
        self.assertEqual(report["inconclusive"], 0)
        write("transfer.sh", "echo 0")
        self.assertIn("no update succeeded", self.text("explore", file, code=4))


class Untested(ReviewCase):
    def test_a_function_that_never_succeeds_ends_a_search(self) -> None:
        for function, *lines in [
                ("delete", "workload: kv", PUT, GET, "op delete: ls ${key}"),
                ("put", "workload: kv", "op put: ls ${key} ${value}", GET,
                 "op delete: true ${key}"),
                ("cas", "workload: register", WRITE, "op read: cat x", "op cas: ls ${from} ${to}"),
                ("release", "workload: lock", "op acquire: mkdir lock", "op release: ls missing")]:
            with self.subTest(function):
                text = self.text("explore", self.cluster(*lines), code=4)
                self.assertIn(f"no `{function}` succeeded", text)
                self.assertIn("ls: cannot access", text)

    def test_a_refusal_that_may_be_right_is_no_reason(self) -> None:
        file = self.cluster("workload: kv", PUT, GET, "op delete: rm key${key}")
        text = self.steps(file, "op put 1 1", "op delete 2")
        self.assertIn("delete 0 ok, 0 failed, 1 unknown", text)
        self.assertIn("put 1 ok, 0 failed, 0 unknown", text)
        self.steps(file, "op put 1 1", "op delete 1")

    def test_reads_that_find_nothing_prove_nothing(self) -> None:
        file = self.cluster("workload: kv monotonic-reads", PUT, "op get: true ${key}")
        self.assertIn("each read found nothing", self.text("run", file, code=4))
        write("empty.py", "import sys", "print(sys.argv[1])")
        file = self.cluster("workload: list-append read-committed",
                            "op txn: python3 -S empty.py ${value}")
        self.assertIn("each read found nothing", self.steps(file, "op txn append 1 1", code=4))

    def test_a_report_counts_operations_and_no_commands(self) -> None:
        file = self.cluster("workload: set", "node db: sleep 1000", ADD, "op read: cat numbers")
        text = self.text("explore", file, "--trials=1")
        self.assertRegex(text, r"operations add \d+ ok")
        self.assertNotRegex(text, "commands op|at a time")


class Mistakes(ReviewCase):
    def test_a_refusal_that_prints_nothing_is_bad_input(self) -> None:
        file = self.cluster("workload: lock", "op release: rmdir lock",
                            "op acquire: sh -c 'if mkdir lock; then echo OK; fi'")
        self.assertIn("expected `false` or 0 for a refusal", self.text("run", file, code=2))

    def test_a_violation_names_a_result_that_may_be_a_refusal(self) -> None:
        for answer, has_hint in ("", True), ("f", True), ("1", False):
            file = self.cluster("workload: lock", f"op acquire: echo {answer}", "op release: true")
            text = self.steps(file, "op acquire", "op acquire", code=1)
            self.assertEqual("counts as a success" in text, has_hint, text)

    def test_rows_with_the_names_of_columns_are_bad_input(self) -> None:
        write("rows", '[{"n":1},', '{"n":2}]')
        file = self.cluster("workload: set", ADD, "op read: cat rows")
        self.assertIn("expected whole numbers", self.steps(file, "op add 1", "op add 2", code=2))

    def test_a_repeated_value_is_bad_input(self) -> None:
        file = self.cluster("workload: set", ADD, "op read: cat numbers")
        self.assertIn("'op add 1': expected a value that no earlier operation has",
                      self.steps(file, "op add 1", "fault kill store", "op add 1", code=2))
        self.steps(self.cluster("workload: kv", PUT, GET), "op put 1 5", "op put 2 5")


class FolderCase(ReviewCase):
    def export(self, *lines: str) -> str:
        """Returns the README."""
        self.partita("debug", self.schedule(*lines), "--export=bug")
        return " ".join(pathlib.Path("bug/README.md").read_text().split())

    def script(self, name: str) -> tuple[int, str]:
        result = subprocess.run(["sh", f"bug/{name}"], stdout=subprocess.PIPE, text=True,
                                stderr=subprocess.STDOUT, timeout=60)
        return result.returncode, result.stdout.partition("\n")[2]  # the first names its network


class Folders(FolderCase):
    def identifiers(self, file: str) -> str:
        write("next.sh", f"n=$(($(cat {file}) + 1)); echo $n > {file}.new; sync {file}.new",
              f"mv {file}.new {file}; echo $n")
        cluster = self.cluster("workload: unique-ids", "op generate: sh next.sh",
                               f"setup: sh -c 'echo 0 > {file}; echo 0 > /tmp/partita-unused'")
        return self.export(cluster, "op generate", "wait 1s", "fault crash store")

    def test_the_folder_has_the_commands_of_the_operations(self) -> None:
        readme = self.identifiers("n")
        self.assertIn("runs there: sh next.sh The last command does not fail", readme)
        self.assertNotRegex(readme, "while|server|_root")
        self.assertEqual(sorted(os.listdir("bug/files")), ["n", "n.new", "next.sh"])
        self.assertEqual(pathlib.Path("bug/expected.txt").read_text(), "1\n")
        self.assertEqual(self.script("check.sh"), (0, "1\n"))

    def test_the_scripts_have_only_loopback(self) -> None:
        self.identifiers("n")
        write("bug/files/next.sh", "PATH=$PATH:/usr/sbin; ip -o link show up | cut -d ' ' -f 2",
              f"[ $(readlink /proc/self/ns/net) != '{os.readlink('/proc/self/ns/net')}' ]")
        self.assertEqual(self.script("check.sh"), (0, "lo:\n"))

    def test_a_temporary_file_stays_if_a_command_needs_it(self) -> None:
        self.assertIn("files/_root/", self.identifiers("/tmp/partita-n"))
        self.assertEqual(sorted(os.listdir("bug/files/_root/tmp")),
                         ["partita-n", "partita-n.new"])


@unittest.skipUnless(shutil.which("strace"), "needs strace")
class Strace(FolderCase):
    def test_the_kill_is_injected_into_an_operation(self) -> None:
        file = self.cluster("workload: register", "recovers: 2s", "setup: sh -c 'echo 0 > x'",
                            WRITE, "op read: grep . x")
        readme = self.export(file, "op write 1", "kill store at resize x #1 for 1ms")
        self.assertIn("the last command ends with the status 1", readme)
        self.assertIn("before the fault: sh -c 'echo 1 > x'", readme)
        for name in "check.sh", "reproduce.sh":
            self.assertEqual(self.script(name)[0], 1)


if __name__ == "__main__":
    unittest.main()
