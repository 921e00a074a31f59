"""What the benchmarks of bugs, alarms and misses share: options, and the store of results."""

import argparse
import hashlib
import json
import os
import re
from functools import cache
from pathlib import Path
from typing import Any


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"found {text!r}, expected a number above 0")
    return int(text)


def executable(text: str) -> Path:
    if not Path(text).is_file() or not os.access(text, os.X_OK):
        raise argparse.ArgumentTypeError(f"found {text!r}, expected a build of partita")
    return Path(text).resolve()


def pattern(text: str) -> str:
    try:
        re.compile(text)
    except re.error as error:
        raise argparse.ArgumentTypeError(f"{text!r}: {error}") from error
    return text


@cache
def digest_of(path: Path) -> str:
    """Of a file, or of all files in a folder."""
    digest = hashlib.sha256()
    for each in sorted(path.rglob("*")) if path.is_dir() else [path]:
        if each.is_file():
            digest.update(each.read_bytes())
    return digest.hexdigest()[:12]


def result_file(store: Path, program: Path, name: str, identity: object) -> Path:
    """`identity` is all that the result depends on, apart from the build."""
    digest = hashlib.sha256(json.dumps(identity).encode()).hexdigest()[:8]
    return store / digest_of(program) / f"{name}-{digest}.json"


def save_result(file: Path, result: dict[str, Any]) -> None:
    """An interruption leaves the whole file or none."""
    file.parent.mkdir(parents=True, exist_ok=True)
    draft = file.with_suffix(".part")
    draft.write_text(json.dumps(result), encoding="utf-8")
    draft.replace(file)
