"""Keeps chance and the speed of the computer out of the searches of tests.

PARTITA_TEST_SEED=N moves all their seeds: 1 becomes N, 2 becomes N + 1, and so on. A search of
programs takes another course on another computer, so each test must pass with any N.
"""
import itertools
import os
import re
from collections.abc import Sequence

FIRST_SEED = int(os.environ.get("PARTITA_TEST_SEED", "1"))
# For a search that ends at its first failure. Only a test that fails spends them.
ENOUGH_TRIALS = 20_000

SEED_OPTION = re.compile(r"--seeds?[ =][\d.]+")


def options_of(words: Sequence[str]) -> set[str]:
    """Their names, without those of the command under test."""
    return {str(it).partition("=")[0] for it in itertools.takewhile("--".__ne__, words)}


def lacks_seed(words: Sequence[str]) -> bool:
    return (bool(words) and words[0] in ("explore", "maelstrom", "test")
            and not options_of(words) & {"--seed", "--seeds", "--exhaust", "--once"})


def with_moved_seeds(text: str) -> str:
    def moved(option: re.Match[str]) -> str:
        return re.sub(r"\d+", lambda it: str(int(it[0]) + FIRST_SEED - 1), option[0])
    return SEED_OPTION.sub(moved, text)


def with_seed(words: Sequence[str]) -> list[str]:
    """Gives a random search the first seed, or moves its own, which is written `--seed=N`."""
    seeded = [words[0], "--seed=1", *words[1:]] if lacks_seed(words) else words
    return [with_moved_seeds(str(it)) for it in seeded]


def line_with_seed(line: str) -> str:
    """The same for a command in one string, such as a line of a campaign."""
    return with_moved_seeds(line.replace(" ", " --seed 1 ", 1) if lacks_seed(line.split())
                            else line)


def until_failure(words: Sequence[str]) -> list[str]:
    """Bounds a search by trials if it has no bound, because the default is one of real time."""
    if words[0] != "explore" or options_of(words) & {"--trials", "--budget"}:
        return list(words)
    return [words[0], f"--trials={ENOUGH_TRIALS}", *words[1:]]


def trials_for(code: int, otherwise: int) -> int:
    """The bound of a search that must have this exit code, and ends at its first failure."""
    return ENOUGH_TRIALS if code == 1 else otherwise
