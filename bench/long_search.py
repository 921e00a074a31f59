"""A search that goes on after its failures, for a processor time. The hunt and the blind test
store its result."""

import json
import re
import subprocess
import sys
import textwrap
from pathlib import Path
from typing import Any, Sequence

from machine import cpu_model
from metering import run_metered

REAL_SECONDS_MAX = 86_400
SAMPLE_SECONDS = 5.0  # A sample of a cluster's processes is expensive.
NONDETERMINISTIC = 3


def search(program: Path, file: Path, seconds: int, corpus: Path, options: Sequence[str] = (),
           environment: dict[str, str] | None = None) -> dict[str, Any]:
    """Returns the report of `explore`, with `processor_seconds`, which includes the shrinks. Exits
    if the search has not ended properly."""
    corpus = corpus.resolve()
    corpus.parent.mkdir(parents=True, exist_ok=True)
    corpus.unlink(missing_ok=True)
    run = run_metered(
        [str(program), "explore", file.name, "--seed=1", "--jobs=1", "--keep-going",
         f"--budget={REAL_SECONDS_MAX}s", "--json", f"--corpus={corpus}", *options],
        file.parent, lambda used: used >= seconds, REAL_SECONDS_MAX,
        min(SAMPLE_SECONDS, seconds / 4), environment)
    if not run.stdout:
        sys.stderr.write(run.stderr)
        sys.exit(2)
    corpus.with_suffix(".json").write_text(run.stdout, encoding="utf-8")
    report: dict[str, Any] = json.loads(run.stdout)
    if report.get("nondeterminism"):
        print(f"{file.name}: two runs of a trial differ; see {corpus.with_suffix('.json')}",
              *run.stderr.splitlines()[-1:], sep="\n", file=sys.stderr)
        sys.exit(NONDETERMINISTIC)
    return report | {"processor_seconds": round(run.samples[-1][1])}


def excerpt_of(explanation: str) -> list[str]:
    """Its first lines, without the directories of this computer."""
    return textwrap.wrap(re.sub(r"(?<!\S)/\S*/", "", explanation), width=80, max_lines=5)


def result_of(program: Path, report: dict[str, Any]) -> dict[str, Any]:
    """The part of a report that is stored."""
    return {
        "build": subprocess.check_output([program, "--version"], text=True).strip(),
        "processor": cpu_model(),
        **{it: report[it] for it in ("processor_seconds", "trials", "inconclusive", "failing")},
        "operated": report["tested"].get("operated", {}),
        "failures": [
            {"id": it["id"], "trials": it["failures"], "kind": it["violation"]["kind"],
             "explanation": excerpt_of(it["violation"]["explanation"])}
            for it in report.get("bugs", [])]}


def store(file: Path, result: dict[str, Any]) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(json.dumps(result, indent=1) + "\n", encoding="utf-8")
