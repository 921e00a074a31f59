"""check_waiting_steps.py PARTITA [TEST...]: `op ... within=` and `verify` wait for the servers."""
import pathlib
import re
import unittest

from cluster_case import ClusterCase, write

# A set that answers with an error for the seconds in its first argument after a restart. With a
# second argument, it seems empty during its second run.
STORE = """import os, sys, time
runs, log = (os.open(it, os.O_RDWR | os.O_CREAT | os.O_APPEND) for it in ('runs', 'log'))
run, start = len(os.read(runs, 999)), time.monotonic()
os.write(runs, b'x')
for it in map(eval, sys.stdin):
    if it['f'] == 'add': os.write(log, b'%d,' % it['value'])
    numbers = '' if run == 1 and sys.argv[2:] else open('log').read()[:-1]
    is_starting = run and time.monotonic() < start + int(sys.argv[1])
    print('{"error":"starting"}' if is_starting else '{"value":[%s]}' % numbers, flush=True)
"""
# Only the server b has the value 1, and only for five seconds.
LAGGING_ADAPTER = """import sys, time
start = time.monotonic()
for it in map(eval, sys.stdin):
    has_value = it['server'] == 'b' and it['key'] == 1 and time.monotonic() < start + 5
    print('{"value":1}' if has_value else '{}', flush=True)
"""
RESTART = "fault kill db", "fault restart db"


class StoreCase(ClusterCase):
    def store(self, arguments, *lines):
        write("store.py", STORE)
        return self.cluster("workload: set", f"adapter db: python3 -S store.py {arguments}",
                            "faults: kill", *lines)

    def lines(self, file, *steps):
        return write("a.schedule", f"app processes cluster={file}", *steps)

    def drawn_text(self, *options):
        pathlib.Path("trials").unlink(missing_ok=True)
        self.report("explore", self.store("1"), "--trials=16", "--trial-log=trials", *options)
        return pathlib.Path("trials").read_text()


class Within(StoreCase):
    def adds(self, file, *steps):
        return re.findall(r"returns \S+ \S+ process \d+ add (\d+) : (\w+)",
                          self.text("logs", self.lines(file, *steps)))

    def test_each_attempt_has_a_new_value_and_the_next_step_waits(self):
        self.assertEqual(
            self.adds(self.store("1"), *RESTART, "op add 1 within=9s", "op add 2 client=2"),
            [("1", "unknown"), *((str(500001 + it), "unknown") for it in range(3)),
             ("500004", "ok"), ("2", "ok")])

    def test_the_steps_go_on_when_the_time_is_over(self):
        adds = self.adds(self.store("5"), *RESTART, "op add 1 within=1s", "op add 2 client=2")
        self.assertEqual(adds[-1], ("2", "unknown"))

    def test_it_does_not_wait_for_a_server_that_is_down(self):
        self.assertEqual(self.adds(self.store("0"), "fault kill db", "op add 1 within=9s"),
                         [("1", "fail")])

    def test_a_bad_time_is_refused(self):
        for time in "0s", "31s", "soon":
            self.assertIn("at most 30s", self.text(
                "run", self.lines(self.store("0"), f"op add 1 within={time}"), code=2))

    def test_a_search_waits_unless_that_would_exceed_a_given_length(self):
        self.assertIn("within=", self.drawn_text())
        self.assertNotIn("within=", self.drawn_text("--without=pace"))
        self.assertNotIn("within=", self.drawn_text("--kinds=kill:1s"))

    def test_a_shrink_drops_the_option(self):
        failing = self.lines(self.store("0 forgets"), "op add 1 within=9s", *RESTART)
        text = self.text("shrink", failing, code=1)
        self.assertRegex(text, "after: .* op add 1 fault")


class Verify(StoreCase):
    def test_it_sees_what_the_next_restart_repairs(self):
        file, begin = self.store("0 forgets"), ("op add 1", "wait 1s", *RESTART, "wait 1s")
        self.report("run", self.lines(file, *begin, *RESTART))
        report = self.report("run", self.lines(file, *begin, "verify", *RESTART), code=1)
        self.assertEqual(report["violation"]["kind"], "lost element")

    def test_it_has_no_effect_if_no_recovery_is_required(self):
        steps = "op add 1", "wait 1s", *RESTART, "wait 1s", "verify", *RESTART
        self.report("run", self.lines(self.store("0 forgets", "recovers: off"), *steps))

    def test_a_shrink_cuts_the_rounds_after_it(self):
        rounds = (*RESTART, "wait 1s", "verify") * 20
        failing = self.lines(self.store("0 forgets"), "verify", "op add 1", "wait 1s", *rounds)
        self.assertRegex(self.text("shrink", failing, code=1), r"after: [12] faults? and [123] ")

    def test_a_server_may_start_slowly_or_be_down(self):
        self.report("run", self.lines(self.store("40"), "op add 1", "wait 1s", *RESTART, "verify",
                                      "fault kill db", "verify"))

    def test_a_later_deviation_still_fires(self):
        self.report("run", self.lines(self.store("0 forgets"), "op add 1", "verify", "op add 2",
                                      "wait 1s", "kill db at write log #2 for 1ms"), code=1)

    def test_a_replica_may_still_show_an_update_that_a_power_loss_may_take(self):
        write("adapter.py", LAGGING_ADAPTER)
        file = self.cluster("node a: sleep 9999", "node b: sleep 9999", "ready a: true",
                            "ready b: true", "workload: kv sequential settle=10s functions=put,get",
                            "adapter: python3 -S adapter.py", "durable: after 2s")
        lose = "fault crash a", "fault restart a", "wait 1s", "verify"
        self.report("run", self.lines(file, "op put 1 1", "wait 1s", *lose))
        self.report("run", self.lines(file, "op put 1 1", "wait 3s", *lose), code=1)

    def test_a_search_draws_it(self):
        self.assertIn('"verify"', self.drawn_text())
        self.assertNotIn('"verify"', self.drawn_text("--without=verify"))


if __name__ == "__main__":
    unittest.main()
