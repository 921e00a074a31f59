"""Reports assertions to Partita. Outside a trial, these functions do nothing."""
import json
import os
import sys


def report(kind: str, name: str, ok: bool, details: dict[str, object]) -> None:
    if "PARTITA_REPORT" not in os.environ:
        return
    caller = sys._getframe(2)
    location = f"{os.path.basename(caller.f_code.co_filename)}:{caller.f_lineno}"
    with open(os.environ["PARTITA_REPORT"], "a") as file:
        print(json.dumps({kind: name, "ok": ok, "details": details, "location": location}),
              file=file)


def always(ok: bool, name: str, **details: object) -> None:
    """A trial fails if this is ever false."""
    report("always", name, ok, details)


def sometimes(ok: bool, name: str, **details: object) -> None:
    """A search says if this was never true, because the test is then too weak."""
    report("sometimes", name, ok, details)
