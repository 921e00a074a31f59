"""Uses mutants as changes of a project that has an open bug, and counts which are blocked."""

import json
import random
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import tomllib
from concurrent.futures import Executor
from dataclasses import asdict, dataclass, replace
from itertools import cycle, groupby, permutations
from pathlib import Path
from typing import Any

from building import BUILT, build, folder_of
from contest import HOLDS, INCONCLUSIVE, VIOLATED
from mutating import BadInput
from searching import result_file, save_result
from subjects import BUDGETS, Bug, read_subjects

SECONDS = BUDGETS["mutants"]
BUILDS = BUILT / "changes"
FILE = "test.cluster"
FINDS = Path(__file__).with_name("finds.toml")
FINDS_SEED = 1
LIMITS = "--jobs=1", "--watchdog=1m"
TRUE, FALSE = "(1 == 1)", "(1 == 0)"  # in the language of each subject
JUDGES = ("base", "skip-known", "gate", "regress")
SERVER = r"(?m)^(node [\w-]+:) "


def before_server(command: str) -> tuple[str, str]:
    return SERVER, rf"""\1 sh -c '{command}; exec "$@"' - """


# Each is a pattern of the cluster file and its replacement.
FILE_EDITS = {
    "a new variable": (r"(?m)^env MUTANTS", "env REGION=north MUTANTS"),
    "a line of output": before_server("echo starting"),
    "a slower start": before_server("sleep 0.05"),
    "another file": before_server("date >> starts"),
    "a further process": before_server("(while sleep 5; do :; done &)"),
    "another directory": (r"(?m)^(node [\w-]+: .*?)(\./|(?=lib/))", r"\1./bin/"),
    "a slower client": (r"(?m)^adapter: (.*)", r"adapter: sh -c 'sleep 0.01; exec \1'"),
}
MOVED_LINES, LESS_CODE = "moved lines", "dead code removed"
INNOCENT = [MOVED_LINES, LESS_CODE, *FILE_EDITS]


@dataclass(frozen=True)
class Change:
    sort: str  # "equal symptoms", "other symptoms" or "innocent"
    open_bug: Bug
    edit: str  # a second mutant, or one of INNOCENT
    seed: int

    @property
    def name(self) -> str:
        return f"{self.open_bug.name} with {self.edit}"


@dataclass(frozen=True)
class Verdict:
    code: int
    seconds: float  # of real time
    output: str


def read_finds() -> list[tuple[Bug, str]]:
    """The mutants that the search finds alone, each with its symptom."""
    symptoms = tomllib.loads(FINDS.read_text(encoding="utf-8"))
    return [(bug, symptoms[subject.name][bug.own_name]) for subject in read_subjects()
            for bug in subject.bugs if bug.own_name in symptoms.get(subject.name, {})]


def draw_changes(finds: list[tuple[Bug, str]], count: int, seed: int) -> list[Change]:
    """As many guilty as innocent ones, unless there are too few pairs."""
    dice = random.Random(seed)
    changes = []
    for sort, is_equal in ("equal symptoms", True), ("other symptoms", False):
        pairs = [(old, new) for (old, one), (new, other) in permutations(finds, 2)
                 if old.subject == new.subject and (one == other) == is_equal]
        changes += [Change(sort, old, new.own_name, FINDS_SEED)
                    for old, new in dice.sample(pairs, min(len(pairs), (count + is_equal) // 2))]
    return changes + [Change("innocent", dice.choice(finds)[0], edit, FINDS_SEED + 1 + index)
                      for index, edit in zip(range(count), cycle(INNOCENT))]


def build_of(bug: Bug, edit: str) -> Path:
    """Compiles the mutants in, unless an earlier run has. One at a time for each subject."""
    subject, edit = bug.subject, "" if edit in FILE_EDITS else edit
    folder = BUILDS / subject.digest[:8] / "+".join(sorted([bug.own_name, edit]))
    if folder.exists():
        return folder

    def constant_for(switch: str) -> str:
        if any(f'"{name}"' in switch for name in (bug.own_name, edit)):
            return TRUE
        return FALSE if edit == LESS_CODE else switch

    edits = [replace(it, switch=constant_for(it.switch)) for it in subject.edits]
    build(replace(subject, edits=edits), BUILDS, "\n" * 7 if edit == MOVED_LINES else "")
    shutil.copytree(folder_of(subject, BUILDS), f"{folder}.part", dirs_exist_ok=True)
    return Path(f"{folder}.part").rename(folder)


def build_changes(changes: list[Change]) -> None:
    for each in changes:
        build_of(each.open_bug, "")
        build_of(each.open_bug, each.edit)


def check_out(folder: Path, bug: Bug, edit: str = "") -> Path:
    shutil.copytree(build_of(bug, edit), folder)
    (folder / "bin").symlink_to(".")
    if edit in FILE_EDITS:
        text, count = re.subn(*FILE_EDITS[edit], (folder / FILE).read_text())
        if count == 0:
            raise BadInput(f"{edit}: does not fit {bug.subject.name}")
        (folder / FILE).write_text(text)
    return folder


def call(program: Path, folder: Path, *words: str) -> "subprocess.CompletedProcess[str]":
    result = subprocess.run([program, *words], cwd=folder, stdin=subprocess.DEVNULL,
                            capture_output=True, text=True)
    if result.returncode not in (HOLDS, VIOLATED, INCONCLUSIVE):
        raise BadInput(f"{' '.join(words)} has failed: {result.stderr}")
    return result


@dataclass(frozen=True)
class Judging:
    program: Path
    store: Path

    def corpus_of(self, bug: Bug) -> Path:
        """Has one counterexample of the bug, as a project that knows it would.

        Is empty if the search does not find the bug in its own build.
        """
        file = result_file(self.store, self.program, bug.name,
                           bug.subject.digest).with_suffix(".db")
        if not file.exists():
            with tempfile.TemporaryDirectory() as name:
                base = check_out(Path(name) / "base", bug)
                search = call(self.program, base, "explore", FILE, *LIMITS, f"--seed={FINDS_SEED}",
                              f"--budget={10 * SECONDS}s")
                file.parent.mkdir(parents=True, exist_ok=True)
                if search.returncode == VIOLATED:
                    shutil.move(base / "partita.db", file)
                else:
                    file.touch()
        return file

    def run(self, judge: str, change: Change, folder: Path) -> "subprocess.CompletedProcess[str]":
        head = check_out(folder / "head", change.open_bug, change.edit)
        search = "explore", FILE, *LIMITS, f"--budget={SECONDS}s", f"--seed={change.seed}"
        if judge == "base":
            base = check_out(folder / "base", change.open_bug)
            return call(self.program, head, *search, f"--base={base}")
        shutil.copy(self.corpus_of(change.open_bug), head / "partita.db")
        if judge == "skip-known":
            return call(self.program, head, *search, "--skip-known")
        if judge == "regress":
            return call(self.program, head, "regress", *LIMITS)
        (head / "night.campaign").write_text(
            f"explore {FILE} --keep-going --seeds {change.seed}..{change.seed} --trials 100\n")
        call(self.program, head, "campaign", "run", "night.campaign", *LIMITS)
        return call(self.program, head, "campaign", "gate", "night.db", "--baseline=partita.db")

    def verdict_of(self, judge: str, change: Change) -> Verdict:
        file = result_file(self.store, self.program, f"{judge}/{change.name}",
                           [change.open_bug.subject.digest, change.seed])
        if not file.exists():
            with tempfile.TemporaryDirectory() as name:
                start = time.monotonic()
                result = self.run(judge, change, Path(name))
                verdict = Verdict(result.returncode, time.monotonic() - start, result.stdout)
            save_result(file, asdict(verdict))
        return Verdict(**json.loads(file.read_text(encoding="utf-8")))


def measure_changes(pool: Executor, judging: Judging, changes: list[Change],
                    judges: list[str]) -> dict[tuple[str, str], list[Verdict]]:
    """Returns the verdicts by judge and sort of change. The progress goes to standard error."""
    by_subject = groupby(sorted(changes, key=lambda it: it.name), lambda it: it.open_bug.subject)
    list(pool.map(build_changes, [list(group) for _, group in by_subject]))
    unknown: list[str] = []
    if judges != ["base"]:
        open_bugs = {it.open_bug.name: it.open_bug for it in changes}
        corpora = zip(open_bugs, pool.map(judging.corpus_of, open_bugs.values()))
        unknown = [name for name, file in corpora if file.stat().st_size == 0]
    for name in unknown:
        print(f"{name} is not found alone, so only --base judges its changes", file=sys.stderr)
    futures = [(judge, it, pool.submit(judging.verdict_of, judge, it)) for judge in judges
               for it in changes if (judge != "regress" or it.sort == "innocent")
               and (judge == "base" or it.open_bug.name not in unknown)]
    verdicts: dict[tuple[str, str], list[Verdict]] = {}
    for judge, change, future in futures:
        print(f"{judge}: {change.name} ({change.sort}): exit {future.result().code}",
              file=sys.stderr)
        verdicts.setdefault((judge, change.sort), []).append(future.result())
    return verdicts


def print_verdicts(verdicts: dict[tuple[str, str], list[Verdict]], is_json: bool) -> None:
    rows: list[dict[str, Any]] = []
    for (judge, sort), own in verdicts.items():
        codes, seconds = [it.code for it in own], [it.seconds for it in own]
        rows.append({"judge": judge, "sort": sort, "changes": len(own),
                     "failing": codes.count(VIOLATED), "inconclusive": codes.count(INCONCLUSIVE),
                     "seconds_median": statistics.median(seconds), "seconds_max": max(seconds)})
    print(json.dumps(rows) if is_json else "\n".join(
        "{judge}, {sort}: {failing} of {changes} fail, {inconclusive} inconclusive; "
        "{seconds_median:.0f} s at the median, {seconds_max:.0f} s at most".format(**it)
        for it in rows))
