"""End-to-end tests as the workload, and faults at calls; see docs/calls.md."""
import re
import unittest

from cluster_case import ClusterCase, write

# Calls `back` for each request. Its argument selects a mistake.
FRONT = """import http.server, itertools, os, sys, time, urllib.request
bug, is_broken = sys.argv[1], False
def call():
    global is_broken
    for _ in itertools.count() if bug in ("storm", "endless") else range(0 if is_broken else 3):
        try:
            key = b"" if bug == "twice" else str(time.time() // 1000).encode()
            urllib.request.urlopen("http://back/charges", key, None if bug == "wait" else 2)
            return 200
        except OSError as error:
            print(error, flush=True)
            if bug == "crash":
                os._exit(1)
            time.sleep(0 if bug == "storm" else 1)
    is_broken = bug == "stuck"
    return 502
class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.send_response(call())
        self.end_headers()
http.server.ThreadingHTTPServer(("", 80), Handler).serve_forever()"""
# Stores a charge unless it knows its key.
BACK = """import http.server, sqlite3
db = sqlite3.connect("charges", isolation_level=None)
db.executescript("PRAGMA synchronous = EXTRA; CREATE TABLE IF NOT EXISTS charges(key UNIQUE)")
class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        key = self.rfile.read(int(self.headers["Content-Length"])) or None
        if db.execute("INSERT OR IGNORE INTO charges VALUES (?)", (key,)).rowcount:
            print("charged", flush=True)
        self.send_response(200)
        self.end_headers()
http.server.HTTPServer(("", 80), Handler).serve_forever()"""
CALL = 'back at receive front -> back "POST /charges" #1'


class ShopCase(ClusterCase):
    def shop(self, bug, *lines, tests="curl -fsS -m 20 -X POST http://front/orders"):
        write("front.py", FRONT)
        write("back.py", BACK)
        return self.cluster(
            "user: root", f"node front: python3 front.py {bug}", "node back: python3 back.py",
            f"tests: {tests}", *lines)

    def search(self, cluster, code):
        return self.text("explore", cluster, "--trials=80", "--no-save", code=code)


class Checks(ShopCase):
    def test_a_default_search_finds_each_mistake(self):
        for bug, kind in [("wait", "request never ends"), ("storm", "retries without a pause"),
                          ("endless", "retries without an end"), ("twice", "effect twice"),
                          ("crash", "That followed a failure of `POST /charges`"),
                          ("stuck", "passes twice without a fault, but not after")]:
            with self.subTest(bug):
                self.assertIn(kind, self.search(self.shop(bug), code=1))

    def test_a_shrunk_schedule_keeps_the_status(self):
        self.assertNotRegex(self.search(self.shop("twice"), code=1), "with 4[01]")

    def test_a_correct_service_holds_although_its_test_fails_during_faults(self):
        text = self.search(self.shop("none"), code=0)
        self.assertIn("no-excuse=test-failure", text)
        self.assertRegex(text, r"500 after the effect\D*[1-9]\d* of [1-9]")

    def test_the_suggested_line_switches_a_check_off(self):
        for bug, fault in ("twice", f"override {CALL} with 500"), ("crash", f"reset {CALL}"):
            text = self.text("run", self.shop(bug), f"--with={fault}", code=1)
            cluster = self.shop(bug, re.findall("`(allow: .*?)`", text)[0])
            self.assertIn("allowed-call", self.text("run", cluster, f"--with={fault}"))

    def test_a_service_that_waits_for_another_at_its_start_is_no_poller(self):
        cluster = self.shop("storm")
        write("front.py", FRONT.replace("class Handler", "time.sleep(1); call()\nclass Handler"))
        self.assertIn("retries without a pause", self.search(cluster, code=1))

    def test_only_tests_that_send_changes_are_excused_for_leftovers(self):
        # After a failed call, `front` answers 404 for good. Only a POST may have caused that.
        for method, code in ("GET", 1), ("POST", 0):
            cluster = self.shop("stuck", tests=f"curl -fsS -m 20 -X {method} http://front/orders")
            write("front.py", FRONT.replace("502", "404").replace("do_POST", f"do_{method}"))
            text = self.text("run", cluster, f"--with=reject {CALL} with 503 for 5s", code=code)
            self.assertEqual("no-excuse=leftovers" in text, code == 0)

    def test_a_retry_with_another_body_is_listed(self):
        cluster = self.shop("none")
        write("front.py", FRONT.replace("time.time() // 1000", "time.time()"))
        self.assertIn("repeated-change",
                      self.text("run", cluster, f"--with=override {CALL} with 500"))

    def test_a_fallback_behind_the_retries_is_tried(self):
        cluster = self.shop("none", "node spare: python3 back.py")
        fallback = "urllib.request.urlopen('http://spare/charges', b'1')"
        write("front.py", FRONT.replace("return 502", fallback + "; return 200"))
        self.assertIn("to spare has no timeout", self.search(cluster, code=1))


class Premises(ShopCase):
    def test_tests_that_fail_without_a_fault_never_hold(self):
        cluster = self.shop("none", tests="curl -fsS http://front/missing")
        self.assertIn("must pass without a fault", self.search(cluster, code=4))

    def test_tests_that_reach_no_service_never_hold(self):
        self.assertIn("sent nothing", self.search(self.shop("none", tests="true"), code=4))

    def test_an_unknown_check_is_bad_input(self):
        cluster = self.shop("none", "allow: speed from front to back 'POST /charges'")
        self.assertIn("unknown check", self.text("run", cluster, code=2))


class ErrorReplies(ShopCase):
    def test_a_rejected_call_has_no_effect(self):
        times = self.account(self.shop("twice"), f"reject {CALL} with 429")
        self.assertEqual(len(times["front prints HTTP Error 429: Too Many Requests"]), 1)
        self.assertEqual(len(times["back prints charged"]), 2)  # one for each run of the test

    def test_an_overridden_call_has_its_effect_before_the_error(self):
        times = self.account(self.shop("none"), f"override {CALL} with 503")
        error = times["front prints HTTP Error 503: Service Unavailable"][0]
        self.assertLess(times["back prints charged"][0], error)


if __name__ == "__main__":
    unittest.main()
