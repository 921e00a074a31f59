"""check_excuse_table.py ROOT: each excuse has a rule, and a row in the manual."""
import pathlib
import re
import sys

root = pathlib.Path(sys.argv[1])
table = root / "schedules/src/excuses.cpp"
rows = re.findall(r'excuse_row\{\s*excuse::(\w+),\s*"([\w-]+)"', table.read_text())
sources = "".join(it.read_text() for folder in ("models", "engine", "entrances", "cli")
                  for it in (root / folder).rglob("*.cpp"))
listed = set(re.findall(r"^\| `([\w-]+)` \|", (root / "docs/excuses.md").read_text(), re.MULTILINE))
problems = [f"no rule grants {name}" for value, name in rows
            if not re.search(rf"excuse::{value}\b", sources)]
problems += [f"only one of the table and docs/excuses.md has {it}"
             for it in sorted(listed ^ {name for _, name in rows})]
sys.exit("\n".join(problems) if problems or not rows else 0)
