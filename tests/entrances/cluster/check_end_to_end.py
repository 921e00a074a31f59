"""End-to-end tests as the workload, and faults at calls; see docs/programs/calls.md."""
import re
import unittest

from cluster_case import ClusterCase, write
from seeds import trials_for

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
ASK = """def ask(request):
    try:
        with socket.create_connection((b"front", 80), 20) as link:
            link.sendall(request.encode())
            return link.makefile("rb").read()
    except OSError:
        return b''"""
CALL = 'back at receive front -> back "POST /charges" #1'


class ShopCase(ClusterCase):
    def shop(self, bug, *lines, tests="curl -fsS -m 20 -X POST http://front/orders"):
        write("front.py", FRONT)
        write("back.py", BACK)
        return self.cluster(
            "user: root", f"node front: python3 front.py {bug}", "node back: python3 back.py",
            f"tests: {tests}", *lines)

    def search(self, cluster, code):
        return self.text("explore", cluster, f"--trials={trials_for(code, 80)}", "--no-save",
                         code=code)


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
            self.text("run", cluster, f"--with={fault}", "--set=no-excuse=allowed-call", code=1)

    def test_the_suggested_line_has_a_star_for_a_name_that_a_test_has_made_up(self):
        cluster = self.shop("twice")
        write("front.py", FRONT.replace("/charges", "/charges/user-x7f3q"))
        text = self.text("explore", cluster, "--trials=30", "--no-save", "--keep-going",
                         "--kinds=error_reply,reset", code=1)
        self.assertIn("'POST /charges/*'", text)
        self.assertIn("bug 1 of 1,", text)

    def test_an_error_replaces_the_reply_that_follows_an_interim_one(self):
        interim, final = b"HTTP/1.1 103 Early Hints\r\nLink: a\r\n\r\n", b"HTTP/1.1 200 OK\r\n\r\n"
        for parts in [interim + final], [interim, final], [interim[:27], interim[27:] + final]:
            cluster = self.servers(
                f"peer = socket.create_server(('', 80)).accept()[0]; peer.recv(99)\n"
                f"for each in {parts}: peer.sendall(each); time.sleep(0.1)",
                "time.sleep(1); peer = socket.create_connection(('n1', 80))\n"
                "peer.sendall(b'GET / HTTP/1.1\\r\\n\\r\\n'); time.sleep(1); print(peer.recv(999))")
            [line] = self.printed(cluster, "sleep 3",
                                  'override n1 at receive n2 -> n1 "GET /" #1 with 500')
            self.assertIn(str(interim + b"HTTP/1.1 500")[:-1], line)

    def test_a_second_effect_after_a_power_loss_is_only_listed(self):
        steps = [f"override {CALL} with 500", "wait 500ms", "fault crash back",
                 "fault restart back"]
        text = self.text("run", self.shop("twice"), *(f"--with={it}" for it in steps))
        self.assertIn("repeated-change", text)

    def test_a_failed_start_is_not_blamed_on_a_call_of_the_previous_process(self):
        cluster = self.shop("none")
        write("front.py", FRONT.replace("class Handler", "os.mkdir('lock')\nclass Handler"))
        steps = [f"reject {CALL} with 500", "wait 500ms", "fault kill front", "fault restart front"]
        text = self.text("run", cluster, *(f"--with={it}" for it in steps), code=1)
        self.assertIn("FileExistsError", text)
        self.assertNotIn("That followed", text)

    def test_a_star_in_a_line_stands_for_any_text(self):
        for name, code in ("POST /ch*", 0), ("*", 0), ("POST *", 1):
            cluster = self.shop("twice", f"allow: effect-twice from front to back '{name}'")
            self.text("run", cluster, f"--with=override {CALL} with 500", code=code)

    def test_the_repeated_start_of_an_upload_to_s3_is_only_listed(self):
        cluster = self.shop("twice")
        write("front.py", FRONT.replace("/charges", "/charges?uploads"))
        self.assertIn("repeated-change",
                      self.text("run", cluster, f"--with=override {CALL} with 500"))

    def test_a_line_also_covers_a_call_that_never_arrives(self):
        for bug, check in ("crash", "crash"), ("stuck", "recovery"):
            steps = ["--with=fault kill back", "--with=sleep 8", "--with=fault restart back"]
            self.text("run", self.shop(bug), *steps, code=1)
            cluster = self.shop(bug, f"allow: {check} from front to back 'POST /charges'")
            self.assertIn("allowed-call", self.text("run", cluster, *steps))

    def test_a_result_names_the_calls_of_a_poller(self):
        cluster = self.shop("storm", tests="sh -c 'curl -s front; sleep 3; curl -d 1 front/orders'")
        poller = "threading.Timer(2, call).start()"
        write("front.py", "import threading", FRONT.replace("class H", poller + "\nclass H"))
        fault = f"--with=reject {CALL.replace('#1', '#2')} with 503 for 1s"
        self.assertIn("no-excuse=poller", self.text("run", cluster, fault))
        self.assertIn("without a pause",
                      self.text("run", cluster, fault, "--set=no-excuse=poller", code=1))

    def test_a_service_that_waits_for_another_at_its_start_is_no_poller(self):
        cluster = self.shop("storm")
        write("front.py", FRONT.replace("class Handler", "time.sleep(1); call()\nclass Handler"))
        self.assertIn("retries without a pause", self.search(cluster, code=1))

    def test_a_service_is_to_blame_unless_an_interrupted_test_keeps_failing_too(self):
        # After a failed call, `front` answers 404 permanently.
        for method in "GET", "POST":
            cluster = self.shop("stuck", tests=f"curl -fsS -m 20 -X {method} http://front/orders")
            write("front.py", FRONT.replace("502", "404").replace("do_POST", f"do_{method}"))
            self.text("run", cluster, f"--with=reject {CALL} with 503 for 5s", code=1)

    def test_a_request_that_hangs_at_the_call_of_a_poller_is_a_failure(self):
        cluster = self.shop("wait", "recovers: 60s",
                            tests="sh -c 'curl -s front; sleep 3; curl -d 1 front/orders'")
        poller = "threading.Timer(2, call).start()"
        write("front.py", "import threading", FRONT.replace("class H", poller + "\nclass H"))
        self.assertIn("request never ends",
                      self.text("run", cluster, f"--with=hang {CALL.replace('#1', '#2')}", code=1))

    def test_a_second_effect_that_the_tests_see_is_a_failure_without_a_sync(self):
        write("test.sh", "count() { curl -s -d 1 back/count; }", "before=$(count)",
              "curl -fsS -d 1 front/orders && test $(count) = $((before + 1))")
        cluster = self.shop("twice", tests="sh test.sh")
        count = ("        if self.path == '/count':\n"
                 "            self.send_response(200); self.end_headers()\n"
                 "            return self.wfile.write(b'%d' % db.total_changes)\n")
        write("back.py", BACK.replace("EXTRA", "OFF")
              .replace("        if db.", count + "        if db."))
        self.assertIn("effect twice",
                      self.text("run", cluster, f"--with=override {CALL} with 500", code=1))

    def test_a_retry_with_another_body_stores_more_than_without_faults(self):
        cluster = self.shop("none")
        write("front.py", FRONT.replace("time.time() // 1000", "time.time()"))
        self.assertIn("twice, in the file `charges`", self.search(cluster, code=1))

    def test_why_shows_both_writes_of_a_second_effect(self):
        entry, = self.report("explore", self.shop("twice"), code=1)["counterexamples"]
        self.assertEqual(self.text("why", entry, code=1).count("write charges #"), 2)

    def test_a_message_of_the_tests_is_listed_and_can_be_forbidden(self):
        fault = f"--with=reject {CALL} with 503 for 5s"
        self.assertIn("message: curl: (22) The requested URL returned error: 502",
                      self.text("run", self.shop("none", "forbid: error: 502"), fault))
        self.assertIn("forbidden line",
                      self.search(self.shop("none", "forbid tests: error: 502"), code=1))

    def test_a_line_that_matches_no_call_is_named(self):
        lines = [f"allow: effect-twice from front to back 'POST /{it}'" for it in ("x", "charges")]
        text = self.text("explore", self.shop("twice", *lines), "--trials=4")
        self.assertEqual(re.findall("sometimes `(.*?)`: NEVER", text), lines[:1])
        self.assertIn(f"`{lines[0]}` does not match", self.search(self.shop("twice", lines[0]), 1))

    def test_a_service_that_accepts_new_work_and_calls_no_more_has_not_recovered(self):
        cluster = self.shop("stuck", tests="sh -c 'curl -si -d $(date +%s) front/orders | grep OK'")
        write("front.py", FRONT.replace("502", "202"))
        self.assertIn("passes after a restart of front", self.search(cluster, code=1))

    def test_a_fallback_behind_the_retries_is_tried(self):
        cluster = self.shop("none", "node spare: python3 back.py")
        fallback = "urllib.request.urlopen('http://spare/charges', b'1')"
        write("front.py", FRONT.replace("return 502", fallback + "; return 200"))
        self.assertIn("to spare has no timeout", self.search(cluster, code=1))


class Excuses(ShopCase):
    def assert_hides(self, name, evidence, *words, code=1):
        self.assertIn(name, [it["name"] for it in self.report(*words)["excuses"]])
        self.assertIn(evidence, self.text(*words, f"--set=no-excuse={name}", code=code))

    def test_a_test_that_fails_during_a_fault(self):
        self.assert_hides("test-failure", "error: 502", "run", self.shop("none"),
                          f"--with=reject {CALL} with 503 for 5s")

    def test_a_few_attempts_without_a_pause(self):
        self.assert_hides("quick-retry", "without a pause", "run", self.shop("storm"),
                          f"--with=reject {CALL} with 503")

    def test_a_query_without_a_timeout(self):
        cluster = self.shop("none")
        write("back.py", "import socket",
              "for link, _ in iter(socket.create_server(('', 6379)).accept, None):",
              r"    link.recv(99); link.send(b'$-1\r\n')")
        query = ("link = socket.create_connection(('back', 6379)); "
                 r"link.send(b'*2\r\n$3\r\nGET\r\n$1\r\na\r\n'); link.recv(99)")
        write("front.py", "import socket",
              re.sub("urllib.request.urlopen.*", lambda _: query, FRONT))
        self.assert_hides("untimed-query", "has no timeout", "run", cluster,
                          '--with=hang back at receive front -> back "GET" #1')

    def test_a_second_effect_that_is_not_synced(self):
        cluster = self.shop("twice")
        write("back.py", BACK.replace("EXTRA", "OFF"))
        self.assert_hides("repeated-change", "effect twice", "run", cluster,
                          f"--with=override {CALL} with 500")

    def test_a_test_that_has_not_cleaned_up(self):
        tests = "sh -c 'mkdir busy && curl -fsS -d 1 front/orders && rmdir busy'"
        cluster = self.shop("none", "recovers: 15s", tests=tests)
        self.assert_hides("leftovers", "File exists", "run", cluster,
                          f"--with=reject {CALL} with 503 for 5s")

    def test_a_test_that_passes_only_once(self):
        cluster = self.shop("none", tests="sh -c 'curl -fsS -d 1 front/orders && mkdir once'")
        self.assertRegex(self.text("run", cluster), "not tried .* does not pass twice")
        self.assertIn("tests do not pass twice",
                      self.text("run", cluster, "--set=no-excuse=single-use", code=4))


class Premises(ShopCase):
    def test_tests_that_fail_without_a_fault_never_hold(self):
        cluster = self.shop("none", tests="curl -fsS http://front/missing")
        self.assertIn("must pass without a fault", self.search(cluster, code=4))

    def test_tests_that_reach_no_service_never_hold(self):
        self.assertIn("sent nothing", self.search(self.shop("none", tests="true"), code=4))

    def test_an_unknown_check_is_bad_input(self):
        cluster = self.shop("none", "allow: speed from front to back 'POST /charges'")
        self.assertIn("unknown check", self.text("run", cluster, code=2))


class LongSuites(ShopCase):
    def suite(self, bug, *order_test):
        """Twenty tests that cause no call surround the one that does."""
        idle = ["@pytest.mark.parametrize('n', range(10))", "def test_{}(n): fetch('GET')"]
        write("test_shop.py", "import os, pytest, socket", "state = []", ASK,
              "def fetch(method): state.append(method); "
              "return int(b' 200 ' not in ask(f'{method} /orders HTTP/1.1\\r\\n\\r\\n'))",
              *(it.format("first") for it in idle), *order_test,
              *(it.format("last") for it in idle))
        return self.shop(bug, "env PYTEST_DISABLE_PLUGIN_AUTOLOAD=1", "recovers: 15s",
                         tests="/usr/bin/python3 -m pytest --assert=plain")

    def test_a_call_has_its_faults_with_only_its_own_test(self):
        cluster = self.suite("twice", "def test_order(): assert fetch('POST') == 0")
        self.assertIn("only-test=test_shop.py::test_order", self.search(cluster, code=1))

    def test_a_green_result_says_that_the_other_tests_were_left_out(self):
        cluster = self.suite("none", "def test_order(): assert fetch('POST') == 0")
        self.assertIn("the other tests after a fault",
                      self.partita("explore", cluster, "--trials=6", "--no-save"))

    def test_a_test_that_needs_others_has_its_faults_among_them(self):
        needy = "def test_order(): assert state and fetch('POST') == 0"
        text = self.search(self.suite("twice", needy), code=1)
        self.assertIn("effect twice", text)
        self.assertNotIn("only-test", text.partition("searched")[0])
        text = self.text("explore", self.suite("none", needy), "--trials=8", "--no-save")
        self.assertIn("no-excuse=test-alone", text)

    def test_a_test_that_skips_itself_after_a_fault_has_not_recovered(self):
        cluster = self.suite("stuck", "def test_order():",
                             "    if fetch('POST') != 0: pytest.skip()")
        self.assertIn("has skipped test_shop.py::test_order",
                      self.text("run", cluster, f"--with=reject {CALL} with 503 for 5s", code=1))

    def test_each_test_has_faults_at_a_call_that_others_cause_too(self):
        cluster = self.suite("none", "def test_order(): assert fetch('POST') == 0",
                             "def test_gift():",
                             "    assert os.system('curl -fs -H Gift:1 -d 1 front/orders') == 0")
        write("front.py", FRONT.replace("        self.send_response(call())", """        global bug
        bug = "wait" if self.headers["Gift"] else "none"
        self.send_response(call())"""))
        others = (f"--without={it}" for it in ("sweep", "pool", "ambushes", "noise"))
        text = self.text("explore", cluster, "--no-save", "--kinds=hang", *others, code=1)
        self.assertIn("only-test=test_shop.py::test_gift", text)

    def test_only_more_skips_than_without_a_fault_are_a_failure(self):
        for bug, code in ("none", 0), ("stuck", 1):
            cluster = self.suite(bug, "def test_off(): fetch('GET'); pytest.skip()",
                                 "@pytest.mark.skipif(fetch('POST') != 0, reason='down')",
                                 "def test_order(): pass")
            text = self.text("run", cluster, f"--with=reject {CALL} with 503 for 5s", code=code)
            self.assertNotIn("pass twice", text)

    def test_a_test_that_needs_another_to_clean_up_is_still_judged_after_faults(self):
        cluster = self.suite("none", "def test_order(): os.mkdir('a'); assert fetch('POST') == 0",
                             "def test_clean(): os.rmdir('a')")
        text = self.text("explore", cluster, "--trials=8", "--no-save")
        self.assertIn("no-excuse=test-alone", text)
        self.assertNotIn("pass twice", text)
        self.text("explore", cluster, "--trials=8", "--set=no-excuse=test-alone", code=4)


class ErrorReplies(ShopCase):
    def test_a_rejected_call_has_no_effect(self):
        times = self.account(self.shop("twice"), f"reject {CALL} with 429")
        self.assertEqual(len(times["front prints HTTP Error 429: Too Many Requests"]), 1)
        self.assertEqual(len(times["back prints charged"]), 2)  # one for each run of the test

    def test_an_overridden_call_has_its_effect_before_the_error(self):
        times = self.account(self.shop("none"), f"override {CALL} with 503")
        error = times["front prints HTTP Error 503: Service Unavailable"][0]
        self.assertLess(times["back prints charged"][0], error)


# A unary call of gRPC, with Node's own HTTP/2. Its argument is the content type.
GRPC_FRONT = """const http2 = require("http2");
const back = () => new Promise((done) => {
    const call = http2.connect("http://back").request(
        {":method": "POST", ":path": "/shop.Payments/Charge", "content-type": process.argv[2]});
    let status;
    for (const event of ["response", "trailers"])
        call.on(event, (it) => { status = it["grpc-status"] ?? it[":status"]; });
    call.on("error", () => {}).on("close", () => done(status)).resume();
    call.session.on("error", () => {});
    call.setTimeout(2000, () => call.close());
    call.end(Buffer.from([0, 0, 0, 0, 1, 7]));
});
require("http").createServer(async (request, reply) => {
    for (let attempt = 0; attempt < 2; ++attempt) {
        const status = await back();
        console.log("status " + status);
        if (status === "0") break;
        await new Promise((done) => setTimeout(done, 500));
    }
    reply.end();
}).listen(80);"""
GRPC_BACK = """const fs = require("fs");
const file = fs.openSync("charges", "a");
require("http2").createServer().on("stream", (stream) => stream.resume().on("error", () => {})
    .on("end", () => {
        fs.writeSync(file, "1");
        fs.fsyncSync(file);
        console.log("charged");
        if (stream.destroyed) return;
        stream.respond({"content-type": "application/grpc"}, {waitForTrailers: true});
        stream.on("wantTrailers", () => stream.sendTrailers({"grpc-status": "0"}));
        stream.end(Buffer.from([0, 0, 0, 0, 0]));
    })).listen(80);"""


# Node closes the connection of a client that leaves, whether or not its handler goes on.
PATIENT_FRONT = """require("http").createServer((request, reply) => {
    const call = require("http").request("http://back/charges", {method: "POST", agent: false});
    const forgets = (status) => process.argv[2] === "forgets" && status !== 200;
    call.on("response", (it) => forgets(it.statusCode) || reply.end());
    call.on("error", () => reply.end()).end("1");
    if (process.argv[2] === "cancels") reply.on("close", () => call.destroy());
}).listen(80);"""
STUBBORN_FRONT = """require("http").createServer(function attempt(request, reply) {
    const again = () => setTimeout(attempt, 1000, request, reply);
    require("http").request("http://back/charges", {method: "POST", agent: false})
        .on("response", (it) => it.resume().statusCode === 200 ? reply.end() : again())
        .on("error", again).end("1");
}).listen(80);"""


class LeavingClients(ShopCase):
    def test_retries_that_outlive_their_client_have_no_end(self):
        self.assertIn("retries without an end", self.hang(
            "", "-m 5", 1, f"reject {CALL} with 503 for 15m", STUBBORN_FRONT))

    def test_a_forgotten_request_is_listed_if_its_client_leaves(self):
        self.assertIn("no-excuse=client-timeout",
                      self.hang("forgets", "-m 5", 0, f"reject {CALL} with 503"))
        self.text("run", "a.cluster", f"--with=reject {CALL} with 503",
                  "--set=no-excuse=client-timeout", code=1)

    def hang(self, behaviour, test_options, code, fault=f"hang {CALL}", front=PATIENT_FRONT):
        write("front.js", front)
        write("back.py", BACK)
        cluster = self.cluster(
            "user: root", f"node front: node front.js {behaviour}", "node back: python3 back.py",
            f"tests: curl -fsS {test_options} -d 1 http://front/orders")
        return self.text("run", cluster, f"--with={fault}", code=code)

    def test_a_call_that_outlives_its_client_fails_whether_or_not_the_test_gives_up(self):
        for options in "", "-m 5":
            self.assertIn("has no timeout", self.hang("waits", options, code=1))

    def test_a_call_that_ends_with_its_client_is_only_listed(self):
        for options in "", "-m 5":
            self.assertIn("no-excuse=client-timeout", self.hang("cancels", options, code=0))


class Http2(ShopCase):
    def services(self, content_type):
        write("front.js", GRPC_FRONT)
        write("back.js", GRPC_BACK)
        return self.cluster("user: root", f"node front: node front.js {content_type}",
                            "node back: node back.js", "tests: curl -fsS -d 1 http://front/orders")

    def test_a_default_search_finds_a_second_effect_of_a_grpc_call(self):
        self.assertIn("effect twice", self.search(self.services("application/grpc"), code=1))

    def test_each_error_has_its_equivalent(self):
        for content_type, method, statuses in [("application/grpc", "", {429: 8, 500: 13, 503: 14}),
                                               ("text/plain", "POST /", {503: 503})]:
            call = f'back at receive front -> back "{method}shop.Payments/Charge" #1'
            for error, status in statuses.items():
                times = self.account(self.services(content_type), f"reject {call} with {error}")
                self.assertEqual(len(times[f"front prints status {status}"]), 1)
                self.assertEqual(len(times["back prints charged"]), 2)  # one for each run


if __name__ == "__main__":
    unittest.main()
