"""The order of starts, health checks, restarts, and templates in images."""
import unittest

from cluster_case import write
from image_case import IDLE, ImageCase, script

LISTEN = "nc -ll -p 7 -e echo hello"
# Exits when it loses the server a.
FOLLOW = "while nc a 7 </dev/null >/dev/null; do sleep 1; done; exit 1"


class Order(ImageCase):
    def test_servers_start_when_those_before_them_are_started_ready_or_done(self):
        times = self.account(self.machines(
            "node a: sh -c 'sleep 3; touch /up; " + LISTEN + "'",
            "health a: --interval=2s --retries=2 test -e /up",
            "task fill: sleep 5", "after fill: a", "node late: sleep 1000", "after late: fill",
            "node early: sleep 1000", "after early: a started",
            "post-start late: --user=shop id -u"))
        starts = [times[it][0]
                  for it in ("early starts", "a is ready", "fill starts", "late starts")]
        self.assertEqual([round(it, 1) for it in starts], [0.2, 4, 4.2, 9.4])
        self.assertIn("late prints 70", times)

    def test_the_health_check_of_the_image_has_its_start_period(self):
        health = {"Test": ["CMD-SHELL", "test -e /up"], "StartPeriod": 60 * 10**9}
        lines = ["node a: sh -c 'sleep 7; touch /up; " + LISTEN + "'"]
        self.assertEqual(self.account(self.machines(*lines, Healthcheck=health))["a is ready"],
                         [10])
        self.assertNotIn("a is ready",
                         self.account(self.machines(*lines, "health a: off", Healthcheck=health)))

    def test_the_set_up_fails_if_an_awaited_server_is_unhealthy_or_a_task_fails(self):
        for lines, reason in [
                (["node a: sleep 1000", "health a: --retries=2 false", "node b: sleep 1000",
                  "after b: a"], "`false` on a failed 2 times in a row"),
                (["task a: false", "node b: sleep 1000"], "a exited with code 1"),
                (["task a: sleep 100000", "node b: sleep 1000"],
                 "`sleep 100000` on a had not ended"),
                (["node a: sleep 1000", "post-start a: false"], "`false` on a exited with code 1")]:
            self.assertIn(reason, self.text("run", self.machines(*lines), code=4))

    def test_a_task_that_has_done_its_work_in_the_set_up_stays_down(self):
        cluster = self.machines("task a: echo once", "node b: sleep 1000")
        self.assertEqual(self.lines(cluster, "--with=fault kill b"), ["a once"])
        self.assertIn("expected b", self.refusal("run", cluster, "--with=fault kill a"))

    def test_a_spared_server_has_no_faults(self):
        cluster = self.machines("node a: sleep 1000", "node b: sleep 1000", "spare: a")
        self.assertIn("a", self.refusal("run", cluster, "--with=fault kill a"))
        self.partita("run", cluster, "--with=fault kill n1", "--nodes=1")

    def test_mistakes(self):
        for lines, reason in [
                (["after a: b", "after b: a"], "the `after` lines have a cycle"),
                (["after a: b ready"], "b has no health check"),
                (["after a: b done"], "b is never done"),
                (["restart a: sometimes"], "expected `restart [NAME]: no|always|on-failure[:N]`"),
                (["health a: true", "ready a: true"], "has `health` and `ready`"),
                (["health a: --interval=0s true"], "at least 1ms"),
                (["address a: 10.1.1.1", "address b: 10.1.1.1"], "a has that address too"),
                (["spare: c"], "expected the NAME of a line `node NAME: COMMAND`")]:
            cluster = self.cluster("node a: sleep 1000", "node b: sleep 1000", *lines)
            self.assertIn(reason, self.refusal("run", cluster))


class Restarts(ImageCase):
    def pair(self, *lines, follower=FOLLOW):
        return self.machines(f"node a: sh -c '{LISTEN}'", f"node b: sh -c '{follower}'",
                             "after b: a", *lines)

    def test_a_search_finds_a_server_that_does_not_come_back_and_a_policy_fixes_it(self):
        self.assertIn("b exited with code 1", self.text("explore", self.pair(), code=1))
        self.partita("explore", self.pair("restart b: always"), "--trials=30", "--corpus=other.db")

    def test_the_pause_doubles(self):
        times = self.account(self.pair("restart b: on-failure"), "fault kill a", "sleep 5")
        starts = times["b starts"][1:]
        self.assertEqual([round(b - a, 1) for a, b in zip(starts, starts[1:])][:4],
                         [0.2, 0.4, 0.8, 1.6])

    def test_a_policy_needs_no_image(self):
        write("worker.sh", "sleep 2; test -e old || { touch old; exit 1; }", IDLE)
        cluster = self.cluster("node b: sh worker.sh", "restart b: always")
        self.assertEqual(len(self.account(cluster)["b starts"]), 2)

    def test_too_many_failures_and_a_crash_signal_violate_exits(self):
        text = self.text("run", self.pair("restart b: on-failure:2"), "--with=fault kill a",
                         "--with=sleep 5", code=1)
        self.assertIn("property: exits", text)
        crash = self.pair("restart b: always", "container b: --init",
                          follower="sleep 33; kill -SEGV $$")
        self.assertIn("b was killed by SIGSEGV", self.text("run", crash, "--with=sleep 40", code=1))

    def test_a_search_finds_a_loop_of_restarts_behind_a_stale_pid_file(self):
        stale = "if kill -0 $(cat /run/pid); then sleep 3; exit 1; fi; echo $$ > /run/pid; "
        cluster = self.machines(f"node a: sh -c '{stale}{LISTEN}'", "restart a: always")
        text = self.text("explore", cluster, code=1)
        self.assertIn("kind: server keeps restarting", text)
        self.assertRegex(text, r"a exited \d+ times within 10 minutes after the faults had ended")

    def test_a_loop_of_long_runs_is_a_loop_too(self):
        cluster = self.machines("node a: sh -c 'sleep 12; exit 1'", "restart a: always")
        self.assertIn("server keeps restarting", self.text("run", cluster, code=1))

    def test_a_search_finds_a_declared_port_that_does_not_come_back(self):
        def server(guard):
            start = f"{guard} || {{ touch /old; httpd -p 80; }}; httpd -f -p 81"
            return self.machines(f"node a: sh -c '{start}'", "container a: --expose=80")
        self.assertIn("a did not listen on port 80 again",
                      self.text("explore", server("test -e /old"), code=1))
        self.partita("explore", server("false"), "--trials=30", "--corpus=other.db")

    def test_an_exit_with_0_is_finished_work_only_for_a_task(self):
        job = ["node a: true", "restart a: no"]
        self.assertIn("nothing to test", self.text("run", self.machines("task a: true"), code=4))
        self.assertIn("task a:", self.refusal("run", self.machines(*job, "node b: sleep 1000")))
        self.assertIn("a exited with code 0", self.text(
            "run", self.machines(*job, "container a: --expose=80", "node b: sleep 1000"), code=4))
        late = self.machines("node a: sleep 35", "restart a: no")
        self.assertIn("make it a `task`", self.text("run", late, code=1))

    def test_a_server_may_exit_after_each_round_of_work(self):
        self.partita("run", self.machines("node a: sleep 12", "restart a: always"),
                     "--with=sleep 40")


TESTS = "opt/antithesis/test/v1/"
ANNOUNCE = ("""echo '{"antithesis_setup": {"status": "complete"}}' """
            ">> $ANTITHESIS_OUTPUT_DIR/sdk.jsonl")


class Templates(ImageCase):
    def harness(self, *lines, check="true"):
        """Two machines that carry commands of two templates, and a server."""
        common = [script("idle", f"sleep 4; {ANNOUNCE}\n{IDLE}"),
                  script(TESTS + "main/parallel_driver_add", "echo add; sleep 2")]
        one = self.image(*common, script(TESTS + "main/first_fill", "echo fill"), name="one")
        two = self.image(*common, script(TESTS + "main/finally_check", "echo check; " + check),
                         script(TESTS + "other/serial_driver_scan", "echo scan"), name="two")
        return self.machines(f"node a: sh -c '{LISTEN}'", f"image one: {one}", "node one: /idle",
                             f"image two: {two}", "node two: /idle", *lines)

    def test_commands_run_on_the_machines_that_have_them(self):
        cluster = self.harness()
        self.assertEqual(self.lines(cluster), ["one fill", "one add", "two add", "two check"])
        self.assertGreaterEqual(self.account(cluster)["one prints fill"][0], 4)
        self.assertEqual(self.lines(cluster, "--set=test-template=other",
                                    "start other/serial_driver_scan",
                                    "start main/parallel_driver_add/one"), ["two scan"])
        self.assertIn("no fault reaches one, two", self.text("run", cluster))

    def test_a_search_uses_all_templates_and_names_the_command_that_fails(self):
        self.partita("explore", self.harness(), "--trials=30")
        failing = self.harness(check="test $(nc a 7) = other")
        self.assertIn("main/finally_check", self.text("explore", failing, code=1))

    def test_a_power_loss_ends_the_commands_of_a_faulty_machine_without_a_failure(self):
        lines = self.lines(self.harness("faulty: one"), "start main/parallel_driver_add/one",
                           "wait 1s", "fault crash one", "wait 1s")
        self.assertEqual(lines, ["one fill", "one add", "two check"])

    def test_template_lines_replace_those_of_the_images(self):
        self.assertEqual(self.lines(self.harness("template: off")), [])
        self.assertEqual(self.lines(self.harness(f"template two: /{TESTS}other")), ["two scan"])


if __name__ == "__main__":
    unittest.main()
