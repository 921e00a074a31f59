#!/usr/bin/env python3
"""Uses the pages of `partita why` in headless Chromium and compares them with the traces.

    check_why.py PROGRAM [FOLDER]    with FOLDER: also leaves pictures there and times large pages
"""

import base64
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from typing import Any

from check_page import SKIPPED, Browser, check_log

LEFT, DOWN = "\ue012", "\ue015"
SCENARIOS = pathlib.Path(__file__).resolve().parents[2] / "scenarios"
LOST_COMMIT = "app lampson-2pc nodes=4\nn1 broadcast 42\nomit n1 -> n2 commit #1\n"
DISK = "app sqlite journal=truncate synchronous=off\nn1 insert a 1\n"
REBOOT = "fault crash n1\nfault restart n1\n"
STALE_READ = ("app kv r=1 w=1 consistency=strong\nfault partition { n1 } { n2 n3 }\n"
              "n1 write x 1\nn1 read x\nn2 read x\n")

# For each fault kind: a counterexample, and what its diagram must contain.
FAULTS = {
    "omission": (LOST_COMMIT, "path.lost"),
    "delay": (LOST_COMMIT + "delay n1 -> n3 commit #1 by 2s", "path.late"),
    "reordering": (LOST_COMMIT + "reorder n1 -> n3 commit #1 by 2s", "path.late"),
    "duplication": (LOST_COMMIT + "duplicate n1 -> n3 commit #1", "path.copy"),
    "late_copy": (LOST_COMMIT + "duplicate n1 -> n3 commit #1 by 2s", "path.copy"),
    "corruption": (LOST_COMMIT + "corrupt n1 -> n3 commit #1", "path.altered"),
    "order": (LOST_COMMIT + "hold n2 -> n1 prepared #1 past 1", "path.late"),
    "local_order": (LOST_COMMIT + "hold n1 at local prepare #1 past 1", "#event-14.fault"),
    "partition": (STALE_READ, "path.partition"),
    "heal": (STALE_READ + "fault heal\nn3 read x", "path.partition"),
    "crash": (LOST_COMMIT + "crash n3 at receive n1 -> n3 commit #1 for 2s", "path.down"),
    "backlog": (LOST_COMMIT + "crash n3 after n1 -> n3 prepare #1 for 2s\ndeliver n3 at backlog #1",
                "path.late"),
    "pause": (LOST_COMMIT + "pause n3 at receive n1 -> n3 commit #1 for 2s", "path.paused"),
    "clock": (LOST_COMMIT + "fault clock n3 +1s", ".row.is-fault"),
    "custom": (STALE_READ + "fault byzantine n1 diskloss", ".row.is-fault"),
    "overlay_change": (LOST_COMMIT.replace("=4", "=4 overlay=full-mesh") + "fault switch n1 ring",
                       ".row.is-fault"),
    "writeback": (DISK + "keep n1 at write db #5\ncrash n1 at write db #6 for 1ms",
                  "path.is-disk.fault"),
    "disk": (DISK + REBOOT + "slow n1 at write db #5 by 1ms", "path.is-disk.fault"),
    "disk_corruption": (DISK + REBOOT + "lose n1 at write db #5", "path.is-disk.fault"),
}

# Printing draws all rows. Positions are read back as the names of columns and numbers of events.
READ_DIAGRAM = """
dispatchEvent(new Event("beforeprint"));
const all = (selector) => [...document.querySelectorAll(selector)];
const names = new Map(all("#columns text").map((it) => [it.getAttribute("x"), it.textContent]));
const lines = all(".row").map((it) => it.textContent);
const ends = (path) => path.getAttribute("d").slice(1).split("L").flatMap((point) =>
  [names.get(point.split(",")[0]), parseInt(lines[Math.floor(point.split(",")[1] / 22)])]);
const paths = (selector) => all("#diagram " + selector).map(ends);
return {lines, arrows: paths(".arrow.is-deliver"), lost: paths(".lost"), dots: paths(".dot"),
        down: paths(".down"), bands: paths(".partition")};
"""


class Pages:
    """Writes pages and opens them."""

    def __init__(self, program: str, browser: Browser, place: pathlib.Path) -> None:
        self.program, self.browser = program, browser
        self.schedule, self.page = place / "a.schedule", place / "why.html"

    def call(self, *words: Any) -> str:
        done = subprocess.run([self.program, *words], capture_output=True, text=True)
        assert done.returncode in (0, 1, 4), done.stderr
        return done.stdout

    def open(self, schedule: str) -> None:
        self.schedule.write_text(schedule + "\n")
        self.call("why", self.schedule, "--html", self.page)
        self.browser.ask("/url", {"url": self.page.as_uri()})

    def choose(self, menu: str, index: int) -> None:
        self.browser.run(f"const menu = document.getElementById('{menu}');"
                         f"menu.selectedIndex = {index}; menu.dispatchEvent(new Event('change'))")

    def use(self, selector: str, action: str, **content: str) -> None:
        found = self.browser.ask("/element", {"using": "css selector", "value": selector})
        self.browser.ask(f"/element/{next(iter(found.values()))}/{action}", content)

    def count(self, selector: str) -> int:
        return self.browser.run(f"return document.querySelectorAll('{selector}').length")

    def resize(self, width: int, height: int = 1200) -> None:
        self.browser.tools("Emulation.setDeviceMetricsOverride", width=width, height=height,
                           deviceScaleFactor=1, mobile=False)


def check_against_trace(pages: Pages, schedule: str) -> None:
    pages.open(schedule)
    assert " violates " in pages.browser.text("h1"), schedule
    trace = json.loads(pages.call("trace", pages.schedule, "--json"))
    pages.choose("detail", 2)
    drawn = pages.browser.run(READ_DIAGRAM)
    assert len(drawn["lines"]) == len(trace), schedule
    for line, event in zip(drawn["lines"], trace):
        assert line.startswith(f"{event['id']} ") and event.get("message", "")[:80] in line, line
    for shapes, kind, end in (("arrows", "deliver", "node"), ("lost", "drop", "destination")):
        expected = [[trace[it["cause"] - 1]["node"], it["cause"], it.get(end, it["node"]), it["id"]]
                    for it in trace if it["kind"] == kind and it["cause"]]
        assert drawn[shapes] == [it for it in expected if it[0] != it[2]], schedule
    for node, number, *_ in drawn["dots"]:
        assert trace[number - 1]["node"] == node or trace[number - 1]["kind"] == "drop", schedule
    crashes = [[it["node"], it["id"]] for it in trace if it["kind"] == "crash"]
    assert [it[:2] for it in drawn["down"]] == crashes, schedule
    for event in trace:
        if event["kind"] == "drop" and event["text"] == "partition":
            assert any(it[1] <= event["id"] <= (it[3] or len(trace)) for it in drawn["bands"])


def check_applications(pages: Pages) -> None:
    examples = {
        "bernstein-ctp": "app bernstein-ctp\nn1 broadcast 42\nmute n1 at send n1 -> n2 commit #1\n"
                         "wait 1m",
        "sqlite": DISK + REBOOT,
        "libraft": (SCENARIOS / "libraft/sole_voter.scenario").read_text(),
    }
    for bug in json.loads(pages.call("zoo", "--list", "--json")):
        examples.setdefault(bug["application"].split()[0], bug["schedule"])
    for line in pages.call("list").split("\n\n")[0].splitlines():
        needs_program = line.startswith(("maelstrom-", "processes", "program ", "crash-test "))
        if not line.startswith(" ") and not needs_program:
            check_against_trace(pages, examples[line.split()[0]])
        if line.startswith("maelstrom-txn-list-append"):
            node = SCENARIOS.parent / "entrances/maelstrom/nodes/stored.py"
            check_against_trace(pages, f"app {line.split()[0]} bin={node} args=txn,lww-kv")


def check_faults(pages: Pages) -> None:
    # The faults of actors; those of programs are drawn as plain fault rows.
    for kind in {it.split(")")[0] for it in pages.call("faults", "kv").split("(--kinds ")[1:]}:
        schedule, shape = FAULTS[kind]
        check_against_trace(pages, schedule)
        assert pages.count("#sheet " + shape) > 0, kind


def check_service(pages: Pages) -> None:
    cluster = SCENARIOS.parents[1] / "examples/service/test.cluster"
    pages.open(f"app processes cluster={cluster}\nsleep 4\n"
               'reset payments at send payments -> alice "200 for POST /charges" #1')
    assert pages.browser.text("h1").startswith('The assertion "No purchase is charged twice"')
    assert pages.browser.text("#story").count('alice -> payments: POST /charges') == 2
    assert "POST /charges" in pages.browser.text("#sheet")
    assert " debug " in pages.browser.text("#until"), pages.browser.text("#until")
    assert pages.page.stat().st_size < 1_500_000
    numbers = "return new Set(rows.map((it) => it.connection).filter(Boolean)).size"
    pages.browser.run("select(rows.findIndex((it) => it.connection)); at('follow').click()")
    assert pages.browser.run(numbers) == 1
    pages.browser.run("at('follow').click()")
    assert pages.browser.run(numbers) > 1


def check_file(pages: Pages) -> None:
    (pages.schedule.parent / "store.py").write_text(
        "import os, time\nfile = os.open('<b>f', os.O_CREAT | os.O_RDWR)\n"
        "assert len(set(os.read(file, 8192))) < 2\n"
        "for it in b'ab': os.pwrite(file, bytes([it]) * 8192, 0), os.fsync(file)\ntime.sleep(1e6)")
    (pages.schedule.parent / "a.cluster").write_text("app processes\nnode db: python3 store.py")
    pages.open("app processes cluster=a.cluster\nsleep 1\nkill db at write <b>f #2 pages 1 for 1ms")
    assert pages.browser.text("#files h2") == "The file <b>f on db"
    assert [pages.count(f"#files .track.finding .{it}") for it in ("stored", "lost", "read")] == [
        1, 1, 1]


def check_controls(pages: Pages) -> None:
    pages.open(LOST_COMMIT)
    text = pages.browser.text
    assert text("[aria-selected=true].difference").startswith("29 n1 -> n2 lost")
    assert pages.count("#event-43.faint") == 1 and pages.count("#event-17.faint") == 0
    pages.use("#view", "value", text=LEFT + LEFT)
    assert text("#until").endswith("a.schedule --until 25"), text("#until")
    pages.use("#event-39", "click")
    pages.use("#view", "value", text=DOWN)
    assert text("#notes") == '40 delivered{value: "42"}', text("#notes")
    pages.use("[data-copy=schedule]", "click")
    assert LOST_COMMIT.strip() in pages.browser.run("return getSelection().toString()")
    pages.choose("run", 1)
    assert "n2 receives from n1 commit" in text(".row.difference")
    assert pages.count("#diagram .lost") == 0
    pages.browser.run("URL.createObjectURL = (blob) => { window.saved = blob; };"
                      "HTMLAnchorElement.prototype.click = () => {}")
    for index in range(1, 7):
        button = f"#exports button:nth-child({index})"
        pages.use(button, "click")
        expected = pages.call("why", pages.schedule, "--format", text(button))
        assert pages.browser.run("return saved.text()") == expected, text(button)


def check_text_stays_text(pages: Pages) -> None:
    value = "</script><!--<script>ran=1</script><img src=x onerror='ran=1'>\\\"\u202e\u200f]]>&"
    pages.resize(500)
    pages.open(LOST_COMMIT.replace("42", f'"{value}{"w" * 10_000}"'))
    pages.use("#view", "value", text="\ue011")  # Home
    assert pages.browser.run("return window.ran") is None and pages.count("img, parsererror") == 0
    fields = pages.browser.text("#fields")
    assert "<script>ran=1" in fields and "w" * 10_000 in fields
    marks = {"\u202e", "\u200f"}
    assert not marks & set(pages.browser.text("main") + pages.browser.text("header div"))
    assert r"\xe2\x80\xae" in pages.browser.run(
        "return document.querySelector('#schedule').textContent")
    assert pages.browser.run("return document.documentElement.scrollWidth") <= 500


def check_details(pages: Pages) -> None:
    pages.open(STALE_READ.replace("x 1", 'x "a`b"'))
    assert "n1 write x a`b" in pages.browser.run(
        "return [...document.querySelectorAll('#findings code')].map((it) => it.textContent)")
    pages.open("app kv replicas=1 r=1 w=1 nodes=1 bug=no-sync\nn1 write x stored\n" + REBOOT +
               "n1 read x")
    storage = pages.browser.run(
        "return rows.map((_, row) => (select(row), at('storage').textContent))")
    assert storage[0] == storage[-1] == "empty" and any("stored" in it for it in storage), storage
    cut = "isolate n1 at send n1 -> n{} commit #1 for {}\n"
    check_against_trace(pages, "app lampson-2pc nodes=3\nn1 broadcast 42\nwait 1s\n"
                               "n1 broadcast 43\n" + cut.format(2, "10ms") + cut.format(3, "5s"))


def take_pictures(pages: Pages, folder: pathlib.Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    faults = "\nduplicate n1 -> n4 commit #1\ndelay n1 -> n4 prepare #1 by 80ms"
    for scheme, schedule in (("light", FAULTS["crash"][0] + faults), ("dark", STALE_READ)):
        pages.browser.tools("Emulation.setEmulatedMedia",
                            features=[{"name": "prefers-color-scheme", "value": scheme}])
        for width in (1400, 500):
            pages.resize(width, 1700)
            pages.open(schedule)
            pages.browser.picture(folder / f"{scheme}-{width}.png")
    (folder / "why.pdf").write_bytes(base64.b64decode(pages.browser.ask("/print")))


def time_large_pages(pages: Pages) -> None:
    pages.resize(1400)
    for seconds in (440, 56_000):
        start = time.monotonic()
        pages.open(f"app membership nodes=5 overlay=hyparview-one-way-join:active=3\n"
                   f"wait {seconds}s")
        shown = pages.browser.run("return new Promise(requestAnimationFrame)")
        elapsed = time.monotonic() - start
        pages.choose("detail", 2)
        step = pages.browser.run("const start = performance.now();"
                                 "for (let row = 0; row < 100; ++row) select(row * 97);"
                                 "return (performance.now() - start) / 100")
        print(f"{pages.browser.run('return run.total')} events: {elapsed:.1f} s to write and open,",
              f"{pages.page.stat().st_size} bytes, shown in {shown:.0f} ms, {step:.1f} ms a jump.",
              pages.browser.text("#about"))


def main(program: str, folder: str | None = None) -> int:
    driver = shutil.which("chromedriver")
    if driver is None:
        print("skipped: no chromedriver; install the packages of the group `page`")
        return SKIPPED
    with tempfile.TemporaryDirectory() as place:
        pages = Pages(program, Browser(driver), pathlib.Path(place))
        try:
            if folder:
                take_pictures(pages, pathlib.Path(folder))
                time_large_pages(pages)
            for check in (check_controls, check_applications, check_faults, check_details,
                          check_service, check_file, check_text_stays_text):
                check(pages)
            check_log(pages.browser)
        finally:
            pages.browser.close()
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
