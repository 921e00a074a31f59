"""Finds literary words in comments, messages and documentation, and vague names of variables."""

import re
from collections.abc import Iterator

WORDS = {
    "mend(?:s|ed|ing)?": "fix",
    "whoever": "the node or client that",
    "whatever": "any, or regardless of",
    "nobody": "no node, no client",
    "somebody|anybody": "a node, any client",
    "everybody": "all nodes",
    "(?:is|are|was|be) told": "is notified, receives",
    "becomes? of|befalls?": "happens to",
    "life": "incarnation",
    "(?:is|are) gone": "has left, has stopped",
    "for good|for ever": "permanently, indefinitely",
    "so many|so long": "this many, for this long",
    "anew": "again",
    "besides": "also, in addition to",
    "meanwhile|by and by": "in the meantime, later",
    "strikes?|struck": "injects, affected",
    "parcels?": "message",
    "post office": "echo server",
    "namesakes?": "actor of the same name",
}
ANY_WORD = re.compile(r"(?<![\w.-])(?:" + "|".join(WORDS) + r")(?![\w(-])", re.IGNORECASE)
# Parts of findings and trace texts. Users' corpora and scenarios store them, so they cannot change.
STORED_TEXTS = (
    "nobody leads", "nobody broadcast", "nobody sent", "nobody wrote", "nobody added",
    "nobody appended", "nobody asked for it", "somebody is not forgotten", "everybody's yes",
    "who is gone", "a neighbour that is gone", "the caller was told", "retries for ever",
    "each life for one", "no sign of life", "a life that never was", "life of its node",
    "life of this node",
)
TEST_NAME = re.compile(r"^(?:TEST(?:_[FP])?|RC_GTEST_\w+|PARTITA_PROPERTY)\(\s*\w+,\s*(\w+)", re.M)
QUOTED = re.compile(r"`[^`]*`|'\w+'")
# Members are left out: their names are public or appear in traces.
VAGUE_NAME = re.compile(
    r"(?:\bauto[&*]*(?: const)?|[(,] ?const [\w:<>]+&) "
    r"(made|given|told|known|seen|asked|kept|said|of|with|what|who)\b"
)


def message_in(literal: str) -> str:
    """Returns a string literal, or "" if it is a single word or a stored text."""
    return literal if " " in literal and not any(it in literal for it in STORED_TEXTS) else ""


def word_findings(text: str) -> Iterator[str]:
    for match in ANY_WORD.finditer(QUOTED.sub("", text)):
        for pattern, replacement in WORDS.items():
            if re.fullmatch(pattern, match.group().lower()):
                yield f"'{match.group()}' is not plain English; use: {replacement}"


def test_name_findings(code: str) -> Iterator[tuple[int, str]]:
    for match in TEST_NAME.finditer(code):
        for message in word_findings(match.group(1).replace("_", " ")):
            yield code.count("\n", 0, match.start(1)) + 1, message


def name_findings(code_lines: list[str]) -> Iterator[tuple[int, str]]:
    for number, line in enumerate(code_lines, 1):
        for name in VAGUE_NAME.findall(line):
            yield number, f"'{name}' does not say what the value is; use a noun"


def page_findings(lines: list[str]) -> Iterator[tuple[int, str]]:
    """Checks the prose and the fenced C++ of a Markdown page, but not printed output."""
    fence = ""
    for number, line in enumerate(lines, 1):
        if line.startswith("```"):
            fence = "" if fence else line
        is_code = fence.startswith(("```cpp", "```diff"))
        if is_code:
            yield from ((number, message) for _, message in name_findings([line]))
        if is_code or not (fence or line.startswith("    ")):
            yield from ((number, message) for message in word_findings(line))
