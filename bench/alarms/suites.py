"""Reads the table of correct programs, and builds them."""

import json
import re
import shlex
import shutil
import subprocess
import tomllib
from dataclasses import dataclass, field
from pathlib import Path

from searching import digest_of

FOLDER = Path(__file__).resolve().parent
PROGRAMS = FOLDER / "programs"
CLUSTER = "server.cluster"
CANNOT_INSTALL = 77


class BuildError(Exception):
    pass


@dataclass(frozen=True)
class Suite:
    """One table of suites.toml."""

    name: str
    command: str
    kind: str = "tests"
    packages: list[str] = field(default_factory=list)
    sources: list[str] = field(default_factory=list)
    build: str = ""
    tests: list[str] = field(default_factory=lambda: [""])
    quick: list[str] = field(default_factory=list)

    @property
    def files(self) -> list[str]:
        return self.sources + ([CLUSTER, "client.py"] if self.kind == "servers" else [])

    def program_in(self, build: Path) -> Path:
        """Actors are linked into a program of their own, which has the commands of `partita`."""
        example = build.parent.parent / "examples" / self.command / self.command
        return example if self.kind == "actors" else build

    @property
    def identity(self) -> list[str]:
        """All that the content of its folder depends on."""
        return [self.build, self.command, *(digest_of(PROGRAMS / it) for it in self.files)]


@dataclass(frozen=True)
class Test:
    suite: Suite
    case: str

    @property
    def name(self) -> str:
        return f"{self.suite.name}/{self.case}".rstrip("/")

    @property
    def subject(self) -> list[str]:
        """The last arguments of `explore` or `run`, in the folder of the suite."""
        if self.suite.kind == "servers":
            return [CLUSTER]
        file, _, case = self.case.partition("/")
        words = shlex.split(self.suite.command.format(test=self.case, file=file, case=case))
        return words if self.suite.kind == "actors" else ["--", *words]


def read_tests(pattern: str, is_quick: bool) -> list[Test]:
    text = (FOLDER / "suites.toml").read_text(encoding="utf-8")
    tables = tomllib.loads(text.replace("{python}", Path("/usr/bin/python3").resolve().name))
    suites = [Suite(name, **keys) for name, keys in tables.items()]
    tests = [Test(it, case) for it in suites for case in (it.quick if is_quick else it.tests)]
    return [test for test in tests if re.search(pattern, test.name)]


def is_installed(package: str) -> bool:
    if not shutil.which("dpkg-query"):
        return False
    command = ["dpkg-query", "-W", "-f", "${db:Status-Abbrev}", package]
    return subprocess.run(command, capture_output=True, check=False).stdout.startswith(b"ii")


def prepare(suite: Suite, folder: Path, partita: Path) -> str | None:
    """Builds the suite, unless the folder has that build. Returns the reason if it is skipped."""
    missing = [it for it in suite.packages if not is_installed(it)]
    if not suite.program_in(partita).is_file():
        missing.append(str(suite.program_in(partita)))
    if missing:
        return f"needs {' '.join(missing)}"
    stamp, identity = folder / "built.json", json.dumps(suite.identity)
    if stamp.exists() and stamp.read_text(encoding="utf-8") == identity:
        return None
    folder.mkdir(parents=True, exist_ok=True)
    stamp.unlink(missing_ok=True)
    for name in suite.files:
        text = (PROGRAMS / name).read_text(encoding="utf-8")
        if name == CLUSTER:
            text = text.replace(": SERVER", f": {suite.command}")
        (folder / name).write_text(text, encoding="utf-8")
    build = subprocess.run(["bash", "-ec", suite.build], cwd=folder, stdin=subprocess.DEVNULL,
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if build.returncode == CANNOT_INSTALL:
        return "cannot be installed: " + build.stdout.strip().rpartition("\n")[2]
    if build.returncode != 0:
        raise BuildError(f"cannot build {suite.name}:\n{build.stdout}")
    stamp.write_text(identity, encoding="utf-8")
    return None
