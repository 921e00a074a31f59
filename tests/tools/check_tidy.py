"""tools/tidy.py in a repository of its own, with planted findings."""
import contextlib
import io
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools"))
import tidy  # noqa: E402

CLEAN = "int whole(int value) { return value; }\n"
FINDING = "double half(int value) { return value / 2 * 1.0; }\n"


@unittest.skipUnless(shutil.which("clang-tidy") and shutil.which("git"), "needs clang-tidy and git")
class Tidy(unittest.TestCase):
    def setUp(self):
        self.passes = self.enterContext(tempfile.TemporaryDirectory())
        os.chdir(self.enterContext(tempfile.TemporaryDirectory()))
        subprocess.run(["git", "init", "-q"], check=True)
        shutil.copy(ROOT / ".clang-tidy", ".")
        self.commit({"old.cpp": FINDING.replace("half", "old_half")})
        self.base = tidy.git("rev-parse", "HEAD").strip()

    def commit(self, files):
        for name, text in files.items():
            Path(name).write_text(text)
        tidy.git("add", ".clang-tidy", *files)
        tidy.git("-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "-m", "test")

    def findings(self):
        """The files with findings."""
        Path("build").mkdir(exist_ok=True)
        Path("build/compile_commands.json").write_text(json.dumps([
            {"file": str(it), "command": f"c++ -std=c++20 -o all.dir/a.o -c {it}"}
            for it in Path.cwd().glob("*.cpp")]))
        with mock.patch.object(tidy, "OLDER_FILES", self.base), \
                mock.patch.object(sys, "argv", ["tidy.py", self.base, "build", self.passes]), \
                contextlib.redirect_stdout(io.StringIO()) as output:
            code = tidy.main()
        names = {Path(it.split(":")[0]).name for it in output.getvalue().splitlines()
                 if ": error: " in it}
        self.assertEqual(code, 1 if names else 0)
        self.summary = output.getvalue().splitlines()[-1]
        return names

    def test_every_commit_since_the_base_is_checked(self):
        self.commit({"first.cpp": FINDING})
        self.commit({"second.cpp": CLEAN})
        self.assertEqual(self.findings(), {"first.cpp"})

    def test_an_older_file_is_checked_in_its_new_lines_only(self):
        old = Path("old.cpp").read_text()
        self.commit({"old.cpp": old + CLEAN})
        self.assertEqual(self.findings(), set())
        self.commit({"old.cpp": old + FINDING})
        self.assertEqual(self.findings(), {"old.cpp"})

    def test_a_template_is_checked_where_it_is_used(self):
        self.commit({"half.hpp": "#pragma once\n"
                                 "template <class T> double half(T it) { return it / 2 * 1.0; }\n",
                     "user.cpp": '#include "half.hpp"\ndouble use() { return half(3); }\n'})
        self.assertEqual(self.findings(), {"half.hpp"})

    def test_a_deletion_is_a_change(self):
        text = "int read(int* p) {\n if (p == nullptr) {\n return 0;\n }\n return *p;\n}\n"
        self.commit({"new.cpp": text})
        self.commit({"new.cpp": text.replace(" return 0;\n", "")})
        self.assertEqual(tidy.changed_lines("HEAD~"), {"new.cpp": [(3, 3)]})

    def test_another_checkout_knows_what_has_passed(self):
        self.commit({"new.cpp": CLEAN})
        self.assertEqual(self.findings(), set())
        os.chdir(shutil.copytree(".", self.enterContext(tempfile.TemporaryDirectory()) + "/other",
                                 ignore=shutil.ignore_patterns("build")))
        self.assertEqual(self.findings(), set())
        self.assertEqual(self.summary, "clang-tidy has checked 0 files; 1 passed earlier")

    def test_a_source_that_has_passed_is_checked_again_when_its_header_changes(self):
        self.commit({"number.hpp": "#pragma once\nusing number = double;\n",
                     "new.cpp": '#include "number.hpp"\n' + FINDING.replace("int", "number")})
        self.assertEqual(self.findings(), set())
        self.commit({"number.hpp": "#pragma once\nusing number = int;\n"})
        self.assertEqual(self.findings(), {"new.cpp"})


if __name__ == "__main__":
    unittest.main()
