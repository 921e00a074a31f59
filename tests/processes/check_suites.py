"""check_suites.py PARTITA [TEST...]: `partita test` with each runner."""
import json
import os
import pathlib
import shutil
import signal
import subprocess
import time
import unittest
import xml.etree.ElementTree as xml

from case import PARTITA
from cluster_case import ClusterCase, write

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


class SuiteCase(ClusterCase):
    def build(self, *flags):
        write("suite.c", SUITE)
        subprocess.run(["gcc", "-g", "-pthread", *flags, "suite.c", "-o", "suite"], check=True)

    def listed(self, *names):
        return ["--list", "cat " + write("names", *names), "--run", "./suite {}"]

    def search(self, *words, code, budget="150s"):
        """The tests by name. A search ends early once they have failed or are exhausted."""
        options = [] if "--once" in words else ["--seed=1", "--budget", budget]
        result = subprocess.run([PARTITA, "test", "--json", "--jobs=1", *options, *words],
                                capture_output=True, text=True)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        self.result = json.loads(result.stdout)
        return {it["name"]: it for it in self.result["tests"]}

    def assert_statuses(self, tests, expected):
        self.assertEqual({name: it["status"] for name, it in tests.items()}, expected)

    def assert_replays(self, test):
        command = test["failures"][0]["replay"].replace("partita", PARTITA, 1)
        result = subprocess.run(command, shell=True, capture_output=True, text=True)
        self.assertEqual(result.returncode, 1, result.stdout + result.stderr)


class Results(SuiteCase):
    def test_each_test_has_its_row(self):
        self.build()
        tests = self.search(*self.listed("start", "timeout", "wrong", "gap", "plain"), code=1,
                            budget="20s")
        self.assert_statuses(tests, {"start": "flaky", "timeout": "sensitive to time",
                                     "wrong": "always failing", "gap": "not supported",
                                     "plain": "stable"})
        self.assertIn(tests["start"]["failures"][0]["delay_min_us"], range(900, 1200))
        self.assertIn(tests["timeout"]["failures"][0]["delay_min_us"], range(190000, 220000))
        self.assertIn("ptrace", tests["gap"]["failures"][0]["because"])
        self.assertTrue(tests["plain"]["exhausted"])
        self.assertLess(tests["plain"]["trials"], 30)
        for name in "start", "timeout", "wrong":
            self.assert_replays(tests[name])

    def test_an_unknown_runner_has_its_failures_named(self):
        self.build()
        tests = self.search("--", "./suite", code=1, budget="20s")
        self.assert_statuses(tests, {"booking": "flaky", "start": "flaky"})

    def test_once_has_no_faults_and_no_sleeps(self):
        self.build()
        tests = self.search("--once", *self.listed("booking", "sleep"), code=0)
        self.assertEqual([it["trials"] for it in tests.values()], [1, 1])
        self.assertIn("failing: wrong", self.partita("test", "--once", *self.listed("wrong"),
                                                     code=1))

    def test_a_test_without_a_fault_is_not_stable(self):
        self.build()
        tests = self.search(*self.listed("booking"), "--kinds=kill_child", code=4, budget="2s")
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


class StoredFailures(SuiteCase):
    def test_a_fix_is_confirmed_and_its_revert_fails(self):
        self.build()
        self.search(*self.listed("booking"), code=1)
        self.build("-DFIXED")
        self.search(*self.listed("booking"), code=0, budget="20s")
        self.assertEqual(self.result["fixed"], ["booking"])
        self.build()
        tests = self.search(*self.listed("booking"), code=1)
        self.assertTrue(tests["booking"]["failures"][0]["was_stored"])

    def test_a_lower_threshold_is_no_fix(self):
        self.build()
        self.search("--delay-max=1h", *self.listed("timeout"), code=1)
        tests = self.search(*self.listed("timeout"), code=0, budget="1s")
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
        command = [PARTITA, "test", "--json", "--jobs=1", "--seed=1", "--budget=1h", *words]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as first:
            # The header of the file precedes the first test.
            while not any(it.stat().st_size > 64
                          for it in pathlib.Path().glob(".partita/progress-*")):
                time.sleep(0.01)
            first.send_signal(signal.SIGINT)
            self.assertTrue(json.load(first.stdout)["interrupted"])
        tests = self.search(*words, code=1, budget="5s")
        self.assertTrue(self.result["resumed"])
        self.assertFalse(tests["wrong"]["failures"][0]["was_stored"])
        self.assertEqual(list(pathlib.Path().glob(".partita/progress-*")), [])


class Go(SuiteCase):
    def test_a_module_is_built_searched_and_explained(self):
        write("go.mod", "module shop", "go 1.19")
        write("sub/shop_test.go", GO_TESTS)
        tests = self.search("--", "go", "test", "./...", code=1, budget="10s")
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
        tests = self.search("--", "python3", "-m", "pytest", "tests", code=1)
        self.assert_statuses(tests, {"tests/test_shop.py::" + name: status for name, status in {
            "test_start": "flaky", "test_word[a b]": "stable", "test_word[<&>]": "stable",
            "test_skip": "skipped"}.items()})
        [failure] = tests["tests/test_shop.py::test_start"]["failures"]
        self.assertIn("assert ready", failure["because"])
        self.assertRegex(self.text("why", failure["id"], code=1),
                         r"thread \d+ [^;]* (in|called by) \w+ \(test_shop.py:\d+\)")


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
        tests = self.search("--", "ctest", "--test-dir", "build", code=1, budget="20s")
        self.assert_statuses(tests, {"start": "flaky", "fails": "stable", "variable": "stable"})

    def test_repeated_names_and_timeouts_of_ctest_count(self):
        write("CTestTestfile.cmake", "add_test(same /bin/true)", "subdirs(sub)")
        write("sub/CTestTestfile.cmake", "add_test(same /bin/false)", "add_test(slow /bin/sleep 2)",
              "set_tests_properties(slow PROPERTIES TIMEOUT 1)")
        self.assert_statuses(self.search("--once", "--", "ctest", code=1), {
            "same": "stable", "same (2)": "always failing", "slow": "always failing"})


if __name__ == "__main__":
    unittest.main()
