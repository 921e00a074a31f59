"""check_excuses.py PARTITA [TEST...]: what a search excuses, what it must not, and what a fix is.

The rules themselves have unit tests in tests/engine/searching.
"""
import json
import os
import pathlib
import re
import shlex
import signal
import subprocess
import time
import unittest

from case import PARTITA, PROGRAMS
from cluster_case import ClusterCase, write

# A correct program with a timeout of one second.
WAIT = """#include <pthread.h>
#include <semaphore.h>
#include <time.h>
sem_t done;
void* work(void* unused) { sem_post(&done); return unused; }
int main() {
    pthread_t thread;
    timespec limit;
    clock_gettime(CLOCK_REALTIME, &limit);
    limit.tv_sec += 1;
    pthread_create(&thread, nullptr, work, nullptr);
    return sem_timedwait(&done, &limit) != 0;
}
"""
# Its output, but none of its calls, depends on the real processor.
# Prints a real random number: Partita does not control `rdrand` in generated code.
DICE = """#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
int main(int, char** argv) {
    for (int turn = atoi(argv[1]); turn > 0; --turn) {
        for (volatile int step = 0; step < 2000000;) { step = step + 1; }
        usleep(1000);
    }
    void* code = mmap(0, 4, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    memcpy(code, "\\x0f\\xc7\\xf0\\xc3", 4);  // rdrand eax; ret
    printf("%010u\\n", ((unsigned (*)())code)());
}
"""
SAVE = ("crash-test", "--setup", "echo old > settings", "--check",
        "grep -qx -e old -e new settings")


def compiled(source, name, *flags):
    subprocess.run(["g++", "-std=c++20", "-Wl,--as-needed", *flags, source, "-o", name], check=True)


class ExcuseCase(ClusterCase):
    def excuses(self, command, *words, code=0):
        report = json.loads(self.partita(command, "--json", *words, code=code))
        return {it["name"]: it for it in report["excuses"]}


class Stores(ExcuseCase):
    def store(self, mode):
        compiled(PROGRAMS / "small_set.cpp", "store", "-static")
        return self.cluster("workload: set", f"adapter db: ./store {mode}")

    def test_an_abort_after_a_disk_error_is_counted_with_a_replay_and_can_be_refused(self):
        search = "explore", self.store("abort"), "--seed=1", "--trials=60"
        text = subprocess.run([PARTITA, *search], capture_output=True, text=True, check=True).stdout
        screen = " ".join(" ".join(text.splitlines()[:24]).split())
        match = re.search(r"excused db exited or aborted after a disk error in \d+ trials\s"
                          r"\(--set disk-exits=fail\) replay: \S+ run (\S+)", screen)
        self.assertIsNotNone(match, text)
        self.assertIn("db exited or aborted after a disk error", self.text("run", match[1]))
        self.assertIn("SIGABRT", self.text(*search, "--set=disk-exits=fail", "--keep-going",
                                           "--no-shrink", code=1))

    def test_refusing_all_excuses_includes_those_with_an_option_of_their_own(self):
        self.assertIn("SIGABRT", self.text("explore", self.store("abort"), "--kinds=disk",
                                           "--set=no-excuse=all", code=1))

    def test_a_double_free_is_no_orderly_exit(self):
        self.assertIn("double free", self.text("explore", self.store("double-free"), code=1))

    def test_a_store_that_hangs_is_not_restarted(self):
        self.assertIn("property: recovers", self.text("explore", self.store("hang"), code=1))

    def test_unsynced_first_files_fail(self):
        for mode, disk in ("format-unsynced", "ext4"), ("name-unsynced", "posix"):
            search = "explore", self.store(mode), f"--set=disk={disk}", "--trials=100"
            self.assertRegex(self.text(*search, code=1), "setup-sync=off")
            excuses = self.excuses(*search, "--set=setup-sync=on", "--kinds=kill")
            self.assertIn("setup-sync", excuses)

    def test_the_correct_store_holds(self):
        self.assertEqual(set(self.excuses("explore", self.store("ok"), "--trials=200")),
                         {"disk-exit"})


class Adapters(ExcuseCase):
    def test_an_answer_that_a_fault_has_damaged_is_a_violation(self):
        write("store.sh", "test -e made && value= || value=[]", "touch made; sync made .",
              'while read -r line; do echo "{\\"value\\":$value}"; done')
        file = self.cluster("workload: set", "adapter db: sh store.sh")
        text = self.text("run", file, "--with=fault kill n1", code=1)
        self.assertIn("unexpected result", text)

    def test_an_adapter_that_prints_without_end_is_bad_input(self):
        file = self.cluster("workload: set", "adapter db: sh -c 'read line; exec yes {}'")
        self.assertIn("{}", self.text("run", file, code=2))

    def client_adapter(self, end):
        write("client.sh", "read -r line; test -e ended || { touch ended; " + end + "; }",
              "while echo '{\"value\":1}'; do read -r line || exit; done")
        return self.cluster("node db: sleep 1e6", "workload: register clients=1",
                            "adapter: sh client.sh")

    def test_a_crash_of_a_clients_adapter_is_a_failure(self):
        self.assertIn("the adapter of a client was killed by SIGSEGV",
                      self.text("run", self.client_adapter("kill -SEGV $$"), "--property=exits",
                                code=1))

    def test_a_crash_of_a_clients_command_is_a_failure(self):
        file = self.cluster("node db: sleep 1e6", "workload: unique-ids",
                            "op generate: sh -c 'kill -SEGV $$'")
        self.assertIn("the command of a client was killed by SIGSEGV",
                      self.text("run", file, code=1))

    def test_the_restart_of_an_adapter_that_hangs_is_named(self):
        text = self.text("run", self.client_adapter("exec sleep 1e6"), "--property=exits")
        self.assertIn("that had not answered in time", text)

    def test_its_exit_is_the_error_of_one_operation_unless_that_is_refused(self):
        run = "run", self.client_adapter("exit 3"), "--property=exits"
        result = subprocess.run([PARTITA, *run], capture_output=True, text=True)
        self.assertIn("a client's adapter exited during an operation", result.stdout)
        self.assertNotIn("violated", result.stdout)
        self.assertIn("exited with code 3",
                      self.text(*run, "--set=no-excuse=adapter-exit", code=1))


class Processes(ExcuseCase):
    def test_a_process_that_is_left_running_is_named(self):
        strict = "run", "--set=no-excuse=daemon", "--", "sh", "-c"
        self.text(*strict, "sleep 5 &")
        for daemon in "sleep infinity &", "while sleep 1; do :; done &":
            with self.subTest(daemon):
                self.assertIn("verdict: holds", self.text("run", "--", "sh", "-c", daemon))
                self.text(*strict, daemon, code=4)

    def test_a_process_that_is_left_running_can_crash(self):
        write("late.sh", "(sleep 30; sh -c 'kill -SEGV $$') &")
        self.assertIn("SIGSEGV", self.text("run", "--", "sh", "late.sh", code=1))
        file = self.cluster("node: sleep infinity", "client: sh late.sh")
        self.assertIn("SIGSEGV", self.text("run", file, code=1))

    def test_the_warning_of_each_start_is_not_the_reason_of_an_exit(self):
        write("db.sh", "echo a save may fail", "seq 3", "mkdir lock 2>&- && exec sleep 1e6",
              "echo the lock is held; exit 1")
        file = self.cluster("node db: sh db.sh", "ready db: test -d lock", "client: sleep 9")
        reason = self.report("run", file, "--with=fault kill db", code=1)["violation"]
        self.assertIn("the lock is held", reason["explanation"])
        self.assertNotIn("may fail", reason["explanation"])

    def test_an_unknown_excuse_is_bad_input(self):
        self.assertIn("unknown excuse",
                      self.text("run", "--set=no-excuse=x", "--", "true", code=2))

    def test_the_threshold_of_delays_is_a_setting_of_either_entrance(self):
        compiled(write("wait.cpp", WAIT), "wait")
        search = "explore", "--trials=2000", "--no-shrink"
        self.assertIn("delay-max=auto", self.text("explore", "--print", "--", "./wait"))
        self.assertIn("sensitive-to-time", self.excuses(*search, "--", "./wait"))
        self.text(*search, "--delay-max=off", "--", "./wait", code=1)
        self.assertIn("delay-max: off", self.text("doctor", "--print",
                                                  self.cluster("client: ./wait")))
        self.text(*search, self.cluster("client: ./wait"), code=1)
        self.assertIn("sensitive-to-time",
                      self.excuses(*search, self.cluster("client: ./wait", "delay-max: 5ms")))


class Determinism(ExcuseCase):
    def setUp(self):
        super().setUp()
        compiled(write("dice.cpp", DICE), "dice")

    def test_each_command_compares_the_output(self):
        self.assertIn("write", self.text("run", "--twice", "--", "./dice", "0", code=3))
        self.assertNotIn("has changed", self.text("explore", "--trials=1", "--", "./dice", "0",
                                                  code=3))
        self.text("test", "--seed=1", "--trials=20", "--", "./dice", "0", code=3)
        self.text("crash-test", "--check=true", "--", "sh", "-c", "./dice 0; touch a", code=3)

    def test_a_trial_that_outlasts_the_watchdog_is_checked_too(self):
        self.text("explore", "--trials=1", "--watchdog=500ms", "--", "./dice", "500", code=3)


class Limits(ExcuseCase):
    def test_a_limit_of_real_time_is_no_finding(self):
        command = "--watchdog=200ms", "--", "awk", "BEGIN { for (;;) ++count }"
        self.assertIn("real-time", self.excuses("explore", "--trials=1", *command, code=4))
        self.assertIn("not supported", self.text("test", *command, code=4))
        self.assertFalse(os.path.exists("partita.db"))

    def test_the_budget_of_a_crash_test_ends_a_command_that_prints_without_end(self):
        text = self.text("crash-test", "--budget=1s", "--check=true", "--", "sh", "-c",
                         "echo a > f; exec yes", code=4)
        self.assertIn("no state was tried", text)

    def test_a_signal_ends_each_command_in_a_set_up_that_would_not_end(self):
        """The limit of the wait is far above the promise, because the computer may be busy."""
        endless = "while :; do sleep 0.001; /bin/true; done"
        file = self.cluster("node db: sleep 1e6", f"setup db: sh -c {shlex.quote(endless)}")
        write("a.campaign", "exhaust lampson-2pc --nodes 9")
        for words in (["explore", file], ["exhaust", file], ["shrink", file], ["regress", file],
                      ["crash-test", "--check=true", f"--setup={endless}", "--", "true"],
                      ["test", "--", "sh", "-c", endless], ["campaign", "run", "a.campaign"]):
            with self.subTest(words[0]), subprocess.Popen(
                    [PARTITA, *words], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as it:
                time.sleep(1)
                it.terminate()
                try:
                    self.assertIn(it.wait(20), (4, -signal.SIGTERM))
                finally:
                    it.kill()


class Fixes(ExcuseCase):
    def find(self, line, *options, code=1):
        write("save.sh", line)
        return self.text(*SAVE, *options, "--", "sh", "save.sh", code=code)

    def test_a_fix_that_only_changes_the_message_is_none(self):
        self.find("echo new > settings")
        write("save.sh", "echo new > next; sync next; rm settings; mv next settings")
        self.assertIn("fails differently", self.text("regress", "--junit=report.xml", code=1))
        self.assertIn("<failure", pathlib.Path("report.xml").read_text())
        write("save.sh", "echo new > next; sync next; mv next settings")
        self.assertIn("ran the whole test", self.text("regress"))

    def test_an_entry_that_has_been_fixed_skips_nothing(self):
        self.find("echo new > settings", "--set=disk=posix")
        self.assertIn("excused", self.find("echo new > settings", "--set=disk=posix",
                                           "--skip-known", code=0))
        self.assertIn("needs a power loss", self.find("echo new > next; mv next settings",
                                                      "--set=disk=posix", "--skip-known"))

    def test_a_campaign_continues_after_its_budget(self):
        file = write("a.campaign", "explore raft --seeds 1..4 --trials 10")
        self.assertIn("continues with the rest",
                      self.text("campaign", "run", file, "--budget=1ms", code=4))
        os.remove("a.db.progress")
        self.assertIn("is also an input",
                      self.text("campaign", "run", file, "--out=b.db", "--junit=b.db", code=2))
        self.assertIn("4 of 4 units, 40 trials", self.text("campaign", "run", file))
        self.assertFalse(os.path.exists("a.db.progress"))

    def test_a_suite_in_which_no_fault_acts_is_inconclusive_in_a_campaign_too(self):
        self.text("test", "--kinds=disk", "--budget=2s", "--", "true", code=4)
        file = write("a.campaign", "test --kinds disk --trials 20 -- true")
        self.assertIn("no fault has acted", self.text("campaign", "run", file, code=4))

    def test_an_exhaustive_search_skips_the_failures_that_it_has_stored(self):
        search = "exhaust", "lampson-2pc", "--nodes=3"
        self.text(*search, "--skip-known", code=1)
        self.assertIn("known-failure", self.excuses(*search, "--skip-known"))
        self.assertIn("no counterexample has", self.text("regress", "--set=colour=red", code=2))


if __name__ == "__main__":
    unittest.main()
