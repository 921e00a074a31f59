"""The tables of RESULTS.md on what searches find, miss and blame."""

import tomllib
from collections import Counter
from collections.abc import Iterator

from blind_reports import CONTESTANTS, STATUSES, Bug, reports, shown_bugs
from stored_results import FOLDER, Row, figures_of, file_of, marked, stored


def hunt() -> Iterator[Row]:
    systems = tomllib.loads((FOLDER / "hunt/systems.toml").read_text(encoding="utf-8"))
    yield ["system", "minutes", "trials", "failing", "new defects", "known defects",
           "mistakes of the harness"]
    for name, system in systems.items():
        result = stored(f"hunt/{name}")
        labels = [it["label"] for it in system.get("cause", [])]
        yield [system["title"] + ("\\*" if system.get("is_new") else ""),
               round(result["processor_seconds"] / 60), result["trials"], result["failing"],
               *map(labels.count, ("new", "known", "harness"))]


def searched_bugs() -> list[Bug]:
    return [bug for bug in shown_bugs()
            if all(file_of(f"blind/{bug.version}-{it}").exists() for it in CONTESTANTS)]


def is_found(bug: Bug, contestant: str) -> bool:
    failures = stored(f"blind/{bug.version}-{contestant}")["failures"]
    return any(bug.name in it["bugs"] for it in failures)


def blind_totals() -> Iterator[Row]:
    statuses = [it["status"] for it in reports().values()]
    bugs = searched_bugs()
    yield ["reports", *reversed(STATUSES), "searched",
           *(f"found by the {it}" for it in CONTESTANTS)]
    yield [len(statuses), *map(statuses.count, reversed(STATUSES)), len(bugs),
           *(sum(is_found(bug, it) for bug in bugs) for it in CONTESTANTS)]


def blind() -> Iterator[Row]:
    yield ["version", "bug", *(each for it in CONTESTANTS for each in (it, "its trials"))]
    for bug in searched_bugs():
        cells = [each for it in CONTESTANTS
                 for each in ("found" if is_found(bug, it) else "",
                              stored(f"blind/{bug.version}-{it}")["trials"])]
        yield [bug.version.replace("-", " "), f"[{bug.about}]({bug.report})", *cells]


def planted_bugs() -> Iterator[Row]:
    assert not any(it["problems"] for it in figures_of("bugs").values()), "an alarm or an error"
    search, floor = (figures_of("bugs")[it]["sets"] for it in ("search", "floor"))
    yield ["bugs", "searches", "found by the search", "by the floor",
           "in a quarter of the time, by the search", "by the floor"]
    for name, own in search.items():
        other = floor[name]
        yield [name, own["searches"],
               *(it for part in ("all", "quarter")
                 for it in (marked(own[part], own[part] < other[part]), other[part]))]


def changes() -> Iterator[Row]:
    titles = {"equal symptoms": "a second bug with the symptom of the open one",
              "other symptoms": "a second bug with another symptom", "innocent": "innocent"}
    yield ["change", "changes", "blocked", "inconclusive", "median, s on the clock", "at most"]
    for it in figures_of("base"):
        yield [titles[it["sort"]], it["changes"], it["failing"], it["inconclusive"],
               round(it["seconds_median"]), round(it["seconds_max"])]


def live_bugs() -> Iterator[Row]:
    [it] = figures_of("regress")
    yield ["live bugs", "reproduced", "stale or inconclusive", "called fixed"]
    yield [it["changes"], it["failing"], it["inconclusive"],
           it["changes"] - it["failing"] - it["inconclusive"]]


def false_alarms() -> Iterator[Row]:
    outcomes = {"silent": "no alarm", "real": "real defect", "false": "false alarm",
                "inconclusive": "inconclusive"}
    assert not figures_of("alarms")["skipped"]
    yield ["kind", "searches", *outcomes.values()]
    for kind, counts in figures_of("alarms")["kinds"].items():
        assert counts.keys() <= outcomes.keys(), "an alarm has no label, or a search has failed"
        yield [kind, sum(counts.values()), *(counts.get(it, 0) for it in outcomes)]


def missed_bugs() -> Iterator[Row]:
    entrances: dict[str, Counter[str]] = {}
    for label, outcome in figures_of("misses").items():
        assert outcome != "alarm", f"{label} does not hold"
        if outcome != "holds":
            entrances.setdefault(label.partition("/")[0], Counter())[outcome] += 1
    entrances["all"] = sum(entrances.values(), Counter())
    yield ["entrance", "bugs", "found", "named by an excuse", "passed over in silence"]
    for name, counts in entrances.items():
        yield [name, counts.total(), counts["found"], counts["named by an excuse"],
               counts["later"] + counts["missed"]]


def flaky_tests() -> Iterator[Row]:
    yield ["project and fix", "runner", "set", "Partita", "Linux"]
    for it in stored("flaky-tests"):
        yield [f"{it['project']} {it['fix']}", it["runner"], it["set"], it["partita"], it["linux"]]
