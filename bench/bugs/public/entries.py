"""Reads the tables of known bugs, and prepares the programs that they need."""

import os
import re
import shutil
import subprocess
import tomllib
from dataclasses import dataclass, field
from pathlib import Path

FOLDER = Path(__file__).resolve().parents[1]
ROOT = FOLDER.parents[1]
# The searches run in a copy, which can hold npm's packages. It is as deep as the original, so
# relative paths keep their meaning.
COPY = ROOT / "build" / "bugs"


@dataclass(frozen=True)
class Entry:
    """One table of actors.toml, programs.toml, unseen.toml or speed.toml."""

    name: str
    target: str
    about: str
    options: list[str] = field(default_factory=list)
    report: str = ""
    schedule: str = ""
    symptom: str = ""
    needs: str = ""
    fixed: str = ""
    packages: list[str] = field(default_factory=list)
    npm: list[str] = field(default_factory=list)
    conda: list[str] = field(default_factory=list)  # releases that Debian does not have
    is_planted: bool = False
    is_control: bool = False
    skips_others: bool = False

    @property
    def is_program(self) -> bool:
        return self.target.endswith(".cluster")

    @property
    def directory(self) -> Path:
        return (COPY / self.target).resolve().parent if self.is_program else FOLDER

    @property
    def subject(self) -> str:
        """The first argument of `explore`, in `directory`."""
        return Path(self.target).name

    @property
    def conda_prefix(self) -> Path:
        return COPY / "conda" / self.name

    @property
    def environment(self) -> dict[str, str]:
        """That of a search, in which the programs from conda-forge come first."""
        own = f"{self.conda_prefix / 'bin'}:" if self.conda else ""
        return {**os.environ, "PATH": own + os.environ["PATH"]}

    def is_shown_by(self, violation: str, schedule: str) -> bool:
        """Whether a counterexample is one of this bug, and not of another in the same system."""
        return bool(re.search(self.symptom, violation) and re.search(self.needs, schedule))


def read_entries(table: str, pattern: str) -> list[Entry]:
    with open(FOLDER / f"{table}.toml", "rb") as file:
        entries = [Entry(name, **keys) for name, keys in tomllib.load(file).items()]
    return [entry for entry in entries if re.search(pattern, entry.name)]


def prepare(entries: list[Entry]) -> None:
    """Copies the programs, and installs what these entries need from npm and conda-forge."""
    if not any(entry.is_program for entry in entries):
        return
    shutil.copytree(FOLDER / "programs", COPY / "programs", dirs_exist_ok=True)
    for entry in entries:
        if entry.npm and not (entry.directory / "node_modules").exists():
            command = ["npm", "install", "--prefix", ".", "--no-audit", "--no-fund", *entry.npm]
            subprocess.run(command, cwd=entry.directory, check=True, stdout=subprocess.DEVNULL)
        if entry.conda and not (entry.conda_prefix / "bin").exists():
            if not shutil.which("micromamba"):
                raise SystemExit(f"tools/bench bugs: {entry.name} needs micromamba")
            command = ["micromamba", "create", "--yes", "--prefix", str(entry.conda_prefix),
                       "--channel", "conda-forge", *entry.conda]
            subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
