"""check_wrapper.py PARTITA [TEST...]: `partita run -- COMMAND` in place of the command itself."""
import json
import os
import pathlib
import signal
import subprocess
import unittest
from unittest import mock

from case import IMPORTS, PARTITA, Case

# It makes calls, but too few to reach a bound, and never lets the simulator run.
ENDLESS = """
import threading
threading.Thread(target=os.read, args=(os.pipe()[0], 1)).start()
open('report.xml', 'w').write('so far')
time.sleep(0.1)
os.write(1, b'first test ...')
while True: sum(range(100_000)), os.getppid()"""


def python(program: str) -> list[str]:
    pathlib.Path("test.py").write_text(IMPORTS + program + "\n")
    return ["--", "python3", "-S", "test.py"]


def streams(*words: str) -> tuple[str, str]:
    result = subprocess.run([PARTITA, *words], capture_output=True, text=True, check=True)
    return result.stdout, result.stderr


def in_one_line(text: str) -> str:
    return " ".join(text.split())


class Output(Case):
    def test_each_stream_is_passed_on_and_the_trial_stays_the_same(self) -> None:
        command = python("os.write(1, b'a\\n\\xc3'), os.write(1, b'\\xa9\\x1b'), "
                         "os.write(2, b'b\\n')")
        report, _ = streams("run", *command)
        self.assertEqual(streams("run", "--live", *command), ("a\né\\x1b\n" + report, "b\n"))

    def test_json_has_standard_output_to_itself(self) -> None:
        report, errors = streams("run", "--live", "--json", "--", "echo", "a")
        self.assertEqual((json.loads(report)["verdict"], errors), ("holds", "a\n"))

    def test_the_lines_of_a_cluster_name_their_node(self) -> None:
        file = self.cluster("node db: sh -c 'echo a; echo b; sleep infinity'")
        self.assertTrue(self.partita("run", "--live", file).startswith("db: a\ndb: b\nverdict"))

    def test_a_trial_that_begins_again_shows_its_output_once(self) -> None:
        pathlib.Path("spin.cpp").write_text("""
#include <pthread.h>
#include <unistd.h>
volatile bool is_set = false;
void* set(void*) { is_set = true; return nullptr; }
int main() {
    pthread_t thread;
    (void)!write(1, "before\\n", 7);
    pthread_create(&thread, nullptr, set, nullptr);
    while (!is_set) continue;
    (void)!write(1, "after\\n", 6);
}""")
        subprocess.run(["c++", "-O1", "-pthread", "spin.cpp", "-o", "spin"], check=True)
        text = self.partita("run", "--live", "--", "./spin")
        self.assertTrue(text.startswith("before\nafter\nverdict: holds"), text)


class Input(Case):
    def test_standard_input_is_empty(self) -> None:
        text = self.partita("run", "--live", "--", "wc", "-c")
        self.assertTrue(text.startswith("0\nverdict: holds"), text)

    def test_an_argument_with_a_line_break_is_refused(self) -> None:
        self.assertIn("expected arguments without line breaks",
                      self.partita("run", "--", "sh", "-c", "echo a\necho b", code=2))


class Stopping(Case):
    def assert_threads(self, text: str) -> None:
        self.assertRegex(in_one_line(text),
                         r"; thread 1 \(python3\) runs.*; thread 2 \(python3\) "
                         r"(waits|has waited .*) in read on a pipe")

    def test_a_signal_reports_the_threads_and_keeps_the_files(self) -> None:
        for number in signal.SIGINT, signal.SIGTERM:
            words = PARTITA, "run", "--live", "--budget=5m", f"--files={number}", *python(ENDLESS)
            with self.subTest(number), subprocess.Popen(
                    words, stdout=subprocess.PIPE, text=True, start_new_session=True) as run:
                assert run.stdout is not None
                self.assertEqual(run.stdout.read(14), "first test ...")
                os.killpg(run.pid, number)
                text = run.stdout.read()
                self.assertEqual(run.wait(), 4, text)
                self.assertIn("because: program: stopped early: interrupted;", text)
                self.assert_threads(text)
                self.assertEqual(pathlib.Path(f"{number}/report.xml").read_text(), "so far")

    def interrupted(self, *command: str) -> str:
        """The result of a command that is interrupted after its first byte of output."""
        with subprocess.Popen([PARTITA, "run", "--live", "--watchdog=1h", "--", *command],
                              stdout=subprocess.PIPE, text=True) as run:
            assert run.stdout is not None
            run.stdout.read(1)
            run.send_signal(signal.SIGINT)
            return in_one_line(run.stdout.read().partition("verdict:")[2])

    def test_a_thread_that_has_not_had_its_turn_is_ready(self) -> None:
        pathlib.Path("busy.cpp").write_text("""
#include <pthread.h>
#include <unistd.h>
void* idle(void*) { return nullptr; }
int main() {
    static char lines[1 << 20];
    for (char& each : lines) each = '\\n';
    pthread_t thread;
    pthread_create(&thread, nullptr, idle, nullptr);
    (void)!write(1, lines, sizeof lines);
    for (volatile unsigned long number = 1;;) number = number * 3 + 1;
}""")
        subprocess.run(["c++", "-pthread", "busy.cpp", "-o", "busy"], check=True)
        self.assertRegex(self.interrupted("./busy"),
                         r"thread 1 \(busy\) runs.*; thread 2 \(busy\) is ready to run")

    def test_a_flood_of_output_does_not_hide_the_thread(self) -> None:
        self.assertIn("thread 1 (yes) runs", self.interrupted("yes", "y" * 1000))

    def test_the_budget_reports_the_output_so_far(self) -> None:
        # A busy computer may not have started the program within a short budget.
        for budget in "1s", "4s", "16s", "64s":
            text = self.partita("run", "--budget", budget, *python(ENDLESS), code=4)
            if text.startswith("first"):
                break
        self.assertTrue(text.startswith("first test ...\nverdict: inconclusive\n"), text)
        self.assertIn("was used up (--budget)", in_one_line(text))
        self.assert_threads(text)

    def test_the_budget_stops_a_loop_without_calls(self) -> None:
        command = python("number = 3\nwhile True: number = number * 5 % 1000003")
        text = self.partita("run", "--budget=300ms", "--watchdog=1h", "--json", *command, code=4)
        self.assertEqual(json.loads(text)["violation"]["kind"], "stopped early")

    def test_the_budget_stops_a_loop_of_slow_calls(self) -> None:
        text = self.partita("run", "--budget=300ms", "--",
                            "dd", "if=/dev/zero", "of=/dev/null", "bs=64M", code=4)
        self.assertIn("kind: stopped early", text)

    def test_actors_have_none_of_these_options(self) -> None:
        self.assertIn("are for programs", self.partita("run", "kv", "--budget=1s", code=2))


class Variables(Case):
    def test_only_named_variables_reach_the_program(self) -> None:
        self.enterContext(mock.patch.dict(os.environ, A="it's # $x\t2", C="hidden"))
        text = self.partita("run", "--live", "--env", "A", "--env=B=1=2", "--",
                            "sh", "-c", 'echo "$A,$B,$C"')
        self.assertTrue(text.startswith("it's # $x\t2,1=2,\nverdict"), text)

    def test_a_counterexample_replays_without_the_environment(self) -> None:
        with mock.patch.dict(os.environ, MODE="bad"):
            self.partita("explore", "--env", "MODE", "--", "sh", "-c", 'test -z "$MODE"', code=1)
        self.partita("regress", code=1)

    def test_bad_variables_are_refused(self) -> None:
        for words, message in ((("--env=UNSET_NAME", "--", "true"), "is not set"),
                               (("--env=1A=b", "--", "true"), "expected NAME"),
                               (("--env=A=1\n2", "--", "true"), "of one line"),
                               (("--env", "--", "true"), "expected NAME"),
                               (("--env=A=b", "kv"), "expected a program after --")):
            self.assertIn(message, self.partita("run", *words, code=2))


class Files(Case):
    def tree(self, directory: str) -> list[str]:
        return sorted(str(it.relative_to(directory)) for it in pathlib.Path(directory).rglob("*"))

    def test_the_files_of_a_failed_test_are_copied(self) -> None:
        self.partita("run", "--files=out", "--", "sh", "-c",
                     "mkdir build; echo a > build/a.xml; echo b > ../b; exit 1", code=1)
        self.assertEqual(pathlib.Path("out/build/a.xml").read_text(), "a\n")
        self.assertEqual(sorted(os.listdir("out")), ["_root", "build"])
        self.assertEqual(os.listdir("."), ["out"])

    def test_no_run_of_the_program_sees_the_directory(self) -> None:
        self.partita("run", "--twice", "--files=out", "--", "sh", "-c", "ls -A; touch .a; ! ls out")
        self.assertEqual(self.tree("out"), [".a"])

    def test_a_directory_that_cannot_be_made_is_refused_first(self) -> None:
        pathlib.Path("a").touch()
        self.assertEqual(self.partita("run", "--live", "--files=a/b", "--", "echo", "ran", code=2),
                         "partita: a/b: Not a directory\n")

    def test_each_machine_of_a_cluster_has_its_last_files(self) -> None:
        file = self.cluster(
            "node db: sh -c 'if rm a; then touch b; else touch a; sync; fi; sleep 1d'")
        self.partita("run", file, "--files=out", "--with=sleep 1", "--with=fault crash db",
                     "--with=fault restart db", "--with=sleep 1")
        self.assertEqual(self.tree("out"), ["db", "db/b"])

    def test_nothing_is_written_through_a_link(self) -> None:
        os.mkdir("other")
        script = f"ln -s {os.path.abspath('other')} _root; echo a > /var/tmp/a"
        self.assertIn("File exists",
                      self.partita("run", "--files=out", "--", "sh", "-c", script, code=2))
        self.assertEqual(self.tree("other"), [])

    def test_no_file_is_replaced(self) -> None:
        pathlib.Path("a").write_text("old")
        self.assertIn("expected a new or empty directory",
                      self.partita("run", "--files=.", "--", "touch", "a", code=2))


class Defaults(Case):
    def test_a_death_test_passes(self) -> None:
        command = "--", "sh", "-c", "sh -c 'kill -ABRT $$'; true"
        for words in ["run"], ["explore", "--trials=20"]:
            self.assertIn("--set children=on", in_one_line(self.partita(*words, *command)))
        self.partita("run", "--set=children=on", *command, code=1)

    def test_only_a_failure_that_needs_one_processor_names_that_parameter(self) -> None:
        for entrance in "run", "explore":
            text = self.partita(entrance, "--", "sh", "-c", "test $(nproc) -gt 1", code=1)
            self.assertIn("holds with --set processor-count=4", in_one_line(text))
        self.assertNotIn("processor-count", self.partita("run", "--", "sh", "-c", "false", code=1))


if __name__ == "__main__":
    unittest.main()
