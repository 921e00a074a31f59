"""Reads the correct systems and their broken variants from the folder `variants`."""

import re
import shlex
import tomllib
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).resolve().parent
PROGRAMS = FOLDER / "programs"
ENTRANCES = ("command", "suite", "crash-test", "cluster", "workload", "compose", "maelstrom")
VARIANTS_MIN = 15
REQUIRED_CATEGORIES = ("error path", "first start", "recovery")
CATEGORIES = (*REQUIRED_CATEGORIES, "two things meet", "loses data", "never works again", "chance")
NO_BUG = "none"
# A search ends at its first failure, so a bug that must be found can get this many times the trials
# of its system at little cost. Its result then depends less on the draws of one seed. A failure in
# the first start of a server does not end a search.
TRIALS_FACTOR = 10


class TableError(Exception):
    pass


@dataclass(frozen=True)
class Variant:
    """A correct system with the bug of this name, or with NO_BUG."""

    entrance: str
    name: str
    system: str
    command: str  # Partita's arguments, with the placeholders {bug} and {trials}
    trials: int = 0  # that of the system, unless the variant needs more to reach its bug
    about: str = ""
    category: str = ""
    symptom: str = ""  # a regular expression for "PROPERTY: KIND: EXPLANATION" of the violation
    excuses: list[str] = field(default_factory=list)  # the names of those that may hide the bug
    later: str = ""  # the capability that Partita needs to find the bug
    services: dict[str, Any] = field(default_factory=dict)  # replaces keys of the Compose file
    is_quick: bool = False

    @property
    def is_correct(self) -> bool:
        return self.name == NO_BUG

    @property
    def label(self) -> str:
        return f"{self.entrance}/" + (f"correct {self.system}" if self.is_correct else self.name)

    @property
    def arguments(self) -> list[str]:
        goes_on = self.category == "first start" and self.entrance not in ("command", "suite")
        trials = self.trials * (1 if self.is_correct or self.excuses or goes_on else TRIALS_FACTOR)
        return shlex.split(self.command.format(bug=self.name, trials=trials))


def planted_bugs() -> set[str]:
    sources = "".join(path.read_text(encoding="utf-8")
                      for path in PROGRAMS.iterdir() if path.is_file())
    return set(re.findall(r'(?:has_bug\("|hasBug\("|add_test\()([\w-]+)', sources))


def check_variant(variant: Variant, bugs: set[str]) -> None:
    """A misspelt name would select the correct system, which an excuse could then pass."""
    requirements = {
        "a bug that the programs have, or `services`": variant.name in bugs or variant.services,
        "`about` and `symptom`": variant.about and variant.symptom,
        f"a category of {CATEGORIES}": variant.category in CATEGORIES,
    }
    for requirement, is_met in requirements.items():
        if not is_met:
            raise TableError(f"{variant.label}: expected {requirement}")


def read_entrance(entrance: str) -> list[Variant]:
    """Returns each system without a bug, and then the broken variants."""
    table = tomllib.loads((FOLDER / "variants" / f"{entrance}.toml").read_text(encoding="utf-8"))
    systems: dict[str, dict[str, Any]] = table.pop("systems")
    first_system = next(iter(systems))
    bugs = planted_bugs()
    broken = []
    for name, keys in table.items():
        system = keys.pop("system", first_system)
        broken.append(Variant(entrance, name, system, **systems[system] | keys))
        check_variant(broken[-1], bugs)
    categories = {it.category for it in broken}
    if len(broken) < VARIANTS_MIN or not categories.issuperset(REQUIRED_CATEGORIES):
        raise TableError(f"{entrance}: expected {VARIANTS_MIN} variants, and each category of "
                         f"{REQUIRED_CATEGORIES}")
    return [Variant(entrance, NO_BUG, name, **keys) for name, keys in systems.items()] + broken


def select_variants(entrances: Iterable[str], pattern: str, is_quick: bool) -> list[Variant]:
    """Includes the correct system of each, because a find proves nothing if that fails too."""
    variants = [it for entrance in dict.fromkeys(entrances) for it in read_entrance(entrance)]
    broken = [it for it in variants if not it.is_correct and re.search(pattern, it.name)
              and (it.is_quick or it.later or not is_quick)]
    commands = {it.command for it in broken}
    return [it for it in variants if it in broken or (it.is_correct and it.command in commands)]
