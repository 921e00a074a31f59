"""Reads the reports of the blind test, and recognises their bugs."""

import re
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).resolve().parent / "blind"
CONTESTANTS: dict[str, list[str]] = {"search": [], "floor": ["--floor"]}
SECONDS = 600  # of processor time, for each search
STATUSES = "shown", "not shown", "not attempted", "out of reach"


@dataclass(frozen=True)
class Bug:
    """A table of reports.toml with the status `shown`."""

    name: str
    status: str
    report: str
    about: str
    file: str
    version: str
    fixed: str
    symptom: str
    log: str | list[str] = ""
    needs: str = ""

    def has_its_needs_in(self, schedule: str) -> bool:
        return bool(re.search(self.needs, re.sub(r"#(?!\d).*", "", schedule)))

    def may_explain(self, violation: dict[str, Any], schedule: str) -> bool:
        text = "{property}: {kind}: {explanation}".format(**violation)
        return bool(re.search(self.symptom, text)) and self.has_its_needs_in(schedule)

    def is_shown_by(self, violation: dict[str, Any], schedule: str, logs: str) -> bool:
        return self.may_explain(violation, schedule) and bool(re.search("".join(self.log), logs))


def reports() -> dict[str, dict[str, Any]]:
    return tomllib.loads((FOLDER / "reports.toml").read_text(encoding="utf-8"))


def shown_bugs() -> list[Bug]:
    return [Bug(name, **keys) for name, keys in reports().items() if keys["status"] == "shown"]
