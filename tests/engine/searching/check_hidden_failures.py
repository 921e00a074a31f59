"""check_hidden_failures.py PARTITA [TEST...]: what an excuse hides, shown by turning it off.

An excuse that needs a larger system has its test next to the other tests of that system.
"""
import json
import os
import subprocess
import unittest
from unittest import mock

from cluster_case import ClusterCase, write

VIOLATED, INCONCLUSIVE = 1, 4
IDLE_SERVER = "node db: sleep 1e6"
# Sends a line to each connection on port 7. The first one changes the disk.
LISTENER = r"""socket(SERVER, 2, 1, 0); setsockopt(SERVER, 1, 2, 1);
bind(SERVER, pack("Snx12", 2, 7)); listen(SERVER, 9);
while (accept(PEER, SERVER)) { mkdir("table"); syswrite(PEER, "ok\n"); }"""
RACE = """#include <assert.h>
#include <pthread.h>
#include <unistd.h>
_Atomic int is_done;
void* work(void* unused) { is_done = 1; return unused; }
int main(void) {
    pthread_t thread;
    pthread_create(&thread, 0, work, 0);
    %s;
    assert(is_done);
}"""


def steps(*lines):
    return [f"--with={it}" for it in lines]


class HidingCase(ClusterCase):
    def assert_hides(self, name, evidence, command, *words, codes=(0, VIOLATED)):
        """The result names the excuse, and the option that it suggests reveals the evidence.

        `codes` has the exit codes with the excuse and without it.
        """
        jobs = [] if command == "run" else ["--jobs=1"]
        report = json.loads(self.partita(command, "--json", *jobs, *words, code=codes[0]))
        if command == "regress":
            report, = report
        options = {it["name"]: it["option"].split() for it in report.get("excuses", [])}
        self.assertIn(name, options)
        end = words.index("--") if "--" in words else len(words)
        self.assertIn(evidence, self.text(command, *jobs, *words[:end], *options[name],
                                          *words[end:], code=codes[1]))


class DiskErrors(HidingCase):
    QUOTING = {"unreachable": "write failed", "details": {"error": "No space left on device"}}

    def full_disk(self, reaction, *lines, start=""):
        write("db.sh", start, "touch up", "while echo entry > log$((count += 1)); do sleep 1; done",
              reaction, "exec sleep 1e6")
        return ["run", self.cluster("node db: sh db.sh", "ready db: test -e up", *lines),
                "--set=disk-exits=restart", *steps("fault full_disk db", "sleep 5")]

    def test_a_forbidden_line(self):
        self.assert_hides("disk-log", "forbidden line",
                          *self.full_disk("echo PANIC", "forbid: PANIC", "client: sleep 3"))

    def reporting(self, *reports):
        lines = [f"echo '{json.dumps(it)}' >> $PARTITA_REPORT" for it in reports]
        return self.full_disk("\n".join(lines), "client: sleep 3")

    def test_an_unreachable_line_that_quotes_the_error(self):
        self.assert_hides("disk-log", "property: write failed", *self.reporting(self.QUOTING))

    def test_other_assertions_are_not_hidden(self):
        for report in ({"unreachable": "write failed", "details": "wrong checksum"},
                       {"always": "synced", "ok": False, "details": "No space left on device"}):
            self.assertIn("kind: assertion failed",
                          self.text(*self.reporting(self.QUOTING, report), code=VIOLATED))

    def test_the_same_report_after_a_restart_is_not_hidden(self):
        report = f"echo '{json.dumps(self.QUOTING)}' >> $PARTITA_REPORT"
        words = self.full_disk(report, "client: sleep 3", start=f"test -e up && {report}")
        self.assertIn("kind: assertion failed", self.text(*words, code=VIOLATED))

    def test_a_client_that_fails(self):
        self.assert_hides("disk-refusal", "exited with code 3",
                          *self.full_disk("", "client: sh -c 'sleep 3; exit 3'"),
                          codes=(INCONCLUSIVE, VIOLATED))

    def test_a_server_that_works_only_after_a_restart(self):
        self.assert_hides("forced-restart", "property: recovers",
                          *self.full_disk("rm up", "final: true", "recovers: 5s"))

    def test_a_command_that_gives_up(self):
        self.assert_hides("command-exit", "exited with code 3", "crash-test", "--disk-errors",
                          "--check=true", "--", "sh", "-c", "echo new > a || exit 3")


class Exits(HidingCase):
    def test_a_server_that_exits_with_its_child(self):
        file = self.cluster("node db: perl -e 'fork or sleep; wait; exit 3'", "ready db: true",
                            "client: sleep 3")
        self.assert_hides("child-loss", "exited with code 3", "run", file,
                          *steps("sleep 1", "fault kill_child db perl", "sleep 1"))

    def test_a_server_that_a_policy_restarts(self):
        file = self.cluster("node db: sh -c 'mkdir once && exit 3; exec sleep 1e6'",
                            "restart db: always", "client: sleep 3")
        self.assert_hides("policy-exit", "exited with code 3", "run", file)

    def test_a_child_that_crashes(self):
        write("parent.sh", "sh -c 'kill -SEGV $$'", "true")
        self.assert_hides("child-crash", "SIGSEGV", "run", "--set=children=off", "--", "sh",
                          "parent.sh")

    def test_a_server_that_exits_while_it_leaves(self):
        file = self.cluster("node a: sleep 1e6", "node b: sleep 1e6",
                            "node c: sh -c 'until test -e removed; do sleep 1; done; exit 3'",
                            "leave: c", "client: sleep 9",
                            "pre-leave: --local sh -c 'touch removed; sleep 3'")
        self.assert_hides("leaving-exit", "exited with code 3", "run", file, *steps("leave c"))

    def test_a_failure_after_a_call_that_is_not_simulated(self):
        self.assert_hides("gap", "exited with code 3", "run", "--", "perl", "-e",
                          "msgget(0, 0); exit 3", codes=(INCONCLUSIVE, VIOLATED))


class Workloads(HidingCase):
    def test_an_adapter_that_hangs(self):
        write("client.sh", "mkdir once && exec sleep 1e6",
              'while read -r line; do echo "{\\"value\\":$((id += 1))}"; done')
        file = self.cluster(IDLE_SERVER, "workload: unique-ids clients=1", "adapter: sh client.sh")
        self.assert_hides("adapter-timeout", "did not answer in time", "run", file,
                          codes=(0, INCONCLUSIVE))

    def test_a_final_acquire_that_always_fails(self):
        file = self.cluster(IDLE_SERVER, "workload: lock clients=1", "recovers: 5s",
                            "op acquire: mkdir lock", "op release: rmdir lock")
        self.assert_hides("final-refusal", "the final `acquire` did not succeed", "run", file,
                          *steps("op acquire", "operations all", "fault kill db"))

    def test_a_server_that_answers_no_read(self):
        file = self.cluster(IDLE_SERVER, "node standby: sleep 1e6", "workload: set clients=1",
                            "op add: sh -c 'echo ${value} >> numbers'", "converges: 1s",
                            "op read: sh -c 'touch numbers; test ${server} = db && cat numbers'")
        self.assert_hides("silent-server", "did not answer the final read", "run", file,
                          *steps("op add 1"), codes=(0, INCONCLUSIVE))

    def test_commands_that_would_overlap(self):
        file = self.cluster("workload: unique-ids processes=1",
                            "op generate: sh -c 'sleep 1; echo >> ids; wc -l < ids'")
        self.assert_hides("serial-commands", "would have overlapped", "run", file,
                          *steps("op generate client=1", "op generate client=2"),
                          codes=(0, INCONCLUSIVE))


class Searches(HidingCase):
    def test_faults_that_let_no_operation_succeed(self):
        write("db.pl", LISTENER)
        write("client.sh", """echo '{"process":1,"type":"invoke","f":"write","value":1}'""",
              "sleep 1; read -t 1 < /dev/tcp/db/7 && type=ok || type=info",
              """echo '{"process":1,"type":"'$type'","f":"write","value":1}'""")
        file = self.cluster("node db: perl db.pl", "client: bash client.sh", "check: register",
                            "faults: kill")
        self.assert_hides("no-success", "no operation of a client succeeded", "explore", file,
                          "--trials=10", codes=(0, INCONCLUSIVE))

    def test_a_server_that_is_no_longer_ready_after_a_fault_and_a_long_wait(self):
        file = self.cluster("node db: sh -c 'sleep 300; touch expired; exec perl -e sleep'",
                            "ready db: test ! -e expired", "client: true", "final: true",
                            "recovers: off", "faults: freeze:1s")
        others = (f"--without={it}" for it in ("sweep", "pool", "plain", "transitions"))
        self.assertIn("db was not ready",
                      self.text("explore", file, *others, "--trials=400", code=INCONCLUSIVE))

    def test_a_command_of_the_setup_that_fails_after_a_fault(self):
        write("db.pl", LISTENER)
        file = self.cluster("node db: perl db.pl", "setup: bash -c 'sleep 1; read < /dev/tcp/db/7'",
                            "client: sleep 1", "faults: kill")
        self.assert_hides("setup-fault", "exited with code 1", "explore", file, "--first-start",
                          "--trials=30", codes=(0, INCONCLUSIVE))

    def test_a_new_process_that_does_not_answer(self):
        write("end.c", "#include <stdlib.h>", "__attribute__((constructor)) void end(void) {",
              '    if (getenv("PARTITA_TWIN")) _Exit(1);', "}")
        subprocess.run(["cc", "-shared", "-fPIC", "end.c", "-o", "end.so"], check=True)
        sanitizer = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
        with mock.patch.dict(os.environ, LD_PRELOAD=os.path.abspath("end.so"),
                             ASAN_OPTIONS=sanitizer):
            search = "explore", "raft", "--trials=5", "--jobs=1"
            self.assertRegex(self.text(*search), "not tried .*a check of determinism")
            self.assertIn("no trial could be repeated",
                          self.text(*search, "--set=no-excuse=determinism", code=INCONCLUSIVE))


def write_client_that_fails_if(condition):
    write("client.sh", "up() { read -t 1 < /dev/tcp/$1/7; }", "for _ in {1..12}; do",
          "up a; a=$?; up b; b=$?; ((a_total += a, b_total += b))",
          f"(({condition})) && exit 3; sleep 1; done")


class Fixes(HidingCase):
    def test_a_fix_that_only_adds_a_sleep(self):
        def build(pause):
            write("race.c", RACE % pause)
            subprocess.run(["cc", "-g", "-pthread", "race.c", "-o", "race"], check=True)
        build("usleep(100)")
        self.partita("explore", "--jobs=1", "--", "./race", code=VIOLATED)
        build("usleep(500000)")
        self.assert_hides("neighbour-delay", "reproduces", "regress", "--neighbours=40")

    def test_a_fix_that_still_fails_if_two_faults_overlap(self):
        write("db.pl", LISTENER)
        self.cluster("node a: perl db.pl", "node b: perl db.pl", "client: bash client.sh")
        write_client_that_fails_if("a_total && b_total")
        self.stored(write("a.schedule", "app processes cluster=a.cluster",
                          "freeze a at receive c1 -> a tcp_connect #2 for 2s",
                          "freeze b at receive c1 -> b tcp_connect #6 for 2s"))
        write_client_that_fails_if("a && b")
        self.assert_hides("overlapping-neighbour", "whose faults overlap", "regress",
                          "--neighbours=25", codes=(0, INCONCLUSIVE))

    def store_two_outages(self, *lines):
        write("db.pl", "sleep 3;", LISTENER)
        self.cluster("node a: perl db.pl", "node b: perl db.pl", "client: bash client.sh",
                     *(f"ready {it}: bash -c 'read < /dev/tcp/127.0.0.1/7'" for it in "ab"))
        write_client_that_fails_if("a_total && b_total")
        self.stored(write("a.schedule", "app processes cluster=a.cluster", *lines))

    def assert_recovery_is_excused(self):
        write_client_that_fails_if("a && b")
        self.assert_hides("overlapping-neighbour", "whose faults overlap", "regress",
                          "--neighbours=40", codes=(0, INCONCLUSIVE))

    def test_a_fix_that_still_fails_if_a_fault_meets_a_recovery(self):
        self.store_two_outages("wait 1500ms", "ready", "wait 1s", "fault kill b",
                               "restart a at receive c1 -> a tcp_connect #2")
        self.assert_recovery_is_excused()

    def test_a_fix_that_still_fails_if_a_fault_at_a_site_meets_a_recovery(self):
        self.store_two_outages("fault kill a", "wait 100ms", "fault restart a", "ready", "wait 9s",
                               "restart b at receive c1 -> b tcp_connect #7")
        self.assert_recovery_is_excused()

    def test_a_bug_that_has_moved_into_a_wait_for_the_servers_is_not_hidden(self):
        def server(start):
            write("b.sh", "test -e torn && exit 3", "test -e done && exec sleep 1e6",
                  f"sleep {start}; touch torn; sleep 0.3; mv torn done; exec sleep 1e6")
        self.cluster("node a: sleep 1e6", "node b: sh b.sh", "ready a: true", "client: sleep 12")
        server(8.1)
        self.stored(write("a.schedule", "app processes cluster=a.cluster", "wait 1s",
                          "fault kill a", "fault restart a", "wait 6s", "ready", "wait 1200ms",
                          "fault kill b", "fault restart b"))
        server(4.63)
        self.partita("regress", "--jobs=1", "--neighbours=40", code=VIOLATED)

    def assert_finds_a_bug_that_has_moved_into_the_recovery(self, *steps):
        def server(start):
            write("b.sh", "rm -f up; test -e torn && exit 3",
                  "test -e once || { touch once up; exec sleep 1e6; }", "(sleep 3; touch up) &",
                  "test -e done && exec sleep 1e6",
                  f"sleep {start}; touch torn; sleep 0.3; mv torn done; exec sleep 1e6")
        self.cluster("node b: sh b.sh", "ready b: test -e up", "client: sleep 12")
        server(4.6)
        self.stored(write("a.schedule", "app processes cluster=a.cluster", "wait 1s",
                          "fault kill b", "fault restart b", *steps, "fault kill b",
                          "fault restart b"))
        server(1.37)
        self.partita("regress", "--jobs=1", "--neighbours=80", code=VIOLATED)

    def test_a_bug_that_has_moved_before_a_step_ready(self):
        self.assert_finds_a_bug_that_has_moved_into_the_recovery("ready", "wait 1200ms")

    def test_a_bug_that_has_moved_before_two_steps_ready(self):
        self.assert_finds_a_bug_that_has_moved_into_the_recovery(
            "wait 3500ms", "ready", "wait 500ms", "ready", "wait 700ms")

    def test_a_failure_that_the_base_has_too(self):
        for checkout in ".", "base":
            write(f"{checkout}/test.sh", "exit 3")
        self.partita("explore", "--jobs=1", "--", "sh", "test.sh", code=VIOLATED)
        entry, = json.loads(self.partita("regress", "--json", "--jobs=1", "--base=base"))
        self.assertEqual([it["name"] for it in entry["excuses"]], ["baseline"])
        self.partita("regress", "--jobs=1", code=VIOLATED)


if __name__ == "__main__":
    unittest.main()
