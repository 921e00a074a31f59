"""The plug-in of `partita test` for pytest; see plugin.hpp. PYTEST_DONT_REWRITE

PARTITA_FIXTURES names the fixtures of the session that the selected test needs. They are set up
before the selection is read, so all tests with the same ones share them. Schedules of version 0.4
select their test with PARTITA_TEST.
"""

import atexit
import gc
import hashlib
import json
import os
import random
import re
import sys
from typing import Any, Dict, Iterator, List

import pytest

LIST_FILE = os.environ.pop("PARTITA_LIST", "")
SELECTED = os.environ.pop("PARTITA_TEST", "")
FIXTURES = os.environ.pop("PARTITA_FIXTURES", "")
COVERAGE = os.environ.pop("PARTITA_COVERAGE", "")
SELECTION_FILE = "/run/partita/test"
DIRECTORY = os.getcwd()
OUTPUT = os.dup(1)  # pytest has not begun to capture it yet
RETRYING_PLUGINS = ("rerunfailures", "flaky", "flaky.runner", "pytest-retry")
FIRST_RANDOM_STATE = random.getstate()
NO_TESTS = 5  # an exit code

names: Dict[str, str] = {}  # by the id of pytest, which depends on its root directory
outcomes: Dict[str, List[str]] = {}  # of the phases of each test, by that id
mixes_tests = False  # xdist gives any test to any worker
has_fixed_seed = False  # of pytest-randomly
is_single = False


def print_line(line: str) -> None:
    os.write(OUTPUT, f"\npartita: {line}\n".encode(errors="backslashreplace"))


def name_of(item: Any) -> str:
    path = str(getattr(item, "path", None) or item.fspath)
    if path.startswith(DIRECTORY + "/"):
        path = os.path.relpath(path, DIRECTORY)
    _, separator, rest = item.nodeid.partition("::")
    return re.sub(r"[\x00-\x1f]", lambda it: ascii(it[0])[1:-1], path + separator + rest)


def command() -> List[str]:
    """Without the shims and tools that have started the interpreter."""
    if hasattr(sys, "orig_argv"):
        return [sys.executable] + sys.orig_argv[1:]
    start = ["-m", "pytest"] if sys.argv[0].endswith("__main__.py") else sys.argv[:1]
    return [sys.executable] + start + sys.argv[1:]


def may_be_skipped(item: Any) -> bool:
    """A condition in a string counts as true, because only pytest can evaluate it."""
    return any(it.name == "skip" or (it.name == "xfail" and not it.kwargs.get("run", True))
               or (it.name == "skipif" and any(it.args or [it.kwargs.get("condition", True)]))
               for it in item.iter_markers())


def session_fixtures(item: Any) -> str:
    """Those of the user that do not depend on a parameter, in the order of their set-up."""
    definitions = getattr(getattr(item, "_fixtureinfo", None), "name2fixturedefs", {})
    parameters = getattr(getattr(item, "callspec", None), "params", {})
    wanted = [name for name in getattr(item, "fixturenames", [])
              if name in definitions and definitions[name][-1].scope == "session"]
    if any(it in parameters for it in wanted) or may_be_skipped(item):
        return ""
    own = [it for it in wanted if not definitions[it][-1].func.__module__.startswith("_pytest")]
    # Two directories can define different fixtures with one name.
    return ",".join(f"{definitions[it][-1].baseid}:{it}" for it in own)


def listed(item: Any) -> Dict[str, str]:
    fixtures = session_fixtures(item)
    return {"name": name_of(item), "title": name_of(item),
            "variable": "PARTITA_FIXTURES=" + fixtures if fixtures else ""}


def set_up_fixtures(session: Any) -> None:
    """An error is left to the test, for which pytest raises it again."""
    item = next((it for it in session.items if session_fixtures(it) == FIXTURES), None)
    if item is None or not hasattr(session._setupstate, "setup"):
        return
    try:
        session._setupstate.setup(session)
        for each in FIXTURES.split(","):
            item._request.getfixturevalue(each.rpartition(":")[2])
    except (Exception, pytest.skip.Exception, pytest.fail.Exception):
        pass


def rank(item: Any, order: str) -> List[bytes]:
    """Keeps the tests of a module and of a class together, as pytest-randomly does."""
    parts = names[item.nodeid].partition("[")[0].split("::")
    keys = ["::".join(parts[:count]) for count in range(1, len(parts))] + [names[item.nodeid]]
    return [hashlib.sha256(f"{order} {it}".encode(errors="replace")).digest() for it in keys]


def apply_selection(session: Any) -> None:
    global is_single
    with open(SELECTION_FILE, encoding="utf-8") as file:
        text = file.read()
    is_single = not text.startswith("*\t")
    _, order, retries, *selected = ["*", "0", "0", text] if is_single else text.split("\t")
    if selected:
        wanted = set(selected)
        session.items[:] = [it for it in session.items if names[it.nodeid] in wanted]
    if order != "0":
        session.items.sort(key=lambda it: rank(it, order))
    for each in RETRYING_PLUGINS if retries == "0" else ():
        if session.config.pluginmanager.has_plugin(each):
            session.config.pluginmanager.unregister(name=each)


def exit_at_once(code: int) -> None:
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(code)


@pytest.hookimpl(hookwrapper=True)
def pytest_load_initial_conftests(early_config: Any) -> Iterator[None]:
    """pytest-cov starts in this hook."""
    if COVERAGE == "off" or SELECTED:
        early_config.known_args_namespace.no_cov = True
    yield


@pytest.hookimpl(hookwrapper=True)
def pytest_cmdline_main(config: Any) -> Any:
    global mixes_tests, has_fixed_seed
    has_fixed_seed = isinstance(getattr(config.option, "randomly_seed", None), int)
    if hasattr(config.option, "numprocesses"):  # of xdist
        keeps_files = config.option.dist in ("loadfile", "loadscope", "each")
        mixes_tests = bool(config.option.numprocesses) and not keeps_files
        config.option.numprocesses = 0
        config.option.dist = "no"
    if LIST_FILE:
        config.option.collectonly = True
    if SELECTED:
        path, separator, rest = SELECTED.partition("::")
        config.option.pyargs = False
        config.args = [path + separator + rest.partition("[")[0]]
    result = yield
    # Freeing all objects would take most of a trial. Python waits for its threads before this.
    if is_single and result.excinfo is None:
        atexit.register(exit_at_once, int(result.get_result()))


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items: List[Any]) -> None:
    names.update((it.nodeid, name_of(it)) for it in items)
    if SELECTED:
        items[:] = [it for it in items if names[it.nodeid] == SELECTED]


def pytest_collection_finish(session: Any) -> None:
    if not LIST_FILE:
        return
    option = session.config.option
    # pytest-random-order marks a seed that it has drawn.
    is_drawn = str(getattr(option, "random_order_seed", "")).startswith("default:")
    shuffles = (mixes_tests or (getattr(option, "random_order_enabled", False) and is_drawn)
                or (getattr(option, "randomly_reorganize", False) and not has_fixed_seed))
    with open(LIST_FILE, "a", encoding="utf-8") as file:
        json.dump({"command": command(), "paths": session.config.args, "can_shuffle": 1,
                   "checks_coverage": int(bool(getattr(option, "cov_source", None))),
                   "shuffles": int(bool(shuffles)),
                   "tests": [listed(it) for it in session.items]}, file)
    with open("/proc/self/environ", "rb") as own, open(LIST_FILE + ".variables", "wb") as copy:
        copy.write(own.read())


@pytest.hookimpl(hookwrapper=True)
def pytest_runtestloop(session: Any) -> Iterator[None]:
    if LIST_FILE:
        session.items.clear()  # another plug-in may have a loop that ignores --collect-only
    elif not SELECTED:
        # A collection would otherwise touch, and so copy, all pages of the snapshot.
        gc.freeze()
        if FIXTURES:
            set_up_fixtures(session)
        apply_selection(session)
    yield


@pytest.hookimpl(hookwrapper=True, trylast=True)
def pytest_runtest_call() -> Iterator[None]:
    print_line("the body begins")
    # Trials differ in their random bytes from here on. Nothing has seeded or used this generator,
    # so it might as well have been seeded now, and another seed needs no new start of Python.
    if not SELECTED and random.getstate() == FIRST_RANDOM_STATE:
        random.seed()
    yield


def pytest_runtest_logstart(nodeid: str) -> None:
    if not SELECTED:
        print_line("begins " + names.get(nodeid, nodeid))


def pytest_runtest_logreport(report: Any) -> None:
    is_of_subtest = hasattr(report, "context")  # which cannot skip its parent
    if not (is_of_subtest and report.skipped):
        outcomes.setdefault(report.nodeid, []).append(report.outcome)


def pytest_runtest_logfinish(nodeid: str) -> None:
    phases = outcomes.pop(nodeid, [])
    if "failed" not in phases:
        print_line(("skipped " if "skipped" in phases else "passed ") + names.get(nodeid, nodeid))
    elif not SELECTED:
        print_line("failed " + names.get(nodeid, nodeid))


def pytest_sessionfinish(session: Any) -> None:
    # A test whose name differs in each run is not found, which is no failure of the test.
    if session.exitstatus == NO_TESTS:
        session.exitstatus = 0
