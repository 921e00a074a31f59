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
VAGUE_NAMES = (
    "made|given|told|known|seen|asked|kept|said|heard|got"  # participles
    "|of|with|into|by|on|at|about|what|who|whom|how|them"  # prepositions and pronouns
    "|letter|parcel|life"  # not in the glossary
)
NOT_TYPES = "return|co_return|case|else|throw|delete|using|goto|new|not|struct|class|void"
# A type, then the name, then what can follow the name of a variable or parameter.
DECLARATION = re.compile(
    rf"(?<![\w:])(?!(?:{NOT_TYPES})\s)[\w:]*(?:\w|(?<=[\w:*&)])>+)[&*]*(?:\.\.\.)?\s+"
    rf"(?!(?:what|at|on|of)\()(?P<name>(?:{VAGUE_NAMES})_?)(?=\s*(?:[=;,)\[{{(]|:(?!:)))"
)
MESSAGE_FIELDS = re.compile(r"PARTITA_\w*MESSAGE\(([^)]*)\)")
BINDING = re.compile(r"\bauto[&*]* \[([^\]]*)\]")
CLASS_HEAD = re.compile(r"\b(?:struct|class|union)\b[^();]*$")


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


def is_member(code: str, offset: int) -> bool:
    """Whether the innermost open bracket at `offset` begins the body of a class."""
    depth = 0
    for index in range(offset - 1, -1, -1):
        depth += (code[index] in ")}") - (code[index] in "({")
        if depth < 0:
            start = max(code.rfind(it, 0, index) for it in ";{}") + 1
            return code[index] == "{" and CLASS_HEAD.search(code[start:index]) is not None
    return False


def name_findings(code_lines: list[str], is_public: bool) -> Iterator[tuple[int, str]]:
    """Checks variables, parameters and members.

    Exempts members that others depend on: those of a public header, and the fields of messages and
    reports, which appear in traces and JSON.
    """
    code = "\n".join(code_lines)
    fields = set(re.findall(r"\w+", " ".join(MESSAGE_FIELDS.findall(code))))
    names = []
    for match in DECLARATION.finditer(code):
        offset, name = match.start("name"), match["name"]
        is_fixed = name in fields or (is_public and not name.endswith("_"))
        if not (is_fixed and is_member(code, offset)):
            names.append((offset, name))
    for match in BINDING.finditer(code):
        names += [(match.start(), it) for it in re.findall(rf"\b(?:{VAGUE_NAMES})\b", match[1])]
    for offset, name in sorted(names):
        line = code.count("\n", 0, offset) + 1
        yield line, f"'{name}' does not say what the value is; use a noun, such as its type's name"


def page_findings(lines: list[str]) -> Iterator[tuple[int, str]]:
    """Checks the prose and the fenced C++ of a Markdown page, but not printed output."""
    fence = ""
    for number, line in enumerate(lines, 1):
        if line.startswith("```"):
            fence = "" if fence else line
        is_code = fence.startswith(("```cpp", "```diff"))
        if is_code:
            yield from ((number, message) for _, message in name_findings([line], False))
        if is_code or not (fence or line.startswith("    ")):
            yield from ((number, message) for message in word_findings(line))
