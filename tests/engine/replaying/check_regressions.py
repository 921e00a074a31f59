"""What a replay calls fixed, and what a shrink keeps: `check_regressions.py PARTITA [TEST...]`."""
import json
import os
import pathlib
import re
import unittest
from typing import Any

from case import PARTITA
from cluster_case import ClusterCase, write

POWER_LOSS = "keep n1 at create started #1", "restart n1 at sync . #1"
FEW = "--neighbours=4"


def reports(message: str) -> str:
    return f"echo '{{{message}}}' >> $PARTITA_REPORT"


IS_TRUE = reports('"always": "It is kept", "ok": true')
IS_FALSE = reports('"always": "It is kept", "ok": false')
ASSERTS = f"if [ -s number ]; then {IS_TRUE}; else {IS_FALSE}; fi"
CRASHES = "[ -s number ] || kill -SEGV $$"
UNREACHABLE = "[ -s number ] || " + reports('"unreachable": "It is lost"')


class RegressionCase(ClusterCase):
    def server(self, after_restart: str, syncs: bool = False) -> None:
        """Unless it syncs, a power loss can keep the mark and lose the number."""
        write("db.sh", f"if [ -e started ]; then {after_restart}", "exec sleep infinity; fi",
              "sleep 1", "echo 7 > number", "sync number" if syncs else "", ": > started",
              "sync .", "exec sleep infinity")

    def system(self, *lines: str) -> str:
        return self.cluster("node db: sh db.sh", "client: sleep 2", *lines)

    def store(self, after_restart: str, *lines: str) -> str:
        self.server(after_restart)
        self.system(*lines)
        pathlib.Path("partita.db").unlink(missing_ok=True)
        return self.stored(write("a.schedule", "app processes cluster=a.cluster", *POWER_LOSS))

    def json(self, *words: str, code: int = 0) -> Any:
        return json.loads(self.partita(*words, "--json", code=code))

    def regress(self, *options: str, code: int) -> dict[str, Any]:
        entry, = self.json("regress", *(options or [FEW]), code=code)
        return dict(entry)

    def expect_stale(self, reason: str, *options: str) -> None:
        entry = self.regress(*options, code=4)
        self.assertEqual(entry["status"], "stale")
        self.assertIn(reason, entry["edits"][0])

    def export_as_released(self) -> str:
        """Returns the option for a copy without the inputs that earlier releases lacked."""
        file = pathlib.Path(self.report("corpus", "export", "--all", "--out=old")["files"][0])
        file.write_text(re.sub(r"(?m)^# input (selected|checked|assertion|drawn|kinds):.*\n", "",
                               file.read_text()))
        return "--from=old"


class OtherFailures(RegressionCase):
    def test_a_crash_in_place_of_an_assertion_fails_differently_in_every_report(self) -> None:
        name = self.store(ASSERTS)
        stored = self.report("corpus", "show", name)
        self.server(CRASHES)
        for options in ["--jobs=2", "--junit=a.xml"], ["--programs", PARTITA]:
            entry = self.regress(*options, code=1)
            self.assertEqual((entry["fails_differently"], entry["violation"]["property"]),
                             (True, "exits"))
        self.assertIn("fails differently: exits", pathlib.Path("a.xml").read_text())
        for command in ["replay"], ["replay", "--here"], ["why"], ["regress"]:
            self.assertIn("fails differently", self.text(*command, name, code=1))
        self.assertIn("fails differently",
                      self.text("bisect", name, "--programs", PARTITA, PARTITA, code=1))
        self.assertEqual(self.report("corpus", "show", name), stored | {"status": "reproduces"})

    def test_an_assertion_in_place_of_a_crash_fails_differently(self) -> None:
        self.store(CRASHES)
        self.server(ASSERTS)
        self.assertIn("0 reproduce, 1 fails differently, 0 fixed", self.text("regress", code=1))

    def test_only_a_selected_property_is_checked(self) -> None:
        self.server(ASSERTS)
        self.report("explore", self.system(), "--property=It is kept", "--trials=1", "--no-shrink",
                    *(f"--with={it}" for it in POWER_LOSS), code=1)
        self.server(f"{IS_TRUE}; kill -SEGV $$")
        self.assertEqual(self.regress(code=0)["status"], "fixed")

    def test_an_earlier_failure_does_not_hide_the_stored_one(self) -> None:
        self.server(reports('"always": "first", "ok": false') + "; sleep 3; " + IS_FALSE)
        file = self.cluster("node db: sh db.sh", "client: sleep 9")
        self.report("explore", file, "--property=It is kept", "--trials=1", "--no-shrink",
                    *(f"--with={it}" for it in POWER_LOSS), code=1)
        self.assertIn("exact, reproduces", self.text("regress", self.export_as_released(), code=1))


class LostChecks(RegressionCase):
    def test_an_assertion_that_is_not_evaluated_is_stale(self) -> None:
        self.server(ASSERTS)
        # A sync is no fix for a write that fails.
        self.report("explore", self.system(), "--seed=1", "--kinds=crash,writeback", code=1)
        old = self.export_as_released()
        for code, reason in ((":", "no longer evaluated"),
                             (reports('"always": "It is kept", "hit": false'), "is declared, but")):
            self.server(code)
            self.expect_stale(reason)
            self.expect_stale(reason, old, FEW)
        self.server(f"if false; then {ASSERTS}; fi")
        self.expect_stale("no longer evaluated")
        self.server(ASSERTS, syncs=True)
        self.assertEqual(self.regress(code=0)["status"], "fixed")

    def test_an_unreachable_is_fixed_while_the_program_has_it(self) -> None:
        self.store(UNREACHABLE)
        self.server(UNREACHABLE, syncs=True)
        self.assertEqual(self.regress(code=0)["status"], "fixed")
        self.server(":")
        self.expect_stale("do not contain its name")

    def test_an_always_in_dead_code_is_stale(self) -> None:
        self.store(f"[ -s number ] || {IS_FALSE}")
        old = self.export_as_released()
        self.server(f"true || {IS_FALSE}")
        self.expect_stale("no longer evaluated")
        self.expect_stale("no longer evaluated", old, FEW)

    def test_a_deleted_assert_of_the_language_is_stale(self) -> None:
        write("check.py", "import os", "assert os.path.getsize('number') > 0")
        check = "python3 -S check.py || exit 1"
        self.store(check)
        self.server(check, syncs=True)
        self.assertEqual(self.regress(code=0)["status"], "fixed")
        self.server(check)
        write("check.py", "import os")
        self.expect_stale("no longer contain the assertion")

    def test_a_removed_pattern_is_stale_although_another_remains(self) -> None:
        self.store("[ -s number ] || echo LOST", "forbid: LOST", "forbid: FATAL")
        old = self.export_as_released()
        self.system("forbid: FATAL")
        self.expect_stale('has lost "forbid db: LOST"')
        self.expect_stale('has lost "forbid db: LOST"', old, FEW)
        self.system()
        self.expect_stale('"logs" no longer exists')

    def test_a_property_that_is_switched_off_is_stale(self) -> None:
        self.store("[ -s number ] || sh -c 'kill -SEGV $$'")
        old = self.export_as_released()
        self.system("children: off")
        self.expect_stale('"children" is switched off')
        self.assertIn("reproduces", self.text("regress", old, code=1))

    def test_a_removed_command_of_a_template_is_stale(self) -> None:
        commands = {"parallel_driver_a": "exit 0", "parallel_driver_b": "exit 1"}
        for name, code in commands.items():
            os.chmod(write(f"tests/{name}", "#!/bin/sh", code), 0o755)
        self.cluster("node db: sleep infinity", "template: tests")
        self.stored(write("a", "app processes cluster=a.cluster", "start parallel_driver_b"))
        os.remove("tests/parallel_driver_b")
        self.expect_stale("parallel_driver_b")


class Shrinking(RegressionCase):
    def test_a_later_shrink_ends_where_the_search_does(self) -> None:
        self.server(ASSERTS)
        search = "explore", self.system(), "--seed=2", "--kinds=crash,writeback"
        whole = self.report(*search, "--no-save", code=1)
        text = self.text(*search, "--no-shrink", code=1)
        self.assertNotRegex(text, "shrunk|needs? (a|no) power loss")
        name = self.json("corpus", "list")[0]["id"]
        self.assertEqual(self.report("shrink", name, code=1)["after"], whole["schedule"])

    def test_parameters_of_the_user_stay(self) -> None:
        self.server(ASSERTS)
        search = ("explore", self.system(), "--seed=1", "--world-seed=5",
                  "--set=processor-count=2", "--set=start-bytes=fresh")
        name = self.report(*search, "--no-shrink", code=1)["counterexamples"][0]
        for result in (self.report("shrink", name, code=1)["after"],
                       self.report(*search, "--no-save", code=1)["schedule"]):
            self.assertLessEqual(
                {"seed": "5", "processor-count": "2", "start-bytes": "fresh"}.items(),
                result["application"]["parameters"].items())


if __name__ == "__main__":
    unittest.main()
