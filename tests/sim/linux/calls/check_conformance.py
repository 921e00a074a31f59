"""check_conformance.py PARTITA CALLS [TEST...]. CALLS is the program that calls/ builds.

The same tests must pass on Linux and simulated, and must reach every row that is supported.
"""
import functools
import json
import os
import re
import shutil
import subprocess
import sys
import unittest

from case import PARTITA, ROOT, Case

CALLS = os.path.abspath(sys.argv.pop(1))
PLAIN_USER = 65534
SOURCES = sorted((ROOT / "tests/sim/linux/calls").glob("*.cpp"))
SUBJECTS = [it.stem for it in SOURCES if it.stem != "main" and not it.stem.endswith("support")]


class Conformance(Case):
    def assert_passed(self, command: list[str], user: int | None = None) -> set[str]:
        """Returns the names of the tests that were skipped."""
        result = subprocess.run(command, user=user, group=user, text=True, errors="replace",
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        problems = [it for it in result.stdout.splitlines() if " OK ]" not in it]
        self.assertEqual(result.returncode, 0, "\n" + "\n".join(problems))
        self.assertRegex(result.stdout, r"\d+ tests, 0 failed")
        return set(re.findall(r"\[ SKIPPED +\] (\S+)", result.stdout))

    def report_skipped(self, names: set[str]) -> None:
        if names:
            print("skipped:", *sorted(names))
            self.skipTest("all other tests have passed")


class Linux(Conformance):
    def test_the_tests_pass_for_this_user(self) -> None:
        self.report_skipped(self.assert_passed([CALLS]))

    @unittest.skipUnless(os.geteuid() == 0, "the other test has no privileges")
    def test_the_tests_pass_without_privileges(self) -> None:
        os.chown(".", PLAIN_USER, PLAIN_USER)
        self.assert_passed([shutil.copy(CALLS, "./calls")], user=PLAIN_USER)


class Simulated(Conformance):
    """Has one test for each subject, such as Simulated.test_pipes."""

    def check_subject(self, subject: str) -> None:
        client = f"client: sh -c '{CALLS} --gtest_filter={subject}.* >&2'"
        skipped: list[set[str]] = []
        for settings in [], ["user: root"]:
            with self.subTest(settings=settings):
                file = self.cluster(*settings, "node: sleep 100000", client)
                skipped.append(self.assert_passed([PARTITA, "run", file, "--set=logs=on"]))
        self.report_skipped(skipped[0] & skipped[-1] if skipped else set())


for name in SUBJECTS:
    setattr(Simulated, f"test_{name}", functools.partialmethod(Simulated.check_subject, name))


class Table(Case):
    def test_every_supported_row_is_reached(self) -> None:
        table = self.partita("doctor", "--table")
        complete = re.findall(r"^Complete: .*?\.$", table, re.MULTILINE | re.DOTALL)
        others = re.findall(r"^\| (`.*?`) \| (?:partial|ignored)\b", table, re.MULTILINE)
        supported = set(re.findall(r"`(.*?)`", " ".join(complete + others)))
        self.assertLess({"read", "clone", "mlock", "/dev/null"}, supported)
        report = json.loads(self.partita("doctor", "--json", "--for=1h", "--", CALLS))
        self.assertEqual(sorted(supported - set(report["rows"])), [])
        self.assertEqual(report["gaps"], [])
        rows = json.loads(self.partita("doctor", "--table", "--json"))
        self.assertEqual({row["name"] for row in rows if row["level"] != "refused"}, supported)
        gaps = re.findall(r"^\| `(.*?)` \| \w+, \*\*gap", table, re.MULTILINE)
        self.assertEqual([row["name"] for row in rows if row["gap"]], gaps)


if __name__ == "__main__":
    unittest.main()
