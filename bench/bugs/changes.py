"""Uses mutants as changes of a project that has an open bug, and counts which are blocked."""

import random
import re
import shutil
import subprocess
import tempfile
from concurrent.futures import Executor
from dataclasses import dataclass
from itertools import cycle, permutations
from pathlib import Path

from building import folder_of
from contest import INCONCLUSIVE, VIOLATED, Contestant, Result, Search, result_of
from mutating import BadInput
from subjects import BUDGETS, Bug

SECONDS = BUDGETS["mutants"]
FILE = "test.cluster"
JUDGES = ("base", "skip-known", "gate", "regress")
SERVER = r"(?m)^(node [\w-]+:) "


def before_server(command: str) -> tuple[str, str]:
    return SERVER, rf"""\1 sh -c '{command}; exec "$@"' - """


# Each is a pattern of the cluster file and its replacement.
INNOCENT = {
    "a comment": (r"\A", "# Reviewed.\n"),
    "a new variable": (r"(?m)^env MUTANTS", "env REGION=north MUTANTS"),
    "a line of output": before_server("echo starting"),
    "a slower start": before_server("sleep 0.05"),
    "another file": before_server("date >> starts"),
    "a further process": before_server("(while sleep 5; do :; done &)"),
    "another directory": (r"(?m)^(node [\w-]+: .*?)(\./|(?=lib/))", r"\1./bin/"),
    "a slower client": (r"(?m)^adapter: (.*)", r"adapter: sh -c 'sleep 0.01; exec \1'"),
}


@dataclass(frozen=True)
class Change:
    sort: str  # "equal symptoms", "other symptoms" or "innocent"
    open_bug: Bug
    edit: str  # a second mutant, or a key of INNOCENT
    seed: int


def draw_changes(finds: list[tuple[Bug, Result]], count: int, seed: int) -> list[Change]:
    """As many guilty as innocent ones, unless there are too few pairs."""
    dice = random.Random(seed)
    changes = []
    for sort, is_equal in ("equal symptoms", True), ("other symptoms", False):
        pairs = [(old, new) for (old, one), (new, other) in permutations(finds, 2)
                 if old.subject == new.subject
                 and (one.text.split(": ")[:2] == other.text.split(": ")[:2]) == is_equal]
        changes += [Change(sort, old, new.own_name, seed)
                    for old, new in dice.sample(pairs, min(len(pairs), (count + is_equal) // 2))]
    return changes + [Change("innocent", dice.choice(finds)[0], edit, seed + 1 + index)
                      for index, edit in zip(range(count), cycle(INNOCENT))]


def check_out(folder: Path, bug: Bug, edit: str = "") -> None:
    """The mutants are no parameter here, so no schedule can carry them into the other checkout."""
    shutil.copytree(folder_of(bug.subject), folder)
    (folder / "bin").symlink_to(".")
    names = bug.own_name + (f",{edit}" if edit in bug.subject.bug_names else "")
    text = (folder / FILE).read_text().replace("param MUTANTS=none\n", "")
    text = text.replace("${MUTANTS}", names)
    (folder / FILE).write_text(re.sub(*INNOCENT[edit], text) if edit in INNOCENT else text)


def exit_code(program: Path, folder: Path, *words: str) -> int:
    result = subprocess.run([program, *words], cwd=folder, stdin=subprocess.DEVNULL,
                            capture_output=True, text=True)
    if result.returncode not in (0, VIOLATED, INCONCLUSIVE):
        raise BadInput(f"{' '.join(words)} has failed: {result.stderr}")
    return result.returncode


def judge_change(program: Path, change: Change, judges: list[str], seed: int) -> dict[str, int]:
    """The exit code of each. A search with that seed finds the open bug."""
    limits = "--jobs=1", "--watchdog=1m"
    search = "explore", FILE, *limits, f"--budget={SECONDS}s"
    commands = {"base": (*search, f"--seed={change.seed}", "--no-save", "--base=../base"),
                "skip-known": (*search, f"--seed={change.seed}", "--no-save", "--skip-known"),
                "gate": ("campaign", "gate", "night.db", "--baseline=partita.db"),
                "regress": ("regress", *limits)}
    with tempfile.TemporaryDirectory() as name:
        base, head = Path(name) / "base", Path(name) / "head"
        check_out(base, change.open_bug)
        check_out(head, change.open_bug, change.edit)
        if judges != ["base"]:
            if exit_code(program, base, *search, f"--seed={seed}") != VIOLATED:
                return {}
            shutil.copy(base / "partita.db", head)
        if "gate" in judges:
            (head / "night.campaign").write_text(
                f"explore {FILE} --keep-going --seeds {change.seed}..{change.seed} --trials 100\n")
            exit_code(program, head, "campaign", "run", "night.campaign", *limits)
        return {it: exit_code(program, head, *commands[it]) for it in JUDGES if it in judges}


def find_alone(pool: Executor, contestant: Contestant, bugs: list[Bug], seed: int,
               store: Path) -> list[tuple[Bug, Result]]:
    futures = [(bug, pool.submit(result_of, Search(contestant, bug, seed, SECONDS), store))
               for bug in bugs if bug.subject.group == "mutants"]
    finds = [(bug, it.result()) for bug, it in futures if it.result().outcome == "found"]
    if not finds:
        raise BadInput("--changes: the search finds none of these mutants")
    return finds


def measure_changes(pool: Executor, program: Path, changes: list[Change], judges: list[str],
                    seed: int) -> None:
    futures = [pool.submit(judge_change, program, it, judges, seed) for it in changes]
    codes: dict[tuple[str, str], list[int]] = {}
    for change, future in zip(changes, futures):
        text = ", ".join(f"{judge} {code}" for judge, code in future.result().items())
        print(f"{change.open_bug.name} with {change.edit} ({change.sort}): "
              f"{text or 'the open bug was not found'}", flush=True)
        for judge, code in future.result().items():
            codes.setdefault((judge, change.sort), []).append(code)
    for (judge, sort), own in sorted(codes.items()):
        print(f"{judge}, {sort}: {own.count(VIOLATED)} of {len(own)} fail, "
              f"{own.count(INCONCLUSIVE)} inconclusive")
