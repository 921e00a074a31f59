"""Reads the subjects of the benchmark and their bugs. README.md describes their files."""

import hashlib
import re
import tomllib
from dataclasses import dataclass, field
from pathlib import Path
from string import Template
from typing import Any

from mutating import Edit

SUBJECTS = Path(__file__).resolve().parent / "subjects"
# The processor seconds of one search, by group.
BUDGETS = {"mutants": 60, "actors": 10, "races": 10}
NO_BUG = "none"


@dataclass(frozen=True)
class Subject:
    name: str
    about: str
    group: str
    target: list[str]  # the arguments of `explore`; `$name` is the name of the bug
    variable: str = "MUTANTS"
    source: str = ""  # Debian's source package
    version: str = ""  # of its upstream archive
    is_interpreted: bool = False  # `source` is then a binary package, which has the source
    packages: list[str] = field(default_factory=list)
    edits: list[Edit] = field(default_factory=list)  # of all its mutants
    bug_names: list[str] = field(default_factory=list)

    @property
    def folder(self) -> Path:
        return SUBJECTS / self.name

    @property
    def has_own_actors(self) -> bool:
        """They are compiled with the libraries of each contestant."""
        return self.group == "actors" and any(self.folder.glob("*.cpp"))

    @property
    def digest(self) -> str:
        """Of all that a search of it depends on."""
        common = [it for it in (SUBJECTS / "common").iterdir()
                  if (it.stem == "protocols") == (self.group == "actors")]
        files = [it for it in self.folder.rglob("*") if it.is_file() and it.suffix != ".schedule"]
        return hashlib.sha256(b"".join(map(Path.read_bytes, sorted(files + common)))).hexdigest()

    @property
    def control(self) -> "Bug":
        return Bug(self, NO_BUG)

    @property
    def bugs(self) -> list["Bug"]:
        return [Bug(self, name) for name in self.bug_names]


@dataclass(frozen=True)
class Bug:
    subject: Subject
    own_name: str

    @property
    def name(self) -> str:
        return f"{self.subject.name}/{self.own_name}"

    @property
    def witness(self) -> Path:
        return self.subject.folder / "witnesses" / f"{self.own_name}.schedule"

    @property
    def target(self) -> list[str]:
        return [Template(word).substitute(name=self.own_name) for word in self.subject.target]

    def switched_off(self, text: str) -> str:
        """A schedule without the bug, as text or as JSON."""
        setting = rf'\b({self.subject.variable}(=|": ?")){self.own_name}(?![\w-])'
        return re.sub(setting, rf"\g<1>{NO_BUG}", text)

    @property
    def is_sealed(self) -> bool:
        """True for the third of each subject's bugs whose names have the lowest hashes."""
        names = sorted(self.subject.bug_names, key=lambda it: hashlib.sha256(it.encode()).digest())
        return self.own_name in names[:round(len(names) / 3)]


def read_subject(name: str) -> Subject:
    keys: dict[str, Any] = tomllib.loads((SUBJECTS / name / "subject.toml").read_text("utf-8"))
    bugs, switch = keys.pop("bugs", {}), Template(keys.pop("switch", ""))
    edits = [Edit(**each) for each in keys.pop("edits", [])]
    edits += [Edit(**each, switch=switch.substitute(name=bug))
              for bug, table in bugs.items() for each in table.get("edits", [])]
    return Subject(name, **keys, edits=edits, bug_names=list(bugs))


def read_subjects() -> list[Subject]:
    return [read_subject(file.parent.name) for file in sorted(SUBJECTS.glob("*/subject.toml"))]
