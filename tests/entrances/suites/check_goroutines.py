"""check_goroutines.py PARTITA [TEST...]: goroutines that can never continue, and those that can.

It uses the Go in PATH. Run it with a new release before go_layout.cpp accepts that.
"""
import os
import re
import subprocess
import unittest

from case import PARTITA
from cluster_case import write
from suite_case import SuiteCase

HEADER = """package shop
import ("context"; "os"; "os/signal"; "runtime"; "sync"; "syscall"; "testing"; "time")
var _ = []any{context.Canceled, os.Exit, signal.Stop, runtime.GC, sync.NewCond, syscall.Kill}
type shelf struct { guard sync.RWMutex; lock sync.Mutex; group sync.WaitGroup; owner *int }
func tick() { for range time.Tick(time.Millisecond) {} }"""
FIRST_LINE = len(HEADER.splitlines()) + 1

# The name of each test, and the statement that blocks permanently.
WAITS = {
    "Receive": "<-make(chan int)",
    "Send": "make(chan int) <- 1",
    "Select": "select { case <-make(chan int): case make(chan int) <- 1: }",
    "Nil": "var none chan int; <-none",
    "Mutex": "s := new(shelf); s.lock.Lock(); s.lock.Lock()",
    "Writer": "s := new(shelf); s.guard.RLock(); s.guard.Lock()",
    "Reader": "s := new(shelf); s.guard.Lock(); s.guard.RLock()",
    "Group": "s := new(shelf); s.group.Add(1); s.group.Wait()",
    "Condition": "c := sync.NewCond(new(sync.Mutex)); c.L.Lock(); c.Wait()",
}
# Each waits long for `done`, which only one kind of reference can still reach.
LATER = "time.Sleep(5 * time.Second)"
WAKERS = {
    "Sleeper": f"go func() {{ {LATER}; close(done) }}()",
    "Timer": "time.AfterFunc(5*time.Second, func() { close(done) })",
    "Context": "c, end := context.WithTimeout(context.Background(), 5*time.Second);"
               "defer end(); go func() { <-c.Done(); close(done) }()",
    "Chain": "next := make(chan chan int); go func() { next <- done }();"
             f"go func() {{ {LATER}; close(<-next) }}()",
    "Buffer": "box := make(chan chan int, 1); box <- done;"
              f"go func() {{ {LATER}; close(<-box) }}()",
    "Deferred": f"go func() {{ defer close(done); {LATER} }}()",
    "Pipe": "r, w, _ := os.Pipe(); go func() { r.Read(make([]byte, 1)); close(done) }();"
            f"go func() {{ {LATER}; w.Close() }}()",
    "Signal": "s := make(chan os.Signal, 1); signal.Notify(s, syscall.SIGUSR1);"
              "go func() { <-s; close(done) }();"
              f"go func() {{ {LATER}; syscall.Kill(os.Getpid(), syscall.SIGUSR1) }}()",
    "Finalizer": "runtime.SetFinalizer(new(shelf), func(*shelf) { close(done) });"
                 f"go func() {{ {LATER}; runtime.GC() }}()",
    "Lock": "s := new(shelf); s.lock.Lock(); go func() { s.lock.Lock(); close(done) }();"
            f"go func() {{ {LATER}; s.lock.Unlock() }}()",
    "Condition": "c := sync.NewCond(new(sync.Mutex)); c.L.Lock();"
                 "go func() { c.Wait(); close(done) }();"
                 f"go func() {{ {LATER}; c.L.Lock(); c.Signal(); c.L.Unlock() }}()",
}


class GoCase(SuiteCase):
    def module(self, bodies, *more):
        """Writes one test on each line."""
        write("go.mod", "module shop", "go 1.19")
        write("shop_test.go", HEADER,
              *(f"func Test{name}(t *testing.T) {{ {body} }}" for name, body in bodies.items()),
              *more)

    def assert_lines(self, tests, status, names):
        self.assert_statuses(tests, {"Test" + it: status for it in names})
        for line, name in enumerate(names, FIRST_LINE):
            self.assertRegex(tests["Test" + name]["failures"][0]["because"],
                             rf"goroutine \d+ waits \(.*\) in shop\.\S+ \(shop_test\.go:{line}\)")


class Deadlocks(GoCase):
    def test_each_kind_of_wait_is_found_next_to_a_ticker(self):
        self.module({name: "go tick();" + it for name, it in WAITS.items()})
        tests = self.search("--", "go", "test", "-vet=off", code=1, trials=1)
        self.assert_lines(tests, "always failing", WAITS)
        self.assertEqual({it["failures"][0]["violation"]["kind"] for it in tests.values()},
                         {"deadlock"})

    def test_a_long_wait_that_can_end_is_none(self):
        self.module({name: f"done := make(chan int); {it}; <-done" for name, it in WAKERS.items()})
        subprocess.run(["go", "test", "-c", "-o", "built"], check=True)
        natives = [subprocess.Popen(["./built", f"-test.run=^Test{it}$", "-test.timeout=1m"],
                                    stdout=subprocess.DEVNULL) for it in WAKERS]
        tests = self.search("--delay-max=off", "--", "./built", code=0, trials=10)
        self.assertEqual([it.wait() for it in natives], [0] * len(WAKERS))
        self.assert_statuses(tests, {"Test" + it: "stable" for it in WAKERS})

    def test_a_search_names_both_sides(self):
        self.module({"Count": "s := new(shelf); go add(s); s.guard.RLock(); s.guard.RLock();"
                              "s.guard.RUnlock(); s.guard.RUnlock()"},
                    "func add(s *shelf) { s.guard.Lock(); s.guard.Unlock() }")
        tests = self.search("--", "go", "test", code=1)
        self.assert_lines(tests, "flaky", ["Count"])
        self.assertIn(f"shop.add (shop_test.go:{FIRST_LINE + 1})",
                      tests["TestCount"]["failures"][0]["because"])
        self.assert_replays(tests["TestCount"])

    def test_a_hang_and_a_timeout_name_the_line_too(self):
        self.module({"Global": "<-never"}, "var never = make(chan int)")
        self.assertIn(f"shop.TestGlobal (shop_test.go:{FIRST_LINE})",
                      self.text("test", "--once", "--set=recovers=3m", "--", "go", "test", code=4))
        [failure] = self.search("--once", "--", "go", "test", "-timeout=2s",
                                code=1)["TestGlobal"]["failures"]
        self.assertRegex(failure["because"], rf"timed out .*shop_test\.go:{FIRST_LINE}\)")

    def test_a_hang_in_a_system_call_is_not_blamed_on_an_idle_worker(self):
        self.module({"Read": "go func() { <-jobs }(); var ends [2]int; syscall.Pipe(ends[:]);"
                             "syscall.Read(ends[0], make([]byte, 1))"}, "var jobs = make(chan int)")
        self.assertIn("in read on a pipe",
                      self.text("test", "--once", "--set=recovers=5s", "--", "go", "test", code=4))


class Misuses(GoCase):
    def test_one_counts_at_any_delay_unless_the_test_has_only_logged_it(self):
        late = "c := make(chan int, 1); go func() { c <- 1 }();" \
               "select { case <-c: case <-time.After(50*time.Millisecond): %s }"
        self.module({"Late": late % 'print("waiting"); close(c); time.Sleep(time.Minute)',
                     "Logged": 'println("panic: send on closed channel");' + late % "t.FailNow()"})
        self.assert_statuses(self.search("--", "go", "test", code=1, trials=150),
                             {"TestLate": "flaky", "TestLogged": "sensitive to time"})


class Leaks(GoCase):
    def test_each_kind_of_wait_fails_the_run(self):
        self.module({name: f"go func() {{ {it} }}(); time.Sleep(time.Millisecond)"
                     for name, it in WAITS.items()})
        tests = self.search("--", "go", "test", "-vet=off", code=1, trials=5)
        self.assert_lines(tests, "leaks goroutines", WAITS)
        self.assertNotIn("goroutine-leak", [it["name"] for it in self.result["excuses"]])
        self.assert_replays(tests["TestMutex"])
        strict = "--set=no-excuse=goroutine-leak", "--", "go", "test", "-run=Receive|Send"
        tests = self.search(*strict, code=1, trials=5)
        self.assertEqual(tests.pop("*")["status"], "always failing")
        self.assert_lines(tests, "always failing", ["Receive", "Send"])

    def test_a_stored_one_can_be_allowed_or_skipped_until_it_is_fixed(self):
        body = "c := make(chan int, %d); go func() { c <- 1 }(); time.Sleep(time.Millisecond)"
        self.module({"Send": body % 0})
        command = "test", "--trials=5", "--", "go", "test"
        self.assertIn("leaks goroutines: TestSend", self.text(*command, code=1))
        self.text("regress", code=1)
        self.assertIn("leaks goroutines: TestSend", self.text(*command, code=1))
        for option in "--allow-leaks", "--skip-known":
            self.assertIn("left blocked permanently", self.text("test", option, *command[1:]))
        self.module({"Send": body % 1})
        self.assertIn("fixed: TestSend", self.text(*command))

    def test_a_deadlock_that_go_reports_itself_has_the_line_of_its_test(self):
        self.module({"Stuck": "<-make(chan int)"})
        subprocess.run(["go", "test", "-vet=off", "-c", "-o", "stuck"], check=True)
        self.assertRegex(self.text("test", "--once", "--", "./stuck", code=1),
                         r"asleep.*TestStuck \(shop_test.go:\d+\)")

    def test_a_known_one_hides_no_other_of_its_test(self):
        old = "go func() { <-make(chan int) }(); racy(); time.Sleep(time.Millisecond)"
        self.module({"Two": old}, "func racy() {}")
        command = "--seed=2", "--trials=200", "--", "go", "test"
        self.text("test", *command, code=1)
        self.text("test", "--skip-known", *command)
        self.module({"Two": old}, "func racy() { c := make(chan int); go func() { c <- 1 }();"
                    "select { case <-c: case <-time.After(time.Millisecond): } }")
        self.assertIn("racy.func1", self.text("test", "--skip-known", *command, code=1))

    def test_a_search_finds_one_and_spares_an_idle_worker(self):
        self.module({"Orders": "a, b := new(shelf), new(shelf); go both(a, b); go both(b, a);"
                               "time.Sleep(time.Millisecond)",
                     "Worker": "go func() { for do := range jobs { do() } }(); jobs <- func() {}"},
                    "func both(a, b *shelf) { a.lock.Lock(); b.lock.Lock();"
                    "b.lock.Unlock(); a.lock.Unlock() }", "var jobs = make(chan func())")
        tests = self.search("--", "go", "test", code=1)
        self.assert_statuses(tests, {"TestOrders": "leaks goroutines", "TestWorker": "stable"})
        [failure] = tests["TestOrders"]["failures"]
        self.assertIn(f"shop.both (shop_test.go:{FIRST_LINE + 2})", failure["because"])
        self.assert_replays(tests["TestOrders"])

    def test_a_worker_that_stops_the_world_is_none(self):
        self.module({"Statistics": "go func() { for range time.Tick(time.Millisecond) {"
                                   "runtime.ReadMemStats(new(runtime.MemStats)) } }();"
                                   "time.Sleep(1500 * time.Microsecond)"})
        self.assert_statuses(self.search("--", "go", "test", code=0, trials=100),
                             {"TestStatistics": "stable"})

    def test_a_check_that_is_skipped_is_named(self):
        self.module({"Large": "pointers = make([]*int, 10<<20); go func() { <-make(chan int) }();"
                              "time.Sleep(time.Millisecond)"}, "var pointers []*int")
        self.assertIn("because of more than 64 MiB of memory",
                      self.text("test", "--trials=3", "--", "go", "test"))
        self.text("test", "--once", "--set=no-excuse=goroutine-check", "--", "go", "test", code=4)

    def test_a_program_that_cannot_be_read_says_so(self):
        self.module({"Nothing": ""})
        subprocess.run(["go", "test", "-c", "-o", "built"], check=True)
        subprocess.run(["go", "test", "-c", "-o", "stripped", "-ldflags=-w"], check=True)
        with open("built", "rb") as source, open("future", "wb") as target:
            target.write(re.sub(rb"go1\.\d\d", b"go1.99", source.read()))
        os.chmod("future", 0o755)
        for program, reasons in {"built": [], "stripped": ["no debugging information"],
                                 "future": ["knows only Go"]}.items():
            self.search("--", "./" + program, code=0, trials=5)
            lines = [it for it in self.result["not_tried"] if it.startswith("goroutines")]
            self.assertEqual(len(lines), len(reasons))
            for line, reason in zip(lines, reasons):
                self.assertIn(reason, line)


class Causes(GoCase):
    def test_tests_with_one_cause_share_a_row_without_their_log(self):
        self.module({"A": 'connect(t, "a")', "B": 'connect(t, "b")', "C": 't.Fatal("refused")'},
                    "func connect(t *testing.T, name string) {", 't.Log("dialling", name)',
                    't.Fatal("refused") }')
        text = subprocess.run([PARTITA, "test", "--seed=1", "--trials=1", "--", "go", "test"],
                              capture_output=True, text=True).stdout
        self.assertEqual(
            re.findall(r"(?m)^(?:always failing|    because|  with the same cause): (.*)", text),
            ["TestB", f"refused at shop_test.go:{FIRST_LINE + 5}", "TestA",
             "TestC", f"refused at shop_test.go:{FIRST_LINE + 2}"])
        self.assertIn("verdict: violated: 3 always failing", text)

    def test_deadlocks_behind_one_helper_keep_their_rows(self):
        self.module({"A": "wait(nil)", "B": "wait(make(chan int))"},
                    "func wait(done chan int) { <-done }")
        text = self.text("test", "--trials=1", "--", "go", "test", code=1)
        self.assertEqual(re.findall(r"always failing: (\w+)", text), ["TestA", "TestB"])


if __name__ == "__main__":
    unittest.main()
