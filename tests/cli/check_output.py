"""check_output.py PARTITA [TEST...]: results and help that fit on a screen."""
import json
import re
import subprocess
import unittest

from case import PARTITA, PROGRESS
from cluster_case import ClusterCase, write
from seeds import with_seed

SCREEN_LINES = 24


class OutputCase(ClusterCase):
    def brief(self, *words, code=0):
        result = subprocess.run([PARTITA, *with_seed(words)], capture_output=True, text=True)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        self.errors = PROGRESS.sub("", result.stderr)
        return result.stdout

    def assert_fits(self, text):
        self.assertLessEqual(text.count("\n"), SCREEN_LINES, text)

    def service(self):
        return self.cluster("node db: busybox nc -ll -p 7 -e echo up", "ready db: busybox nc db 7",
                            "final: busybox nc db 7")


class Results(OutputCase):
    def test_a_directory_that_was_removed_is_refused_in_one_line(self):
        script = 'mkdir gone && cd gone && rmdir ../gone && exec "$0" list'
        result = subprocess.run(["sh", "-c", script, PARTITA], capture_output=True, text=True)
        self.assertEqual((result.returncode, result.stderr),
                         (2, "partita: the current directory: No such file or directory\n"))

    def test_a_failure_ends_with_the_next_commands(self):
        self.brief("new", "shop", "--service")
        # The clients repeat their requests while the service is frozen.
        steps = "fault freeze payments", *["wait 700ms"] * 3, "fault thaw payments", "wait 1s"
        text = self.brief("explore", "shop/test.cluster", "--trials=1",
                          *(f"--with={it}" for it in steps), code=1)
        self.assert_fits(text)
        self.assertNotRegex(text, r"wait \S+\n +wait ")
        explain, replay = text.splitlines()[-2:]
        self.assertRegex(replay, r"^replay: partita replay \w+ --trace$")
        self.assertIn("No purchase is charged twice", self.brief(*explain.split()[2:], code=1))

    def test_a_green_search_names_each_kind_that_has_not_acted(self):
        for target in "raft", self.service():
            words = "explore", target, "--seed=1", "--trials=20"
            text = self.brief(*words)
            self.assert_fits(text)
            self.assertNotIn("mailbox_max", text)
            self.assertIn("mailbox_max", self.brief(*words, "--verbose"))
            untried = set(re.findall(r"\w+", text.partition("not tried")[2]))
            self.assertIn("corruption", untried)
            self.assertFalse(untried & set(self.report(*words)["tested"]["kinds"]))

    def test_a_value_that_no_trial_had_is_named(self):
        file = self.cluster("param MODE=a or b or c", "node db: python3 server.py ${MODE}",
                            "final: python3 fetch.py db", "ready db: python3 fetch.py db")
        self.assertRegex(self.brief("explore", file, "--seed=1", "--trials=2"), "MODE=[bc]")

    def test_a_failed_crash_test_ends_with_the_next_commands(self):
        text = self.brief("crash-test", "--setup=echo a > f", "--check=test -s f", "--", "sh", "-c",
                          "echo b > f", code=1)
        self.assertRegex(text, r"\nexplain: partita why \w+\nreplay: [^\n]*\n\Z")

    def test_a_search_without_a_place_for_faults_ends_early(self):
        report = json.loads(self.brief("explore", "--seed=1", "--json", "--", "true", code=4))
        self.assertEqual(report["reason"]["kind"], "no fault acted")
        self.assertLess(report["trials"], 3000)
        self.assertIn("were the same", report["reason"]["explanation"])

    def test_a_condition_that_no_trial_has_met_is_the_reason(self):
        words = "explore", "raft", "--seed=1", "--trials=1"
        self.brief(*words)
        self.assertRegex(self.brief(*words, "--all-occur", code=4), "because: no trial has met")

    def test_a_crash_before_the_command_keeps_the_set_up(self):
        write("early.schedule", "partita schedule 1",
              'app crash-test check="test -s f" command=true nodes=1 setup="echo a > f"',
              "crash n1 at timer command_begins #1")
        self.assertRegex(self.brief("why", "early.schedule"), r"the property\s+still\s+holds")

    def test_an_option_without_effect_has_a_warning(self):
        for option in "--membership", "--commands=3":
            self.brief("explore", self.service(), "--seed=1", "--trials=1", option)
            self.assertRegex(self.errors, rf"^warning: {option.partition('=')[0]} has no effect")
        self.brief("explore", "raft", "--seed=1", "--trials=1", "--commands=3")
        self.assertEqual(self.errors, "")


class Doctor(OutputCase):
    def test_it_prints_what_to_do_and_not_what_works(self):
        write("trace.py", "import ctypes; ctypes.CDLL(None).ptrace(0, 0, 0, 0)")
        for words, code, advice in ((["true"], 0, "partita explore -- true"),
                                    (["false"], 1, "partita run --live -- false"),
                                    (["sleep", "99"], 0, "partita run --live -- sleep 99"),
                                    (["python3", "server.py"], 0, "new my-test --service"),
                                    (["python3", "trace.py"], 4, "gap: +ptrace")):
            text = self.brief("doctor", "--", *words, code=code)
            self.assertRegex(text, advice)
            self.assertNotIn("complete:", text)
        self.assertIn("complete:", self.brief("doctor", "--verbose", "--", "true"))


class Help(OutputCase):
    def test_the_short_help_is_a_part_of_the_whole(self):
        for words, everyday, rare in (([], "crash-test", "campaign"),
                                      (["explore"], "--budget", "--watchdog")):
            short, whole = self.brief(*words, "-h"), self.brief(*words, "--help")
            self.assertIn(everyday, short)
            self.assertNotIn(rare, short)
            self.assertIn(rare, whole)
        self.assertRegex(whole, r"Aliases:\n +--variant")


if __name__ == "__main__":
    unittest.main()
