"""tools/compile_alone.py in a repository of its own, whose unity build always compiles."""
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

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools"))
import compile_alone  # noqa: E402
from sources import git  # noqa: E402

ONCE = "#pragma once\n"
FILES = {
    "a.cpp": '#include "low.hpp"\n#include "other.hpp"\nstatic int own() { return 1; }\n',
    "b.cpp": '#include "high.hpp"\nint use() { return low() + high(); }\n',
    "c.cpp": '#include "high.hpp"\n#include "low.hpp"\n',
    "high.hpp": ONCE + '#include "low.hpp"\nint high();\n',
    "e.cpp": '#include "shape.hpp"\nint size() { return sizeof(shape); }\n',
    "shape.hpp": ONCE + "struct shape { int sides; };\n",
    "low.hpp": ONCE + "int low();\n",
    "other.hpp": ONCE,
}


@unittest.skipUnless(shutil.which("clang++") and shutil.which("git"), "needs clang++ and git")
class CompileAlone(unittest.TestCase):
    def setUp(self):
        os.chdir(self.enterContext(tempfile.TemporaryDirectory()))
        git("init", "-q")
        for name, text in FILES.items():
            Path(name).write_text(text)
        git("add", ".")
        git("-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "-m", "test")

    def after(self, changes):
        """The files that fail, and the summary."""
        for name, text in changes.items():
            Path(name).write_text(text)
        sources = sorted(Path.cwd().glob("*.cpp"))
        subprocess.run(["clang++", "-fsyntax-only", "-x", "c++", "-"], check=True, text=True,
                       input="".join(f'#include "{it}"\n' for it in sources))
        Path("build").mkdir(exist_ok=True)
        Path("build/compile_commands.json").write_text(json.dumps(
            [{"file": str(it), "command": f"c++ -o all.dir/a.o -c {it}"} for it in sources]))
        with mock.patch.object(sys, "argv", ["compile_alone.py", "HEAD", "build", "passes"]), \
                contextlib.redirect_stdout(io.StringIO()) as output:
            code = compile_alone.main()
        lines = output.getvalue().splitlines()
        failed = {it.split()[0] for it in lines if it.endswith("does not compile alone:")}
        self.assertEqual(code, 1 if failed else 0)
        return failed, lines[-1]

    def test_a_new_source_uses_a_function_of_its_neighbour(self):
        self.assertEqual(self.after({"d.cpp": "int d() { return own(); }\n"}),
                         ({"d.cpp"}, "0 of 1 files compile alone"))

    def test_a_header_drops_an_include_that_an_unchanged_source_needs(self):
        self.assertEqual(self.after({"high.hpp": ONCE + "int high();\n"}),
                         ({"b.cpp"}, "1 of 2 files compile alone"))

    def test_a_declaration_moves_to_a_header_of_the_neighbour(self):
        failed, _ = self.after({"low.hpp": ONCE, "other.hpp": ONCE + "int low();\n"})
        self.assertEqual(failed, {"b.cpp"})

    def test_a_definition_moves_and_leaves_a_forward_declaration(self):
        failed, _ = self.after({"shape.hpp": ONCE + "struct shape;\n",
                                "other.hpp": FILES["shape.hpp"]})
        self.assertEqual(failed, {"e.cpp"})

    def test_a_header_lacks_an_include(self):
        failed, _ = self.after({"other.hpp": ONCE + "inline int other() { return low(); }\n"})
        self.assertEqual(failed, {"other.hpp"})

    def test_a_header_that_only_grows_selects_no_source(self):
        self.assertEqual(self.after({"low.hpp": FILES["low.hpp"] + "int lower();\n"}),
                         (set(), "1 of 1 files compile alone"))

    def test_a_source_that_has_passed_is_checked_again_when_its_header_changes(self):
        self.assertEqual(self.after({"b.cpp": FILES["b.cpp"] + "int b();\n"})[0], set())
        self.assertEqual(self.after({"high.hpp": ONCE + "int high();\n"})[0], {"b.cpp"})

    def test_a_source_drops_an_include(self):
        failed, _ = self.after({"b.cpp": FILES["b.cpp"] + "int b();\n",
                                "c.cpp": FILES["c.cpp"] + '#include "shape.hpp"\n',
                                "e.cpp": FILES["e.cpp"].partition("\n")[2]})
        self.assertEqual(failed, {"e.cpp"})

    def test_another_header_of_the_same_name_is_no_move(self):
        os.mkdir("other")
        failed, _ = self.after({"other/shape.hpp": ONCE,
                                "c.cpp": FILES["c.cpp"] + '#include "shape.hpp"\n',
                                "e.cpp": FILES["e.cpp"].replace('"shape', '"other/shape')})
        self.assertEqual(failed, {"e.cpp"})

    def test_a_move_selects_nothing(self):
        os.mkdir("moved")
        git("mv", "shape.hpp", "moved")
        self.assertEqual(self.after({"e.cpp": FILES["e.cpp"].replace('"shape', '"moved/shape')}),
                         (set(), "0 of 0 files compile alone"))


if __name__ == "__main__":
    unittest.main()
