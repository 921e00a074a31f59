"""Lists, selects and reports the tests of pytest for `partita test`. PYTEST_DONT_REWRITE

With PARTITA_LIST, it only writes the tests and the command to that file. With PARTITA_TEST, it runs
only the test with that name.
"""

import json
import os
import sys
from typing import Any, Dict, Iterator, List

import pytest

LIST_FILE = os.environ.pop("PARTITA_LIST", "")
SELECTED = os.environ.pop("PARTITA_TEST", "")
DIRECTORY = os.getcwd()
OUTPUT = os.dup(1)  # pytest has not begun to capture it yet

names: Dict[str, str] = {}  # by the id of pytest, which depends on its root directory
outcomes: Dict[str, List[str]] = {}  # of the phases of each test, by that id


def print_line(line: str) -> None:
    os.write(OUTPUT, f"\npartita: {line}\n".encode(errors="backslashreplace"))


def name_of(item: Any) -> str:
    path = str(getattr(item, "path", None) or item.fspath)
    if path.startswith(DIRECTORY + "/"):
        path = os.path.relpath(path, DIRECTORY)
    _, separator, rest = item.nodeid.partition("::")
    return str(path + separator + rest)


def command() -> List[str]:
    """Without the shims and tools that have started the interpreter."""
    if hasattr(sys, "orig_argv"):
        return [sys.executable] + sys.orig_argv[1:]
    start = ["-m", "pytest"] if sys.argv[0].endswith("__main__.py") else sys.argv[:1]
    return [sys.executable] + start + sys.argv[1:]


@pytest.hookimpl(hookwrapper=True)
def pytest_cmdline_main(config: Any) -> Iterator[None]:
    if hasattr(config.option, "numprocesses"):  # of xdist
        config.option.numprocesses = 0
        config.option.dist = "no"
    if LIST_FILE:
        config.option.collectonly = True
    if SELECTED:
        path, separator, rest = SELECTED.partition("::")
        config.option.pyargs = False
        config.args = [path + separator + rest.partition("[")[0]]
    yield


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items: List[Any]) -> None:
    names.update((it.nodeid, name_of(it)) for it in items)
    if SELECTED:
        items[:] = [it for it in items if names[it.nodeid] == SELECTED]


def pytest_collection_finish(session: Any) -> None:
    if LIST_FILE:
        with open(LIST_FILE, "w", encoding="utf-8") as file:
            json.dump({"command": command(), "tests": [name_of(it) for it in session.items]}, file)


@pytest.hookimpl(hookwrapper=True, trylast=True)
def pytest_runtest_call() -> Iterator[None]:
    if SELECTED:
        print_line("the body begins")
    yield


def pytest_runtest_logreport(report: Any) -> None:
    outcomes.setdefault(report.nodeid, []).append(report.outcome)


def pytest_runtest_logfinish(nodeid: str) -> None:
    phases = outcomes.pop(nodeid, [])
    if "failed" not in phases:
        print_line(("skipped " if "skipped" in phases else "passed ") + names.get(nodeid, nodeid))


def pytest_sessionfinish(session: Any) -> None:
    # A test whose name differs in each run is not found, which is no failure of the test.
    if (SELECTED or LIST_FILE) and session.exitstatus == 5:
        session.exitstatus = 0
