"""check_failures.py PARTITA [TEST...]: what a failure quotes, and when two failures are one."""
import hashlib
import json
import pathlib
import re
import subprocess
import unittest
from typing import Any

from cluster_case import ClusterCase, write

# The file `broken` names the check that fails. unittest ends both failures with the same lines.
CHECKS = """import unittest
BROKEN = open('broken').read().strip()
class Checks(unittest.TestCase):  # not a test of this file
    def test_1(self): self.assertNotEqual(BROKEN, 'money', 'money was lost')
    def test_2(self): self.assertNotEqual(BROKEN, 'orders', 'shipped twice')
unittest.main()
"""
PYTHON = "/usr/bin/python3 -S"


class FailureCase(ClusterCase):
    def violation(self, *lines: str, code: int = 1) -> dict[str, Any]:
        return dict(self.report("run", self.cluster(*lines), code=code)["violation"])

    def search(self, file: str, code: int) -> dict[str, Any]:
        return self.report("explore", file, "--trials=1", "--jobs=1", "--skip-known", code=code)

    def compile(self, name: str, *lines: str) -> str:
        source = write(name + ".c", "#include <assert.h>", *lines)
        subprocess.run(["cc", "-g", source, "-o", name], check=True)
        return "./" + name


class Quotations(FailureCase):
    def test_each_kind_of_program_has_its_exception_quoted(self) -> None:
        write("bad.py", "def pay(): raise KeyError('price')", "pay()")
        bad, idle = PYTHON + " bad.py", "node db: sleep 1000"
        history = """client: echo '{"process": 1, "f": "open", "type": "ok"}'"""
        for code, lines in [(1, ["node db: " + bad, "client: sleep 1"]),
                            (1, [idle, "client: " + bad]),
                            (1, [idle, "client: true", "final: " + bad]),
                            (1, [idle, history, "check: run " + bad]),
                            (1, [idle, f"client: sh -c '{bad}; true'", "forbid: Traceback"]),
                            (4, [idle, "setup db: " + bad, "client: true"])]:
            self.assertIn("KeyError: 'price' in pay (bad.py:1)",
                          self.violation(*lines, code=code)["explanation"])

    def test_a_report_has_the_failure_as_data(self) -> None:
        program = self.compile("pay", "int main(int count, char** words) { assert(count == 2); }")
        report = json.loads(self.partita("run", "--json", "--", program, code=1))
        failure = report["violation"]["failure"]
        error, = failure["errors"]
        self.assertEqual((failure["signal"], error["assertion"], error["frames"][0]["line"]),
                         ("SIGABRT", "count == 2", 2))

    def test_a_silent_crash_names_its_function(self) -> None:
        program = self.compile("pay", "void pay(int* price) { *price = 1; }",
                               "int main(void) { pay(0); }")
        for command in program, f"sh -c '{program}; true'":
            self.assertIn("SIGSEGV in pay (pay.c:2)",
                          self.violation("node db: sleep 9", "client: " + command)["explanation"])

    def test_an_exception_that_was_survived_is_not_blamed(self) -> None:
        write("db.py", "import sys, time, traceback", "try: {}['old']",
              "except KeyError: traceback.print_exc()", "time.sleep(30)", "sys.exit('disk full')")
        failure = self.violation(f"node db: {PYTHON} db.py", "client: sleep 60")["failure"]
        self.assertEqual((failure["errors"], failure["lines"]), ([], ["disk full"]))


class Identities(FailureCase):
    def setUp(self) -> None:
        super().setUp()
        write("checks.py", CHECKS)
        write("broken", "money")
        self.file = self.cluster("node idle: sleep 1000", f"client: {PYTHON} checks.py")

    def store_without_identity(self) -> None:
        """Leaves a corpus as earlier releases wrote it."""
        entry = self.report("corpus", "show", self.search(self.file, 1)["counterexamples"][0])
        self.partita("corpus", "export", "--all", "--out=old")
        pathlib.Path("partita.db").unlink()
        content = {it: entry[it] for it in ("application", "kind", "property", "schedule")}
        digest = hashlib.sha256(json.dumps(content, separators=(",", ":")).encode()).hexdigest()
        file, = pathlib.Path("old").glob("*.schedule")
        text = re.sub(r"# input failure\..*\n", "", file.read_text())
        text = re.sub("# explanation: .*", "# explanation: FAILED (failures=1)", text)
        text = re.sub("# id: .*", "# id: " + digest, text.replace("../", ""))
        self.partita("corpus", "import", write("old.schedule", text))

    def test_another_test_is_a_new_bug_but_a_moved_line_is_not(self) -> None:
        first = self.search(self.file, 1)["counterexamples"]
        write("checks.py", "", "", CHECKS)
        self.search(self.file, 0)
        write("broken", "orders")
        self.assertNotEqual(self.search(self.file, 1)["counterexamples"], first)
        self.search(self.file, 0)

    def test_an_export_keeps_the_identity(self) -> None:
        self.search(self.file, 1)
        self.partita("corpus", "export", "--all", "--out=saved")
        self.assertNotIn("differently", self.text("regress", "--from=saved", code=1))
        write("broken", "orders")
        self.assertIn("differently", self.text("regress", "--from=saved", code=1))

    def test_an_entry_without_an_identity_hides_only_its_own_bug(self) -> None:
        self.store_without_identity()
        self.assertIn("reproduces", self.text("regress", code=1))
        self.search(self.file, 0)
        write("broken", "orders")
        self.search(self.file, 1)

    def test_the_source_separates_lines_that_print_the_same(self) -> None:
        write("fail.sh", "echo \"thread 'main' panicked at pay.rs:$(cat broken):1:\"",
              "echo none", "exit 101")
        file = self.cluster("node idle: sleep 1000", "client: sh fail.sh")
        for line, blanks, code in (1, 0, 1), (2, 0, 1), (3, 2, 0):
            write("pay.rs", *[""] * blanks, "price.unwrap();", "count.unwrap();")
            write("broken", str(line))
            self.search(file, code)

    def test_two_forbidden_lines_are_two_bugs(self) -> None:
        file = self.cluster("node idle: sleep 1000", "client: cat log", "forbid: LOST",
                            "forbid: TWICE")
        for line, code in ("10:00 LOST 1", 1), ("10:07 LOST 22", 0), ("10:00 TWICE", 1):
            write("log", line)
            self.search(file, code)

    def test_shrinking_does_not_move_to_another_assertion(self) -> None:
        write("pay.py", "import socket, time", "time.sleep(9)",
              "assert not socket.socket().connect_ex(('db', 7))", "assert False")
        file = self.cluster(f"node db: {PYTHON} server.py", f"client: {PYTHON} pay.py")
        name = self.stored(write("kill.schedule", f"app processes cluster={file}", "fault kill db",
                                 "wait 20s"))
        self.assertIn("kill db", self.text("shrink", name, code=1))


if __name__ == "__main__":
    unittest.main()
