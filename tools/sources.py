"""The C++ files of a checkout, what they include, and which of them have passed a check."""

import functools
import hashlib
import os
import re
import subprocess
from pathlib import Path

PATTERNS = ("*.cpp", "*.hpp")
INCLUDE = re.compile(r'^\s*#\s*include\s*[<"](?:\.\.?/)*([^>"]+)[>"]', re.MULTILINE)


def git(*arguments: str) -> str:
    command = ["git", "-c", "core.quotePath=false", "-c", "diff.renameLimit=0", *arguments]
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, errors="replace").stdout


class Tree:
    """Files by their paths from the root, and what they include."""

    def __init__(self, texts: dict[str, str]) -> None:
        self.texts = texts
        self.included = {name: [self.resolve(name, it) for it in INCLUDE.findall(text)]
                         for name, text in texts.items()}

    @functools.cache
    def files_ending_in(self, spelling: str) -> list[str]:
        return [it for it in self.texts if f"/{it}".endswith(f"/{spelling}")]

    def resolve(self, includer: str, spelling: str) -> str:
        """The nearest file with that name. A header from outside the checkout keeps its name."""
        return max(self.files_ending_in(spelling), default=spelling,
                   key=lambda it: (len(os.path.commonpath([it, includer])), -len(it)))

    @functools.cache
    def closure(self, name: str) -> frozenset[str]:
        """The file, and all that it includes."""
        reached, pending = {name}, [name]
        while pending:
            further = set(self.included.get(pending.pop(), [])) - reached
            reached |= further
            pending += further
        return frozenset(reached)


def read_checkout() -> Tree:
    """The checkout whose root is the working directory."""
    listed = git("ls-files", "--cached", "--others", "--exclude-standard", *PATTERNS)
    return Tree({it: Path(it).read_text(errors="replace")
                 for it in listed.splitlines() if Path(it).exists()})


def is_current(tree: Tree) -> bool:
    """After an edit, a check may have read another text than its stamp stands for."""
    return all(Path(name).exists() and Path(name).read_text(errors="replace") == text
               for name, text in tree.texts.items())


def stamp_of(name: str, tree: Tree, settings: object, passes: Path) -> Path:
    """The file in `passes` whose existence means that a check has passed with these settings, and
    with this content of the file and of its headers. It is the same for every checkout."""
    inputs = (name, repr(settings).replace(f"{Path.cwd()}", ""),
              [(it, tree.texts.get(it)) for it in sorted(tree.closure(name))])
    passes.mkdir(parents=True, exist_ok=True)
    return passes / hashlib.sha256(repr(inputs).encode()).hexdigest()
