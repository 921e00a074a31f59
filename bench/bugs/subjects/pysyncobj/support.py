"""The functions that the edits of subject.toml call from within PySyncObj."""

import gzip
import os
import pickle
import zlib

Entry = tuple[bytes, int, int]  # command, index, term

MUTANTS = os.environ.get("MUTANTS", "").split(",")
STANDARD_ERROR = 2


def mutant(name: str) -> bool:
    return name in MUTANTS


def log(text: str) -> None:
    os.write(STANDARD_ERROR, f"{text}\n".encode())


class Logging:
    """Replaces the module `logging`, which is slow to import."""

    @staticmethod
    def warning(text: str, *arguments: object) -> None:
        log(text % arguments)

    info = error = warning

    @staticmethod
    def exception(text: str) -> None:
        """Ends the server. PySyncObj would continue, even without the state in its dump."""
        raise SystemExit(text)


def shared_length(stored: list[Entry], received: list[Entry]) -> int:
    """Counts the leading entries that have the same index and term in both lists."""
    for count, (ours, theirs) in enumerate(zip(stored, received)):
        if ours[1:] != theirs[1:]:
            return count
    return min(len(stored), len(received))


def dump_index(path: str) -> int:
    """Returns the index of the last entry in a dump, or 0 if the file is damaged."""
    try:
        with gzip.open(path) as file:
            return int(pickle.loads(file.read())[1][1])
    except (OSError, EOFError, zlib.error):
        return 0
