"""check_classes.py BUILD: CTest runs each class of each script of unittest.

CMake finds scripts and classes by patterns, and one that they miss would not even be skipped.
"""
import ast
import re
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
commands = [line for it in Path(sys.argv[1], "tests").rglob("CTestTestfile.cmake")
            for line in it.read_text().splitlines() if line.startswith("add_test(")]
problems = []
for script in sorted(TESTS.rglob("check_*.py")):
    text = script.read_text()
    # The tests of deploy/ depend on the options of the build, and tools/try_arm64 runs arm64/.
    if (not re.search(r"^(import|from) unittest", text, re.M)
            or script.parent.name in ("deploy", "arm64")):
        continue
    own = [it for it in commands if f'{script.relative_to(TESTS)}"' in it]
    classes = [it for it in ast.parse(text).body if isinstance(it, ast.ClassDef) and it.bases]
    selected = set(re.findall(r'"([A-Z]\w*)[\w.]*"\)', "".join(own)))
    if own and not selected:
        continue  # it runs as a whole
    bases = {ast.unparse(base) for it in classes for base in it.bases}
    have_tests = set()
    for each in classes:
        if (any(getattr(it, "name", "").startswith("test") for it in each.body)
                or have_tests & set(map(ast.unparse, each.bases))):
            have_tests.add(each.name)
    problems += [f"{script}: no test runs {it}; see partita_add_script_tests"
                 for it in sorted(have_tests - selected - bases)]
sys.exit("\n".join(problems) or 0)
