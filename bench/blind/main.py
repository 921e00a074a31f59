#!/usr/bin/env python3
"""Searches for public bugs that were chosen after the search and the cluster files were frozen.

reports.toml lists the bugs. Each affected version gets one default search and one of the floor,
whose results are stored in bench/results/blind. The counterexamples, their logs and the log of all
trials are in build/blind."""

import argparse
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

sys.path.insert(1, str(Path(__file__).resolve().parents[1]))

from blind_reports import CONTESTANTS, FOLDER, SECONDS, Bug, shown_bugs  # noqa: E402
from long_search import result_of, search, store  # noqa: E402
from machine import ROOT  # noqa: E402
from searching import executable, positive  # noqa: E402

PACKAGES = "curl default-jre-headless python3-kazoo python3-psycopg2 python3-redis"
WATCHDOG = "--watchdog=120s"  # One event can include the start of a JVM.
VERDICT_CODES = 0, 1, 4  # holds, violated, inconclusive


def parse_arguments() -> argparse.Namespace:
    versions = list(dict.fromkeys(it.version for it in shown_bugs()))
    parser = argparse.ArgumentParser(prog="tools/bench blind", description=__doc__)
    add = parser.add_argument
    add("names", nargs="*", metavar="VERSION", help=f"default: {' '.join(versions)}")
    add("--program", type=executable, help="the build that searches")
    add("--versions", type=Path, default=ROOT / "build/versions",
        help="where bench/blind/install has put the servers")
    add("--witnesses", action="store_true", help="run the written schedules and controls instead")
    add("--only", choices=CONTESTANTS, help="leave the other one out")
    add("--seconds", type=positive, default=SECONDS, help="the processor time of each search")
    add("--results", type=Path, default=ROOT / "bench/results/blind")
    add("--corpora", type=Path, default=ROOT / "build/blind")
    add("--packages", action="store_true", help="print the Debian packages that they need instead")
    arguments = parser.parse_args()
    for name in set(arguments.names) - set(versions):
        parser.exit(2, f"{parser.prog}: found {name}; expected some of {' '.join(versions)}\n")
    arguments.names = arguments.names or versions
    return arguments


def copied_file(bug: Bug, folder: Path) -> Path:
    """An edit of the examples must not reach a running search."""
    shutil.rmtree(folder, ignore_errors=True)
    shutil.copytree(ROOT / "examples/servers", folder)
    return folder / bug.file


class Version:
    """Runs Partita with one version of a server."""

    def __init__(self, name: str, file: Path, arguments: argparse.Namespace) -> None:
        prefix = arguments.versions.resolve() / name
        if not any(prefix.glob("*/*")):  # Otherwise the computer's own version would run.
            print(f"tools/bench blind: {prefix} is missing; run bench/blind/install",
                  file=sys.stderr)
            sys.exit(2)
        self.program, self.file = arguments.program, file
        self.environment = {**os.environ, "PATH": f"{prefix / 'bin'}:{os.environ['PATH']}"}
        has_prefix = re.search(r"^param PREFIX=", file.read_text(encoding="utf-8"), re.MULTILINE)
        self.parameters = [f"PREFIX={prefix}"] if has_prefix else []

    def output_of(self, *words: str) -> str:
        """Exits if the command breaks off, because a part of a log could match wrongly."""
        run = subprocess.run([self.program, *words], cwd=self.file.parent, env=self.environment,
                             stdout=subprocess.PIPE, text=True, errors="replace")
        if run.returncode not in VERDICT_CODES or not run.stdout:
            print(f"tools/bench blind: partita {shlex.join(words)} has printed "
                  f"{len(run.stdout)} characters, and exited with {run.returncode}",
                  file=sys.stderr)
            sys.exit(2)
        return run.stdout

    def output_for(self, schedule: str, command: str, *options: str) -> str:
        app = " ".join(["app processes", *self.parameters])
        copy = self.file.with_name("witness.schedule")
        copy.write_text(schedule.replace("app processes", app, 1), encoding="utf-8")
        return self.output_of(command, copy.name, WATCHDOG, *options)


def witness_problem(bug: Bug, arguments: argparse.Namespace) -> str | None:
    file = copied_file(bug, arguments.corpora.resolve() / f"{bug.version}-witness")
    schedule = (FOLDER / "schedules" / f"{bug.name}.schedule").read_text(encoding="utf-8")
    affected, fixed = (Version(it, file, arguments) for it in (bug.version, bug.fixed))
    result = json.loads(affected.output_for(schedule, "run", "--json"))
    if result["verdict"] != "violated":
        return f"{bug.version} is not violated"
    logs = affected.output_for(schedule, "logs")
    names = [it.name for it in shown_bugs()
             if it.version == bug.version and it.is_shown_by(result["violation"], schedule, logs)]
    if names != [bug.name]:
        return f"the failure of {bug.version} matches {' and '.join(names) or 'no bug'}"
    control = json.loads(fixed.output_for(schedule, "run", "--json"))
    return None if control["verdict"] == "holds" else f"{bug.fixed} does not hold"


def measure(bugs: list[Bug], contestant: str, arguments: argparse.Namespace) -> dict[str, Any]:
    """The bugs share their version and their file. Each failure gets the names of its bugs."""
    folder = arguments.corpora.resolve() / f"{bugs[0].version}-{contestant}"
    version = Version(bugs[0].version, copied_file(bugs[0], folder), arguments)
    corpus = folder / "found.db"
    options = [*(f"--set={it}" for it in version.parameters), WATCHDOG, *CONTESTANTS[contestant],
               f"--trial-log={folder / 'trials.log'}"]
    report = search(arguments.program, version.file, arguments.seconds, corpus, options,
                    version.environment)
    result = result_of(arguments.program, report)
    for stored, failure in zip(result["failures"], report.get("bugs", [])):
        words = failure["id"], f"--corpus={corpus}"
        schedule = version.output_of("corpus", "show", *words)
        logs = ""
        if any(it.may_explain(failure["violation"], schedule) for it in bugs):
            logs = version.output_of("logs", *words, WATCHDOG)  # This can take minutes.
            (folder / f"{failure['id']}.log").write_text(logs, encoding="utf-8")
        stored["bugs"] = [it.name for it in bugs
                          if it.is_shown_by(failure["violation"], schedule, logs)]
    return result


def check_witnesses(bugs: list[Bug], arguments: argparse.Namespace) -> int:
    status = 0
    for bug in bugs:
        problem = witness_problem(bug, arguments)
        print(f"{bug.name}: {problem or 'shown, and the control holds'}", flush=True)
        status = 1 if problem else status
    return status


def main() -> int:
    arguments = parse_arguments()
    if arguments.packages:
        print(PACKAGES)
        return 0
    if arguments.program is None:
        print("tools/bench blind: expected --program", file=sys.stderr)
        return 2
    if arguments.witnesses:
        return check_witnesses([it for it in shown_bugs() if it.version in arguments.names],
                               arguments)
    for name in arguments.names:
        bugs = [it for it in shown_bugs() if it.version == name]
        for contestant in [arguments.only] if arguments.only else CONTESTANTS:
            result = measure(bugs, contestant, arguments)
            store(arguments.results / f"{name}-{contestant}.json", result)
            found = sorted({each for it in result["failures"] for each in it["bugs"]})
            print(f"{name}, {contestant}: {result['trials']} trials;",
                  f"{len(found)} of {len(bugs)} bugs", *found, flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
