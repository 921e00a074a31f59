"""check_excuse_table.py ROOT: each excuse has a rule, a test, and a row in the manual."""
import pathlib
import re
import sys

# These use excuses only as sample values.
SAMPLE_USERS = {"excuses_test.cpp", "excuse_report_test.cpp"}

root = pathlib.Path(sys.argv[1])
table = root / "schedules/src/excuses.cpp"
rows = re.findall(r'excuse_row\{\s*excuse::(\w+),\s*"([\w-]+)"', table.read_text())
sources = "".join(it.read_text() for folder in ("corpus", "models", "engine", "entrances", "cli")
                  for it in (root / folder).rglob("*.cpp"))
page = (root / "docs/programs/excuses.md").read_text()
listed = set(re.findall(r"^\| `([\w-]+)` \|", page, re.MULTILINE))
problems = [f"no rule grants {name}" for value, name in rows
            if not re.search(rf"excuse::{value}\b", sources)]
problems += [f"only one of the table and docs/programs/excuses.md has {it}"
             for it in sorted(listed ^ {name for _, name in rows})]
tests = "".join(it.read_text() for pattern in ("check_*.py", "*_test.cpp")
                for it in (root / "tests").rglob(pattern) if it.name not in SAMPLE_USERS)
untested = {name for value, name in rows if not re.search(
    rf'excuse::{value}\b|no-excuse=([\w-]+,)*{name}(?![\w-])|assert_hides\("{name}"'
    rf'|"{name}".*excuses|excuses.*\s*[\[{{]"{name}"', tests)}
problems += [f"no test names {it}" for it in sorted(untested)]
sys.exit("\n".join(problems) if problems or not rows else 0)
