#!/usr/bin/env python3
"""Puts our lines into the source of a subject, without a copy of any of its code.

As a command, prints the keys `at` and `digest` of an edit:

    mutating.py FILE LINE TEXT    the first TEXT from that line on; it may span lines
"""

import hashlib
import re
import sys
from dataclasses import dataclass
from pathlib import Path
from string import Template

PLACE = re.compile(r"(?P<file>[^:]+):(?P<line>\d+):(?P<column>\d+)\+(?P<length>\d+)")
ENCODING = "latin-1"  # keeps every byte


class BadInput(Exception):
    """Its text is one line for the user."""


@dataclass(frozen=True)
class Edit:
    at: str  # FILE:LINE:COLUMN+LENGTH, from 1 and in bytes
    digest: str  # of the whole lines that it touches
    new: str  # `$old` is the text that it replaces, and `$on` whether the mutant is selected
    switch: str = ""  # the value of `$on`

    @property
    def file(self) -> str:
        return self.at.split(":")[0]


def offset_of(text: str, line: int) -> int:
    return sum(len(each) + 1 for each in text.split("\n")[:line - 1])


def digest_around(text: str, start: int, end: int) -> str:
    lines = text[text.rfind("\n", 0, start) + 1:end] + text[end:].partition("\n")[0]
    return hashlib.sha256(lines.encode(ENCODING)).hexdigest()[:8]


def span_of(text: str, edit: Edit) -> tuple[int, int]:
    place = PLACE.fullmatch(edit.at)
    if not place:
        raise BadInput(f"found {edit.at!r}, expected FILE:LINE:COLUMN+LENGTH")
    start = offset_of(text, int(place["line"])) + int(place["column"]) - 1
    end = start + int(place["length"])
    if digest_around(text, start, end) != edit.digest:
        raise BadInput(f"{edit.at}: the source has other lines than the edit was written for")
    return start, end


def mutated(text: str, edits: list[Edit]) -> str:
    """Edits of the same span wrap each other. Others must not overlap."""
    by_span: dict[tuple[int, int], list[Edit]] = {}
    for edit in edits:
        by_span.setdefault(span_of(text, edit), []).append(edit)
    result, position = "", 0
    for (start, end), group in sorted(by_span.items()):
        if start < position:
            raise BadInput(f"{group[0].at}: overlaps another edit")
        part = text[start:end]
        for edit in group:
            part = Template(edit.new).substitute(old=part, on=edit.switch)
        result += text[position:start] + part
        position = end
    return result + text[position:]


def locate(file: str, text: str, line: int, wanted: str) -> Edit:
    start = text.find(wanted, offset_of(text, line))
    if start < 0:
        raise BadInput(f"{file}: no {wanted!r} from line {line} on")
    line, column = text.count("\n", 0, start) + 1, start - text.rfind("\n", 0, start)
    return Edit(f"{file}:{line}:{column}+{len(wanted)}",
                digest_around(text, start, start + len(wanted)), "$old")


def main(arguments: list[str]) -> int:
    try:
        if len(arguments) != 3 or not arguments[1].isdecimal():
            raise BadInput("expected FILE LINE TEXT")
        file, line, wanted = arguments
        edit = locate(file, Path(file).read_bytes().decode(ENCODING), int(line), wanted)
    except (BadInput, OSError) as error:
        print(f"mutating.py: {error}", file=sys.stderr)
        return 2
    print(f'at = "{edit.at}"\ndigest = "{edit.digest}"')
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
