"""check_loops.py PARTITA [TEST...]: busy waits, long computations, and work that reads clocks."""
import re
import subprocess
import unittest

from cluster_case import ClusterCase, write

PRELUDE = """#define _GNU_SOURCE
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>
pthread_t start(void* (*body)(void*), long argument) {
    pthread_t thread;
    pthread_create(&thread, 0, body, (void*)argument);
    return thread;
}
long milliseconds(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}
atomic_int stop;
__attribute__((noipa)) void* compute(void* rounds) {
    unsigned long state = 1;
    for (long round = 0; round < (long)rounds && !stop; ++round)
        state = state * 2862933555777941757UL + round;
    return (void*)state;
}
"""
# Fails unless a computation of %s rounds ends within a second.
IMPATIENT = """int main(void) {
    struct timespec deadline;
    clock_gettime(CLOCK_REALTIME, &deadline);
    deadline.tv_sec += 1;
    return pthread_timedjoin_np(start(compute, %s), 0, &deadline) != 0;
}
"""
ENDLESS_ROUNDS = "1L << 60"


class LoopCase(ClusterCase):
    def build(self, source):
        write("test.c", PRELUDE + source)
        subprocess.run(["gcc", "-O1", "-g", "-pthread", "test.c", "-o", "test"], check=True)

    def trial(self, *options, code=0):
        return self.text("run", *options, "--", "./test", code=code)

    def site_of_compute(self):
        """Returns the place in the loop of `compute` that a search stores."""
        self.build("int main(void) { pthread_t it = start(compute, %s); usleep(1); stop = 1; "
                   "pthread_join(it, 0); return 1; }" % ENDLESS_ROUNDS)
        report = self.report("explore", "program", "--set=command=./test", "--trials=1",
                             "--jobs=1", "--no-shrink", "--watchdog=2s", code=1)
        place, *marks = report["schedule"]["application"]["parameters"]["loop-sites"].split("/")
        self.assertEqual(marks, ["long", "from-thread-2"])
        return place


class BusyWaits(LoopCase):
    def test_a_thread_that_has_spun_for_long_gets_its_turn(self):
        self.build("""atomic_int step;
                      void* answer(void* it) { while (step != 1); step = 2; return it; }
                      int main(void) { start(answer, 0); sleep(3); step = 1; while (step < 2); }""")
        self.trial()

    def test_turns_count_even_if_the_registers_do_not_show_them(self):
        self.build("""atomic_int turn, total;
                      __attribute__((noipa)) void await(int own) { while (turn != own); }
                      __attribute__((noipa)) int is_done(void) { return ++total > 600; }
                      void* play(void* own) {
                          for (int done = 0; !done; turn = !own) await(!!own), done = is_done();
                          return own;
                      }
                      int main(void) { start(play, 1); play(0); }""")
        self.trial()

    def test_threads_that_spin_for_each_other_are_a_hang(self):
        self.build("""atomic_int one, other;
                      void* answer(void* it) { while (!one); other = 1; return it; }
                      int main(void) { start(answer, 0); while (!other); one = 1; }""")
        self.assertRegex(self.trial(code=1), r"kind: hang .* loops indefinitely")

    def test_a_ticket_lock_holds_after_a_long_stall(self):
        self.build("""atomic_int next, serving;
                      void* work(void* it) {
                          for (int round = 0; round < 3; ++round) {
                              for (const int ticket = next++; serving != ticket;);
                              usleep(1);
                              ++serving;
                          }
                          return it;
                      }
                      int main(void) { start(work, 0); start(work, 0); work(0); }""")
        text = self.trial("--with=stall program at clock_nanosleep #1 for 2400ms")
        self.assertNotIn("not met", text)

    def test_a_thread_that_waits_only_under_a_lock_does_not_starve_another(self):
        self.build("""#include <semaphore.h>
                      pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
                      sem_t asked, answered, started;
                      int rounds;
                      void* help(void* it) { for (;;) sem_wait(&asked), sem_post(&answered); }
                      void* work(void* it) {
                          for (; rounds < 1000; ++rounds) {
                              pthread_mutex_lock(&lock);
                              sem_post(&started), sem_post(&asked), sem_wait(&answered);
                              pthread_mutex_unlock(&lock);
                          }
                          return it;
                      }
                      int main(void) {
                          start(help, 0), start(work, 0), sem_wait(&started);
                          pthread_mutex_lock(&lock);
                          return rounds > 10;
                      }""")
        self.trial()

    def test_time_passes_for_a_thread_that_only_changes_files(self):
        self.build("""long rounds;
                      void* churn(void* it) {
                          for (;; ++rounds) close(creat("scratch", 0600)), unlink("scratch");
                      }
                      int main(void) { start(churn, 0); usleep(400000); return rounds > 30000; }""")
        self.trial()


class Computations(LoopCase):
    def test_a_pause_in_a_finite_loop_does_not_decide_the_verdict(self):
        site = self.site_of_compute()
        self.build(IMPATIENT % "1000000")
        self.trial()
        self.trial(f"--set=loop-sites={site}/working")
        self.trial(f"--set=loop-sites={site}/long/from-thread-3")
        self.trial(f"--set=loop-sites={site}/long/from-thread-0", code=2)
        text = self.trial(f"--set=loop-sites={site}/long", code=4)
        self.assertIn("paused thread 2 in a loop that may be finite in compute", text)
        self.assertIn("no-excuse=loop-pause", text)
        self.trial(f"--set=loop-sites={site}/long", "--set=no-excuse=loop-pause", code=1)
        # A stored counterexample of an earlier release has this mark.
        self.trial(f"--set=loop-sites={site}/counting", code=1)

    def test_pauses_do_not_use_up_the_bound_where_work_takes_time(self):
        site = self.site_of_compute()
        self.build(IMPATIENT.replace("+= 1", "+= 1000") % "1000000")
        self.trial(f"--set=loop-sites={site}/working", "--set=work-time=on", "--set=recovers=10s")

    def test_a_wait_for_a_stalled_thread_does_not_slow_later_work_in_the_same_code(self):
        self.build("""void* end(void* it) { usleep(1); stop = 1; return it; }
                      void* idle(void* it) { sleep(1000); return it; }
                      int main(void) {
                          start(idle, 0), usleep(100), start(end, 0), usleep(100);
                          compute((void*)(%s));
                          stop = 0;
                          const long begin = milliseconds();
                          compute((void*)5000);
                          return milliseconds() - begin > 100;
                      }""" % ENDLESS_ROUNDS)
        text = self.trial("--set=work-time=on",
                          "--with=stall program thread 3 at clock_nanosleep #1 for 50ms")
        self.assertNotIn("not met", text)

    def test_an_endless_computation_is_a_hang(self):
        self.build("int main(void) { milliseconds(); compute((void*)(%s)); }" % ENDLESS_ROUNDS)
        self.assertRegex(self.trial("--watchdog=2s", code=1), r"kind: hang .* in compute")

    def test_a_calibration_ends(self):
        self.build("""int main(void) {
                          for (long rounds = 1000;; rounds *= 2) {
                              const long before = milliseconds();
                              compute((void*)rounds);
                              if (milliseconds() - before > 1500) return 0;
                          }
                      }""")
        self.trial("--watchdog=2s")
        self.assertIn("supported", self.text("doctor", "--watchdog=2s", "--", "./test"))

    def test_short_work_that_reads_the_clock_has_only_short_pauses(self):
        self.build("""int main(void) {
                          long gap = 0;
                          for (long item = 0, last = milliseconds(); item < 500000; ++item) {
                              const long time = milliseconds();
                              if (time - last > gap) gap = time - last;
                              last = time;
                          }
                          dprintf(2, "gap %ld\\n", gap);
                      }""")
        self.assertLessEqual(int(re.findall(r"gap (\d+)", self.trial("--set=logs=on"))[0]), 2)

    def test_short_work_that_polls_has_only_short_pauses(self):
        self.build("""int main(void) {
                          const long begin = milliseconds();
                          for (int item = 0; item < 1000; ++item) poll(0, 0, 0);
                          return milliseconds() - begin > 100;
                      }""")
        self.trial()


if __name__ == "__main__":
    unittest.main()
