"""check_skips.py PARTITA [TEST...]: tools/skips.py with the results of a real CTest."""
import subprocess
import sys
import unittest
from pathlib import Path

from case import ROOT, Case


class Skips(Case):
    def exit_code(self, properties, listing):
        Path("CTestTestfile.cmake").write_text(
            "add_test(a echo a)\nadd_test(b echo b)\n"
            f"set_tests_properties(b PROPERTIES {properties})")
        Path("list").write_text(listing)
        subprocess.run(["ctest", "--output-junit", "a.xml"], check=True, capture_output=True)
        command = [sys.executable, ROOT / "tools/skips.py", "list", "release", "a.xml"]
        return subprocess.run(command, capture_output=True).returncode

    def test_a_test_that_runs_needs_no_line(self):
        self.assertEqual(self.exit_code("LABELS b", ""), 0)

    def test_each_way_to_skip_needs_a_line(self):
        for way in ("SKIP_RETURN_CODE 0", "SKIP_REGULAR_EXPRESSION b", "DISABLED ON"):
            self.assertEqual([self.exit_code(way, ""), self.exit_code(way, "release b: why")],
                             [1, 0], way)

    def test_the_line_needs_the_preset_the_name_and_a_reason(self):
        for line in ("checked b: why", "release a: why", "release b: ", "# release b: why"):
            self.assertEqual(self.exit_code("DISABLED ON", line), 1, line)


if __name__ == "__main__":
    unittest.main()
