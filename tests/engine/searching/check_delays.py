"""check_delays.py PARTITA [TEST...]: the least delay of a failure, and the threshold."""
import re
import subprocess
import unittest

from cluster_case import ClusterCase, write
from seeds import ENOUGH_TRIALS, FIRST_SEED, trials_for

PRELUDE = """#include <pthread.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>
volatile int is_ready, seats = 1;
void* prepare(void* unused) {
    is_ready = 1;
    return unused;
}
int is_late(int microseconds) {
    pthread_t thread;
    pthread_create(&thread, 0, prepare, 0);
    usleep(microseconds);
    const int result = !is_ready;
    pthread_join(thread, 0);
    return result;
}
void* book(void* unused) {
    if (seats > 0)
        seats = seats - 1;
    return unused;
}
int is_overbooked(void) {
    pthread_t threads[2];
    for (int i = 0; i < 2; ++i) pthread_create(threads + i, 0, book, 0);
    for (int i = 0; i < 2; ++i) pthread_join(threads[i], 0);
    return seats != 0;
}
"""
WAITS = """#include <linux/futex.h>
#include <sys/syscall.h>
void* announce(void* word) {
    *(volatile int*)word = 1;
    syscall(SYS_futex, word, FUTEX_WAKE, 1);
    return 0;
}
int times_out(int microseconds) {
    pthread_t thread;
    volatile int word = 0;
    pthread_create(&thread, 0, announce, (void*)&word);
    syscall(SYS_futex, &word, FUTEX_WAIT, 0, &(struct timespec){0, microseconds * 1000});
    const int result = !word;
    pthread_join(thread, 0);
    return result;
}
void* wait_in_slices(void* unused) {
    int word = 0;
    for (;;) syscall(SYS_futex, &word, FUTEX_WAIT, 0, &(struct timespec){0, 4000000});
}
"""
HANDLERS = """#include <setjmp.h>
#include <signal.h>
#include <stdlib.h>
sigjmp_buf start;
void give_up(int number) { abort(); }
void recover(int number) { siglongjmp(start, 1); }
void fault(void (*handler)(int)) {
    signal(SIGSEGV, handler);
    if (sigsetjmp(start, 1) == 0) *(volatile int*)0 = 1;
}
"""


class DelayCase(ClusterCase):
    def build(self, body, definitions=""):
        write("test.c", PRELUDE + definitions + "int main(void) { %s }" % body)
        subprocess.run(["gcc", "-g", "-pthread", "test.c", "-o", "test"], check=True)

    def search(self, *options, code, trials=200):
        bound = trials if "--keep-going" in options else trials_for(code, trials)
        return self.report("explore", "program", "--set=command=./test", f"--trials={bound}",
                           "--jobs=1", *options, code=code)


class Delays(DelayCase):
    def test_a_race_with_a_sleep_needs_that_sleep(self):
        self.build("return is_late(3000);")
        for options in [], ["--no-shrink"]:
            self.assertIn(self.search(*options, code=1)["delay_min_us"], range(3000, 3300))
        text = self.partita("explore", "--seed=1", "--jobs=1", "--", "./test", code=1)
        self.assertRegex(text, r"for 5ms\nfails with a delay of 3(\.\d)? ms or more")

    def test_a_missed_timeout_is_listed_and_its_replay_fails(self):
        self.build("return is_late(200000);")
        report = self.search(code=0)
        self.assertEqual((report["trials"], report["counterexamples"]), (200, []))
        [entry] = report["sensitive_to_time"]
        self.assertIn(entry["delay_min_us"], range(200000, 220000))
        write("late.schedule", *entry["replay"].splitlines()[1:-1])
        self.report("run", "late.schedule", code=1)

    def test_the_option_moves_the_threshold(self):
        self.build("return is_late(200000);")
        self.search("--delay-max=1s", code=1)
        self.assertIn("reproduces", self.text("regress", code=1))
        self.build("return is_late(3000);")
        self.assertEqual(len(self.search("--delay-max=1ms", code=0)["sensitive_to_time"]), 1)

    def test_a_timeout_does_not_hide_a_race_with_the_same_message(self):
        self.build("return is_late(200000) | is_overbooked();")
        self.assertLess(self.search(code=1)["delay_min_us"], 10)

    def test_a_search_that_keeps_going_has_bugs_and_sensitive_failures(self):
        self.build("return is_late(200000) ? 3 : is_overbooked();")
        report = self.search("--keep-going", trials=400, code=1)
        self.assertEqual([it["delay_min_us"] < 10 for it in report["bugs"]], [True])
        self.assertEqual(len(report["sensitive_to_time"]), 1)

    def test_two_tests_that_fail_in_one_trial_are_no_third_bug(self):
        self.build("""const int one = is_overbooked(), other = is_late(1000);
                      if (one) puts("--- FAIL: TestSeats (0.00s)");
                      if (other) puts("--- FAIL: TestStart (0.00s)");
                      return one || other;""")
        bugs = self.search("--keep-going", code=1)["bugs"]
        names = [re.findall(r"Test\w+", it["violation"]["explanation"]) for it in bugs]
        self.assertEqual(sorted(names), [["TestSeats"], ["TestStart"]])

    def test_a_crash_and_a_deadlock_fail_at_any_delay(self):
        for statement in ("*(volatile int*)0 = 1",
                          "if (fork() == 0) *(volatile int*)0 = 1; wait(0); return 1",
                          "pthread_mutex_t lock = {0}; for (;;) pthread_mutex_lock(&lock)"):
            with self.subTest(statement=statement):
                self.build("if (is_late(200000)) { %s; }" % statement)
                self.assertGreaterEqual(self.search(code=1)["delay_min_us"], 200000)

    def test_a_bad_access_fails_at_any_delay_unless_its_handler_recovers(self):
        for statement, code in (("fault(give_up)", 1),
                                ("if (fork() == 0) fault(give_up); wait(0); return 1", 1),
                                ("fault(recover); abort()", 0)):
            with self.subTest(statement=statement):
                self.build("if (is_late(200000)) { %s; }" % statement, HANDLERS)
                self.assertEqual(len(self.search(code=code)["sensitive_to_time"]), 1 - code)

    def test_a_fixed_program_is_not_blamed_for_its_timeout(self):
        self.build("return is_late(3000);")
        self.search(code=1)
        self.build("return is_late(100000);")
        self.text("regress")

    def test_a_sleep_of_ten_milliseconds_is_a_finding_unless_the_option_is_given(self):
        self.build("return is_late(10000);")
        self.assertEqual(self.search(code=1)["sleep_us"], 10000)
        [entry] = self.search("--delay-max=5ms", code=0)["sensitive_to_time"]
        self.assertEqual(entry["sleep_us"], 10000)

    def test_a_timeout_of_ten_milliseconds_is_only_listed(self):
        self.build("return times_out(10000);", WAITS)
        report = self.search(code=0)
        self.assertEqual((len(report["sensitive_to_time"]), report["delay_max_us"]), (1, 5000))

    def test_the_default_allows_for_two_time_slices(self):
        self.build("pthread_t thread; pthread_create(&thread, 0, wait_in_slices, 0);"
                   "return times_out(10000);", WAITS)
        self.assertEqual(self.search(code=1)["delay_max_us"], 13000)
        self.assertEqual(self.search("--delay-max=5ms", code=0)["delay_max_us"], 5000)

    def test_the_slices_of_one_failure_do_not_count_for_another(self):
        self.build("if (times_out(8000)) return 3; pthread_t thread;"
                   "pthread_create(&thread, 0, wait_in_slices, 0);"
                   "pthread_create(&thread, 0, book, 0); usleep(60000); return seats;", WAITS)
        # Half of the seeds meet both failures. Which ones depends on the C library.
        for seed in range(1, 41):
            text = self.text("explore", f"--seed={seed}", "--trials=300", "--jobs=1", "--no-save",
                             "--", "./test")
            delays = re.findall(r"of (\d+)[.\d]* ms or more, which is above (\d+) ms", text)
            if len(delays) > 1:
                break
        self.assertEqual(delays, [("8", "5"), ("60", "13")])

    def test_a_campaign_lists_the_sensitive_failure_of_each_seed(self):
        self.build("return is_late(200000);")
        write("two.campaign", "explore program --set command=./test --trials 200 --seeds 1..2")
        self.assertRegex(self.text("campaign", "run", "two.campaign", "--jobs=1"),
                         f"seed {FIRST_SEED} fails .* because: .* replay: .* "
                         f"seed {FIRST_SEED + 1} fails .* replay: ")

    def test_a_replay_keeps_the_watchdog(self):
        self.assertRegex(self.text("run", "--watchdog=1h", "--", "false", code=1),
                         "replay: .* --watchdog ")

    def test_a_cluster_keeps_its_long_stalls(self):
        self.build("if (is_late(200000)) return 1; sleep(1000);")
        file = self.cluster("node db: ./test", "client: sleep 5", "faults: stall")
        report = self.report("explore", file, "--jobs=1", code=1)
        self.assertNotIn("sensitive_to_time", report)

    def test_a_campaign_has_the_threshold(self):
        self.build("return is_late(200000);")
        write("usual.campaign", "explore program --set command=./test --trials 200")
        self.assertIn("sensitive to time",
                      self.text("campaign", "run", "usual.campaign", "--jobs=1"))
        write("strict.campaign", "explore program --set command=./test --delay-max 1s "
                                 f"--trials {ENOUGH_TRIALS}")
        self.text("campaign", "run", "strict.campaign", "--jobs=1", code=1)

    def test_a_process_with_one_thread_is_not_held_at_its_exit(self):
        self.build("if (fork() == 0) _exit(0); sleep(3); return waitpid(-1, 0, WNOHANG) <= 0;")
        report = self.search(code=0)
        self.assertNotIn("exit_group", str(report["sensitive_to_time"]))

    def test_the_printed_bound_is_the_step_that_the_search_has_reached(self):
        self.build("is_late(1);")
        for trials, bound in (5, "1ms each, and 1ms"), (60, "7500ms each, and 20s"):
            self.assertIn(f"up to {bound} in a trial",
                          self.text("explore", f"--trials={trials}", "--jobs=1", "--", "./test"))

    def test_why_names_both_operations(self):
        self.build("return is_late(3000);")
        write("late.schedule", 'app program command="./test"',
              "stall program thread 2 at start #1 for 5ms")
        paragraph = re.search("The order of two.*?disappears.*?test.c:\\d+",
                              self.text("why", "late.schedule", code=1))[0]
        operations = re.findall(r"thread (\d) stalls for \w+ in (\w+) \(test.c:(\d+)", paragraph)
        self.assertEqual(operations, [("2", "prepare", "7"), ("1", "is_late", "14")])


if __name__ == "__main__":
    unittest.main()
