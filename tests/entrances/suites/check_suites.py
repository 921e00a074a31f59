"""check_suites.py PARTITA [TEST...]: `partita test` with each runner.

check_runners.py has the contract that all runners keep.
"""
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time
import unittest
import xml.etree.ElementTree as xml

from case import PARTITA, ROOT
from cluster_case import write
from seeds import ENOUGH_TRIALS, with_seed
from suite_case import SuiteCase

# `./suite NAME` runs one test, and `./suite` the first two, with the output of Go.
SUITE = r"""#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
atomic_int seats = 1, is_ready;
void* book(void* unused) {
#ifdef FIXED
    atomic_compare_exchange_strong(&seats, &(int){1}, 0);
#else
    if (seats > 0) --seats;
#endif
    return unused;
}
int booking(void) {
    pthread_t threads[2];
    for (int i = 0; i < 2; ++i) pthread_create(threads + i, 0, book, 0);
    for (int i = 0; i < 2; ++i) pthread_join(threads[i], 0);
    return seats == 0;
}
void* prepare(void* unused) {
    is_ready = 1;
    return unused;
}
int starts_within(int microseconds) {
    pthread_t thread;
    pthread_create(&thread, 0, prepare, 0);
    usleep(microseconds);
    const int result = is_ready;
    pthread_join(thread, 0);
    return result;
}
int run(const char* name) {
    printf("=== RUN   %s\n", name);
    fflush(stdout);
    const int passed = !strcmp(name, "booking")    ? booking()
                       : !strcmp(name, "start")    ? starts_within(1000)
                       : !strcmp(name, "timeout")  ? starts_within(200000)
                       : !strcmp(name, "gap")      ? syscall(SYS_ptrace, 0, 0, 0, 0) == 0
                       : !strcmp(name, "sleep")    ? sleep(300) == 0
                                                   : !strstr(name, "wrong");
    printf("--- %s: %s (0.00s)\n", passed ? "PASS" : "FAIL", name);
    return passed;
}
int main(int count, char** words) {
    const int passed = count > 1 ? run(words[1]) : run("booking") & run("start");
    puts(passed ? "PASS" : "FAIL");
    return !passed;
}
"""
GO_TESTS = """package shop
import ("os"; "testing"; "time")
func TestStart(t *testing.T) {
    started := make(chan bool, 1)
    go func() { os.Getwd(); started <- true }()
    time.Sleep(time.Millisecond)
    t.Log("[INFO] routine")
    if len(started) == 0 { t.Fatal("not started") }
}
func TestFile(t *testing.T) { if _, err := os.Stat("shop_test.go"); err != nil { t.Fatal(err) } }
func TestSkip(t *testing.T) { t.Skip() }
"""
PYTHON_TESTS = """import threading, time, pytest
@pytest.fixture
def prepared():
    ready = []
    threading.Thread(target=ready.append, args=[1]).start()
    time.sleep(0.001)
    assert ready
def test_start():
    ready = []
    def prepare():
        time.sleep(0.001)
        ready.append(1)
    threading.Thread(target=prepare).start()
    time.sleep(0.002)
    assert ready
@pytest.mark.parametrize("word", ["a b", "<&>"])
def test_word(prepared, word):
    assert word
@pytest.mark.skip
def test_skip():
    pass
"""
RUST_TESTS = """use std::{sync::mpsc, thread, time::Duration};
#[test] fn start() {
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || sender.send(1));
    thread::sleep(Duration::from_millis(1));
    assert!(receiver.try_recv().is_ok(), "not started");
}
#[test] #[should_panic] fn panics() { panic!() }
#[test] #[ignore] fn ignored() {}
"""
GOOGLE_TESTS = """#include <gtest/gtest.h>
#include <atomic>
#include <thread>
TEST(Shop, Start) {
    std::atomic<bool> is_ready = false;
    std::jthread worker([&] { is_ready = true; });
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
    EXPECT_TRUE(is_ready);
}
TEST(Shop, Plain) {}
TEST(Shop, DISABLED_Old) { FAIL(); }
"""
SINGLE_THREAD = """import asyncio, random, time
def test_chance():
    assert random.SystemRandom().random() >= 0.05
def test_second():
    created = int(time.time())
    time.sleep(0.2)
    assert int(time.time()) == created
def test_set():
    assert next(iter({f"user{it}" for it in range(5)})) != "user0"
def test_timers():
    async def work():
        await asyncio.sleep(0.001)
        await asyncio.sleep(0.001)
    async def main():
        task = asyncio.create_task(work())
        await asyncio.sleep(0.004)
        assert task.done()
    asyncio.run(main())
"""
ORDERED_TESTS = """import "testing"
var currency = "EUR"
var isWritten bool
func TestDefault(t *testing.T) { if currency != "EUR" { t.Fatal(currency) } }
func TestOther(*testing.T) {}
func TestDollar(*testing.T) { currency = "USD" }
func TestWrite(*testing.T) { isWritten = true }
func TestRead(t *testing.T) { if !isWritten { t.Fatal("not written") } }
"""
PARALLEL_TESTS = """import ("os"; "testing")
func check(t *testing.T, region string) {
    %s
    os.Setenv("REGION", region)
    os.Stat("go.mod")
    if os.Getenv("REGION") != region { t.Fatal("another region") }
}
func TestNorth(t *testing.T) { check(t, "north") }
func TestSouth(t *testing.T) { check(t, "south") }
func TestOther(t *testing.T) { t.Parallel() }
"""
WAITING_TEST = """package shop
import ("testing"; "time")
func TestWork(t *testing.T) {
    done := make(chan bool, 1)
    go func() { done <- true }()
    %s
    if len(done) == 0 { t.Fatal("not done") }
}
"""
STRESS_TEST = """#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>
atomic_int is_done;
void* work(void* unused) {
    while (!is_done) getppid();
    return unused;
}
int main(int count, char** words) {
    pthread_t worker;
    pthread_create(&worker, 0, work, 0);
    sleep(atoi(words[1]));
    is_done = 1;
    return pthread_join(worker, 0);
}
"""


class ListedCase(SuiteCase):
    def build(self, *flags):
        write("suite.c", SUITE)
        subprocess.run(["gcc", "-g", "-pthread", *flags, "suite.c", "-o", "suite"], check=True)

    def listed(self, *names):
        return ["--list", "cat " + write("names", *names), "--run", "./suite {}"]


class Results(ListedCase):
    def test_each_test_has_its_row(self):
        self.build()
        tests = self.search(*self.listed("start", "timeout", "wrong", "gap", "plain"), code=1)
        self.assert_statuses(tests, {"start": "flaky", "timeout": "sensitive to time",
                                     "wrong": "always failing", "gap": "not supported",
                                     "plain": "stable"})
        self.assertIn(tests["start"]["failures"][0]["delay_min_us"], range(900, 1200))
        self.assertIn(tests["timeout"]["failures"][0]["delay_min_us"], range(190000, 220000))
        self.assertIn("ptrace", tests["gap"]["failures"][0]["because"])
        self.assertTrue(tests["plain"]["exhausted"])
        self.assertLess(tests["plain"]["trials"], 70)
        for name in "start", "timeout", "wrong":
            self.assert_replays(tests[name])

    def test_an_unknown_runner_has_its_failures_named(self):
        self.build()
        tests = self.search("--", "./suite", code=1)
        self.assert_statuses(tests, {"booking": "flaky", "start": "flaky"})

    def test_once_has_no_faults_and_no_sleeps(self):
        self.build()
        tests = self.search("--once", *self.listed("booking", "sleep"), code=0)
        self.assertEqual([it["trials"] for it in tests.values()], [1, 1])
        self.assertIn("failing: wrong", self.partita("test", "--once", *self.listed("wrong"),
                                                     code=1))

    def test_a_test_without_a_fault_is_not_stable(self):
        self.build()
        tests = self.search(*self.listed("booking"), "--kinds=kill_child", code=4, trials=20)
        self.assertEqual(tests["booking"]["failures"], [])
        text = self.text("test", "--budget=1ms", *self.listed("booking", "start"), code=4)
        self.assertRegex(text, r"not (run|searched) within --budget: [^:]*start")

    def test_names_stay_text(self):
        self.build()
        name = "wrong </script><b>&\"' $(touch x) ../\x1b[31m"
        tests = self.search("--junit=all.xml", *self.listed(name), code=1)
        self.assert_replays(tests[name])
        [case] = xml.parse("all.xml").iter("testcase")
        self.assertTrue(case.get("name").startswith(name[:-5]))
        self.assertIsNotNone(case.find("failure"))
        page = pathlib.Path(tests[name]["failures"][0]["page"])
        self.assertEqual(page.parent, pathlib.Path(".partita/pages"))
        self.assertNotIn("</script><b>", page.read_text())
        self.assertNotIn("\x1b", self.partita("test", "--once", *self.listed(name), code=1))
        self.assertFalse(os.path.exists("x"))

    def test_bad_input_has_one_line(self):
        for words in ([], ["--list=true"], ["--list=true", "--run=true"], ["--", "./missing"],
                      ["--list=false", "--run=true"], ["--list=echo a", "--run=a | b"],
                      ["--list=echo a", "--run=sh -c 'echo {}'"], ["--kinds=x", "--", "true"],
                      ["--once", "--seed=1", "--", "true"], ["--", "go", "test", "./none"]):
            with self.subTest(words):
                self.assertEqual(self.partita("test", *words, code=2).count("\n"), 1)


class Advice(ListedCase):
    # What the rows and `not tried` recommend, in addition to the options of the excuses.
    OPTIONS = ["--kinds kill,freeze,reset", "--set recovers=1h", "--watchdog 1m", "--keep-going",
               "--budget 9m", "--delay-max 200ms", "--set no-excuse=all"]
    # Their excuses do not occur in a suite.
    OF_OTHER_ENTRANCES = {"--set disk-exits=fail", "--set setup-sync=off", "--first-id 1",
                          "--set clocks=equal"}

    def test_each_option_that_a_result_can_recommend_gives_a_verdict(self):
        self.build("-DFIXED")
        table = (ROOT / "schedules/src/excuses.cpp").read_text()
        options = set(re.findall(r'"(--[^"]+)"}', table)) - self.OF_OTHER_ENTRANCES
        self.assertIn("--delay-max off", options)
        for each in sorted(options) + self.OPTIONS:
            with self.subTest(each):
                tests = self.search(*each.split(), *self.listed("booking"), code=0, trials=40)
                self.assert_statuses(tests, {"booking": "stable"})


class Budget(ListedCase):
    def test_a_run_begins_with_the_tests_that_the_last_one_has_not_reached(self):
        self.build()
        note = "the next run begins with 1 test"
        self.assertIn(note, self.text("test", "--budget=1ms", *self.listed("start"), code=4))
        unreached = pathlib.Path(".partita/unreached")
        self.assertEqual(len(unreached.read_text().split()), 1)
        self.assertNotIn(note, self.text("test", "--budget=9m", *self.listed("wrong", "start"),
                                         code=1))
        self.assertEqual(unreached.read_text(), "")


class StoredFailures(ListedCase):
    def test_a_fix_is_confirmed_and_its_revert_fails(self):
        self.build()
        self.search(*self.listed("booking"), code=1)
        self.build("-DFIXED")
        self.search(*self.listed("booking"), code=0)
        self.assertEqual(self.result["fixed"], ["booking"])
        self.build()
        tests = self.search(*self.listed("booking"), code=1)
        self.assertTrue(tests["booking"]["failures"][0]["was_stored"])

    def test_a_lower_threshold_is_no_fix(self):
        self.build()
        self.search("--delay-max=1h", *self.listed("timeout"), code=1)
        tests = self.search(*self.listed("timeout"), code=0)
        self.assert_statuses(tests, {"timeout": "sensitive to time"})
        self.assertEqual(self.result["fixed"], [])
        self.partita("regress", code=1)

    def test_a_gate_fails_only_for_a_new_test(self):
        self.build()
        line = "test --seeds %s --list 'cat names' --run './suite {}'"
        for file, seeds, names, code in (("old", "1..1", ["start", "plain"], 1),
                                         ("same", "2..2", ["start", "timeout"], 0),
                                         ("new", "2..2", ["start", "booking"], 1)):
            self.listed(*names)
            write(file + ".campaign", line % seeds)
            for shard in "1/2", "2/2":
                self.partita("campaign", "shard", file + ".campaign", "--shard", shard)
            self.partita("campaign", "merge", f"{file}-1-of-2.db", f"{file}-2-of-2.db",
                         f"--out={file}.db")
            baseline = [] if file == "old" else ["--baseline=old.db"]
            text = self.partita("campaign", "gate", file + ".db", *baseline, code=code)
        self.assertIn("booking", text)

    def test_an_interrupted_run_continues(self):
        self.build("-DFIXED")
        words = self.listed("wrong", "timeout", "booking")
        command = [PARTITA, *with_seed(["test", "--json", "--jobs=1", "--trials=200", *words])]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as first:
            # The header of the file precedes the first test.
            while not any(it.stat().st_size > 64
                          for it in pathlib.Path().glob(".partita/progress-*")):
                time.sleep(0.01)
            first.send_signal(signal.SIGINT)
            self.assertTrue(json.load(first.stdout)["interrupted"])
        tests = self.search(*words, code=1)
        self.assertTrue(self.result["resumed"])
        self.assertFalse(tests["wrong"]["failures"][0]["was_stored"])
        self.assertEqual(list(pathlib.Path().glob(".partita/progress-*")), [])


class SameNames(SuiteCase):
    """Two suites each have a test `smoke`, and only that of the client fails."""

    def setUp(self):
        super().setUp()
        for directory, code in ("client", 1), ("server", 0):
            write(f"{directory}/CTestTestfile.cmake", "add_test(smoke /bin/sh check)")
            write(f"{directory}/check", f"exit {code}")

    def fixed_by(self, directory, code):
        self.search("--", "ctest", "--test-dir", directory, code=code, trials=60)
        return self.result["fixed"]

    def test_a_pass_of_one_is_no_fix_of_the_other(self):
        self.fixed_by("client", 1)
        self.assertEqual(self.fixed_by("server", 0), [])
        self.assertNotIn("fixed", self.partita("corpus", "list"))
        write("client/check", "exit 0")
        self.assertEqual(self.fixed_by("client", 0), ["smoke"])

    def test_a_test_that_has_moved_can_be_fixed(self):
        self.fixed_by("client", 1)
        os.rename("client", "frontend")
        write("frontend/check", "exit 0")
        self.assertEqual(self.fixed_by("frontend", 0), ["smoke"])

    def test_a_baseline_with_one_does_not_excuse_the_other(self):
        write("server/check", "exit 1")
        for directory in "client", "server":
            write("a.campaign", f"test --trials 5 -- ctest --test-dir {directory}")
            self.partita("campaign", "run", "a.campaign", f"--out={directory}.db", code=1)
        self.partita("campaign", "gate", "client.db", "--baseline=client.db")
        self.partita("campaign", "gate", "server.db", "--baseline=client.db", code=1)


class Go(SuiteCase):
    def test_a_module_is_built_searched_and_explained(self):
        write("go.mod", "module shop", "go 1.19")
        write("sub/shop_test.go", GO_TESTS)
        tests = self.search("--", "go", "test", "./...", code=1)
        self.assert_statuses(tests, {"sub::TestStart": "flaky", "sub::TestFile": "stable",
                                     "sub::TestSkip": "skipped"})
        [failure] = tests["sub::TestStart"]["failures"]
        self.assertEqual(failure["because"], "not started at shop_test.go:8")
        self.assert_replays(tests["sub::TestStart"])
        self.assertRegex(self.text("why", failure["id"], code=1),
                         r"goroutine \d+ [^;]*sub.TestStart[^;]*shop_test.go:\d")
        shutil.rmtree(".partita")
        self.assertIn("run `partita test` here first", self.text("replay", failure["id"], code=4))
        self.assertEqual(len(self.search("--once", "--", "go", "test", "-run=File", "./...",
                                         code=0)), 1)
        os.chdir("sub")
        subprocess.run(["go", "test", "-c", "-o", "built"], check=True)
        self.assertEqual(len(self.search("--once", "--", "./built", code=0)), 3)

    def test_the_steps_on_a_channel_are_places_in_any_module(self):
        write("go.mod", "module shop", "go 1.19")
        write("shop_test.go", """package shop
import "testing"
//go:noinline
func send(wire chan byte, done chan bool) {
    wire <- 'a'
    wire <- 'a'
    done <- true
}
func TestFrames(t *testing.T) {
    wire, done := make(chan byte, 3), make(chan bool, 2)
    go send(wire, done)
    go func() { wire <- 'b'; done <- true }()
    <-done
    <-done
    if string([]byte{<-wire, <-wire, <-wire}) == "aba" { t.Fatal("mixed") }
}""")
        [failure] = self.search("--", "go", "test", code=1)["TestFrames"]["failures"]
        self.assertRegex(self.text("why", failure["id"], code=1), r"shop\.send\+0x")

    def test_a_green_result_can_be_followed_by_what_it_recommends(self):
        write("go.mod", "module shop", "go 1.19")
        write("shop_test.go", "package shop", 'import "testing"', "func TestPing(*testing.T) {",
              "reply := make(chan int); go func() { reply <- 7 }(); <-reply }")
        races = "data races that fail no assertion (go test -race)"
        self.search("--delay-max=off", "--", "go", "test", code=0, trials=40)
        self.assertIn(races, self.result["not_tried"])
        self.search("--", "go", "test", "-race", code=0, trials=5)
        self.assertNotIn(races, self.result["not_tried"])

    def test_flags_select_as_they_do_for_go(self):
        write("go.mod", "module shop", "go 1.19")
        write("shop_test.go", """package shop
import ("fmt"; "os"; "testing")
var runs int
func TestMain(m *testing.M) { fmt.Print("a TestServer\\nstarts..."); os.Exit(m.Run()) }
func TestA(t *testing.T) { t.Run("x", func(*testing.T) {}); t.Run("y", (*testing.T).Fail) }
func TestB(t *testing.T) { if runs++; runs > 1 { t.Fail() } }""")
        tests = self.search("--once", "--", "go", "test", "-count=2", "-run=A/x|B", code=1)
        self.assert_statuses(tests, {"TestA": "stable", "TestB": "always failing"})


class Pytest(SuiteCase):
    def test_faults_begin_after_the_fixtures(self):
        write("tests/test_shop.py", PYTHON_TESTS)
        tests = self.search("--", "python3", "-m", "pytest", "tests", code=1, trials=120)
        self.assert_statuses(tests, {"tests/test_shop.py::" + name: status for name, status in {
            "test_start": "flaky", "test_word[a b]": "stable", "test_word[<&>]": "stable",
            "test_skip": "skipped"}.items()})
        [failure] = tests["tests/test_shop.py::test_start"]["failures"]
        self.assertIn("assert ready", failure["because"])
        self.assertRegex(self.text("why", failure["id"], code=1),
                         r"thread \d+ [^;]* (in|called by) \w+ \(test_shop.py:\d+\)")

    def test_a_single_thread_depends_on_chance_dates_and_late_timers(self):
        write("test_single.py", SINGLE_THREAD)
        tests = self.search("--", "python3", "-m", "pytest", code=1, trials=3000)
        self.assertEqual({it["status"] for it in tests.values()}, {"flaky"})
        conditions = [it["failures"][0]["condition"] for it in tests.values()]
        self.assertRegex("\n".join(conditions),
                         r"random numbers\n.*if it starts at 20.*\n.*random numbers\n.*a delay")

    def test_a_fixture_of_the_session_runs_before_the_selection(self):
        write("conftest.py", "import pytest", "@pytest.fixture(scope='session')",
              "def server(request): return len(request.session.items)")
        write("test_a.py", "def test_one(server): assert server == 2",
              "def test_two(server): assert server == 2")
        tests = self.search("--", "python3", "-m", "pytest", code=0, trials=10)
        self.assertEqual([(it["status"], it["exhausted"]) for it in tests.values()],
                         [("stable", False)] * 2)


class Together(SuiteCase):
    def go(self, source, *flags, code, trials=20):
        write("go.mod", "module shop", "go 1.19")
        write("shop_test.go", "package shop", source)
        return self.search("--", "go", "test", *flags, code=code, trials=trials)

    def conditions(self, tests):
        return {name: (it["status"], it["failures"][0]["condition"])
                for name, it in tests.items() if it["failures"]}

    def test_an_order_that_the_command_lacks_is_only_listed(self):
        lines = {"TestDefault": "TestDefault fails after TestDollar",
                 "TestRead": "TestRead needs TestWrite"}
        for flags, status, code in ([], "depends on order", 0), (["-shuffle=on"], "flaky", 1):
            tests = self.go(ORDERED_TESTS, *flags, code=code)
            self.assertEqual(self.conditions(tests),
                             {name: (status, line) for name, line in lines.items()})
            if not flags:
                self.assertEqual([it["name"] for it in self.result["excuses"]], ["other-order"])
                self.search("--set=no-excuse=other-order", "--", "go", "test", code=1, trials=20)
            for name in lines:
                self.assert_replays(tests[name])
                command = tests[name]["failures"][0]["on_linux"]
                native = subprocess.run(command, shell=True, capture_output=True)
                self.assertEqual(native.returncode, 1)

    def test_parallel_tests_fail_together_and_their_fix_is_confirmed(self):
        tests = self.go(PARALLEL_TESTS % "t.Parallel()", code=1, trials=300)
        [(name, (status, condition))] = self.conditions(tests).items()
        self.assertEqual(status, "flaky")
        self.assertRegex(condition, "^Test(North and TestSouth|South and TestNorth) fail together")
        self.go(PARALLEL_TESTS % "", code=0)
        self.assertEqual(self.result["fixed"], [name])

    def test_a_campaign_runs_the_whole_command(self):
        victim = ORDERED_TESTS.splitlines()[3]
        self.go(ORDERED_TESTS.replace(victim, "") + victim, code=1)
        write("a.campaign", "test --trials 5 -- go test")
        self.partita("campaign", "shard", "a.campaign", "--shard", "1/1")
        self.assertIn("TestDefault", self.partita("campaign", "gate", "a.db", code=1))

    def test_a_command_that_fails_after_its_tests_does_not_hold(self):
        tests = self.go("""import ("os"; "testing")
var runs int
func TestMain(m *testing.M) { m.Run(); os.Exit(runs / 2) }
func TestA(*testing.T) { runs++ }
func TestB(*testing.T) { runs++ }""", code=1, trials=1)
        self.assertEqual(tests["*"]["status"], "always failing")


class Clocks(SuiteCase):
    def test_a_sleep_is_a_finding_and_a_timeout_of_its_length_is_not(self):
        write("go.mod", "module shop", "go 1.19")
        write("shop_test.go", WAITING_TEST % "time.Sleep(20 * time.Millisecond)")
        [test] = self.search("--", "go", "test", code=1, trials=ENOUGH_TRIALS).values()
        self.assertEqual((test["status"], test["failures"][0]["sleep_us"]), ("flaky", 20_000))
        write("shop_test.go", WAITING_TEST % (
            "select { case <-done: return; case <-time.After(20 * time.Millisecond): }"))
        [test] = self.search("--", "go", "test", code=0, trials=300).values()
        self.assertEqual(test["status"], "sensitive to time")
        self.assertEqual([it.get("sleep_us") for it in test["failures"]], [None])

    def test_work_advances_the_clock_of_a_stress_test(self):
        write("stress.c", STRESS_TEST)
        subprocess.run("gcc -pthread stress.c -o stress".split(), check=True)
        for words, status in ([], "stable"), (["--set=work-time=off"], "not supported"):
            tests = self.search("--once", *words, "--", "./stress", "300", code=4 * len(words))
            self.assert_statuses(tests, {"./stress 300": status})

    def test_work_that_would_miss_a_timeout_takes_no_time(self):
        write("finite.c", "#include <unistd.h>",
              "int main(void) { alarm(2); for (int i = 0; i < 200000; ++i) getppid(); }")
        subprocess.run("gcc finite.c -o finite".split(), check=True)
        self.search("--", "./finite", code=0, trials=10)


class Cargo(SuiteCase):
    def test_a_package_is_built_and_searched(self):
        write("Cargo.toml", "[package]", 'name = "shop"', 'version = "0.1.0"', 'edition = "2021"')
        write("src/lib.rs", RUST_TESTS)
        tests = self.search("--", "cargo", "test", "--offline", "-q", code=1)
        self.assert_statuses(tests, {"shop::start": "flaky", "shop::panics": "stable",
                                     "shop::ignored": "skipped"})
        self.assertIn("not started", tests["shop::start"]["failures"][0]["because"])
        self.assert_replays(tests["shop::start"])


class GoogleTestAndCTest(SuiteCase):
    def test_a_program_is_searched_alone_and_through_ctest(self):
        write("shop.cpp", GOOGLE_TESTS)
        subprocess.run("g++ -std=c++20 -g shop.cpp -lgtest_main -lgtest -o shop".split(),
                       check=True)
        tests = self.search("--", "./shop", code=1)
        self.assert_statuses(tests, {"Shop.Start": "flaky", "Shop.Plain": "stable"})
        self.assertIn("shop.cpp:8", tests["Shop.Start"]["failures"][0]["because"])
        write("build/CTestTestfile.cmake",
              f"add_test(start {os.getcwd()}/shop --gtest_filter=Shop.Start)",
              "add_test(fails /bin/false)", "set_tests_properties(fails PROPERTIES WILL_FAIL 1)",
              "add_test(variable /usr/bin/printenv A)",
              "set_tests_properties(variable PROPERTIES ENVIRONMENT A=1)")
        tests = self.search("--", "ctest", "--test-dir", "build", code=1)
        self.assert_statuses(tests, {"start": "flaky", "fails": "stable", "variable": "stable"})

    def test_repeated_names_and_timeouts_of_ctest_count(self):
        write("CTestTestfile.cmake", "add_test(same /bin/true)", "subdirs(sub)")
        write("sub/CTestTestfile.cmake", "add_test(same /bin/false)", "add_test(slow /bin/sleep 2)",
              "set_tests_properties(slow PROPERTIES TIMEOUT 1)")
        self.assert_statuses(self.search("--once", "--", "ctest", code=1), {
            "same": "stable", "same (2)": "always failing", "slow": "always failing",
            "*": "always failing"})


if __name__ == "__main__":
    unittest.main()
