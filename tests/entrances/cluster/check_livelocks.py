"""check_livelocks.py PARTITA [TEST...]: trials that run away, and those that only wait."""
import json
import unittest

from cluster_case import ClusterCase, write

# After a pause of its machine, it polls for as many ticks of a timer as its argument has.
POLLER = """import os, sys, time
start = time.monotonic()
time.sleep(1)
if time.monotonic() - start > 1.5:
    ticks, last = 0, time.monotonic()
    while ticks < float(sys.argv[1]):
        if time.monotonic() > last + 0.25: ticks, last = ticks + 1, time.monotonic()
        for _ in range(200): os.getppid()
        print('the lock is held, attempt at', time.monotonic(), file=sys.stderr)
        time.sleep(0.001)
"""
PAUSE = "--with=wait 500ms", "--with=fault pause n1", "--with=wait 2s"


class Livelocks(ClusterCase):
    def poll(self, *words, ticks, code):
        write("poll.py", POLLER)
        command = "--", "python3", "-S", "poll.py", ticks
        return json.loads(self.partita(*words, "--json", *command, code=code))

    def test_a_loop_without_progress_is_reported_with_what_it_repeats(self):
        violation = self.poll("run", *PAUSE, ticks="inf", code=1)["violation"]
        self.assertEqual((violation["property"], violation["kind"]), ("recovers", "livelock"))
        self.assertRegex(violation["explanation"], r"printed `the lock is held.*` [\d,]+ times")

    def test_a_program_that_polls_until_a_timer_expires_holds(self):
        self.poll("run", *PAUSE, ticks="40", code=0)

    def test_a_cut_before_the_time_that_the_user_allows_is_inconclusive(self):
        write("loop.py", "import time", "start = time.time()", "time.sleep(1)",
              "while time.time() > start + 2: time.sleep(1e-4)")
        report = json.loads(self.partita("run", *PAUSE, "--set=recovers=10m", "--json", "--",
                                         "python3", "-S", "loop.py", code=4))
        self.assertEqual(report["violation"]["kind"], "livelock")

    def test_a_search_finds_it(self):
        report = self.poll("explore", "--kinds=pause:2s", "--no-shrink", "--no-save", ticks="inf",
                           code=1)
        self.assertEqual(report["violation"]["kind"], "livelock")


class Deadlines(ClusterCase):
    def test_the_trial_that_the_budget_cuts_is_named(self):
        def first(key, *options):
            """From the shortest search in which the trial has begun."""
            reports = (json.loads(self.partita(
                "explore", f"--budget={it}", "--json", "--no-save", *options,
                "--", "sh", "-c", "while :; do :; done", code=4)) for it in ("300ms", "2s", "8s"))
            return next(it[key] for it in reports if it.get(key))
        self.assertEqual([it["name"] for it in first("excuses")], ["cut-trial"])
        self.assertIn("trial did not end",
                      json.dumps(first("first_inconclusive", "--set=no-excuse=cut-trial")))


if __name__ == "__main__":
    unittest.main()
