#!/usr/bin/env python3
"""Makes a page of 200 nodes, half of which crash, and uses it in headless Chromium.

    check_page.py PROGRAM [FOLDER]    with FOLDER: also leaves pictures there
"""

import base64
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import urllib.request

SKIPPED = 77
RIGHT, END = "\ue014", "\ue010"  # the keys, as WebDriver writes them


class Browser:
    """A session of chromedriver."""

    def __init__(self, driver):
        self.process = subprocess.Popen([driver, "--port=0"], stdout=subprocess.PIPE, text=True)
        for line in self.process.stdout:
            if "started successfully on port" in line:
                port = line.split()[-1].rstrip(".")
                self.address = f"http://127.0.0.1:{port}/session"
                break
        flags = ["--headless=new", "--disable-gpu", "--window-size=1280,2000", "--no-first-run",
                 "--disable-background-networking", "--disable-component-update", "--disable-quic",
                 "--disable-sync", "--host-resolver-rules=MAP * ~NOTFOUND"]
        if os.geteuid() == 0:
            flags.append("--no-sandbox")  # or Chromium refuses to start
        wanted = {"goog:chromeOptions": {"args": flags},
                  "goog:loggingPrefs": {"browser": "ALL", "performance": "ALL"}}
        made = self.ask("", {"capabilities": {"alwaysMatch": wanted}})
        self.address += "/" + made["sessionId"]

    def ask(self, path, content=None, method="POST"):
        data = json.dumps(content or {}).encode() if method == "POST" else None
        request = urllib.request.Request(self.address + path, data, method=method)
        request.add_header("Content-Type", "application/json")
        with urllib.request.urlopen(request, timeout=60) as answer:
            return json.load(answer)["value"]

    def run(self, script):
        return self.ask("/execute/sync", {"script": script, "args": []})

    def text(self, selector):
        return self.run(f"return document.querySelector({json.dumps(selector)}).innerText")

    def tools(self, command, **parameters):
        self.ask("/goog/cdp/execute", {"cmd": command, "params": parameters})

    def picture(self, file):
        file.write_bytes(base64.b64decode(self.ask("/screenshot", method="GET")))

    def close(self):
        self.ask("", method="DELETE")
        self.process.terminate()
        self.process.wait()


def take_pictures(browser, folder):
    folder.mkdir(parents=True, exist_ok=True)
    for scheme in ("light", "dark"):
        browser.tools("Emulation.setEmulatedMedia",
                      features=[{"name": "prefers-color-scheme", "value": scheme}])
        for width in (1280, 800):
            browser.tools("Emulation.setDeviceMetricsOverride", width=width, height=1400,
                          deviceScaleFactor=1, mobile=False)
            browser.run("window.scrollTo(0, 0); return new Promise(requestAnimationFrame)")
            browser.picture(folder / f"{scheme}-{width}.png")


def check(browser, page):
    browser.ask("/url", {"url": page.as_uri()})
    assert browser.text("h1") == "hyparview: 200 nodes of gossip", browser.text("h1")
    assert "50 cycles after joining" in browser.text("#moment"), browser.text("#moment")
    assert "Reached\n100 %" in browser.text("#figures"), browser.text("#figures")

    slider = next(iter(browser.ask("/element", {"using": "css selector",
                                                "value": "#slider"}).values()))
    browser.ask(f"/element/{slider}/value", {"text": RIGHT})
    assert browser.text("#moment").startswith("50 % crash"), browser.text("#moment")
    assert "Nodes\n100 of 200" in browser.text("#figures"), browser.text("#figures")
    for chart in ("degrees", "paths", "hops", "fanout"):
        assert browser.run(f"return document.querySelectorAll('#{chart} .bar').length") > 1, chart

    # The sender of the broadcast is at the centre of the tree.
    middle = next(iter(browser.ask("/element", {"using": "css selector",
                                                "value": "#tree"}).values()))
    browser.ask(f"/element/{middle}/click")
    assert "sent the broadcast" in browser.text("#chosen"), browser.text("#chosen")

    browser.ask(f"/element/{slider}/value", {"text": END})
    assert "Cut off from the rest\n0 nodes" in browser.text("#figures"), browser.text("#figures")


def check_log(browser):
    said = browser.ask("/se/log", {"type": "browser"})
    assert not said, said
    events = [json.loads(each["message"])["message"]
              for each in browser.ask("/se/log", {"type": "performance"})]
    asked = {each["params"]["request"]["url"] for each in events
             if each["method"] == "Network.requestWillBeSent"}
    outside = [each for each in asked if not each.startswith(("file:", "data:"))]
    assert not outside, outside


def main(program, folder=None):
    driver = shutil.which("chromedriver")
    if driver is None:
        print("skipped: no chromedriver; install the packages of the group `page`")
        return SKIPPED
    with tempfile.TemporaryDirectory() as place:
        page = pathlib.Path(place) / "overlay.html"
        subprocess.run([program, "overlay", "gossip", "--nodes", "200", "--crash", "50", "--out",
                        page], check=True)
        browser = Browser(driver)
        try:
            check(browser, page)
            if folder:
                take_pictures(browser, pathlib.Path(folder))
            check_log(browser)
        finally:
            browser.close()
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
