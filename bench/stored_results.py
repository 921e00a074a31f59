"""Reads the results in bench/results, and formats figures for the tables of RESULTS.md."""

import json
from pathlib import Path
from typing import Any

FOLDER = Path(__file__).resolve().parent

Row = list[object]


def file_of(name: str) -> Path:
    return FOLDER / "results" / f"{name}.json"


def stored(name: str) -> Any:
    return json.loads(file_of(name).read_text(encoding="utf-8"))


def figures_of(name: str) -> Any:
    """Of a benchmark of record.py."""
    return stored(name)["figures"]


def rounded(value: float) -> str:
    """Two digits below 100, and three from there."""
    digits = 2 if value < 100 else 3
    return f"{float(f'{value:.{digits}g}'):,.10g}"


def marked(cell: object, is_loss: bool) -> object:
    return f"**{cell}**" if is_loss else cell
