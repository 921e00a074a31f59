"""Neither the load nor the limits of the real computer decide a verdict."""
import contextlib
import os
import pathlib
import resource
import signal
import subprocess
import time
import unittest

from case import PARTITA, Case

ENDLESS = "while :; do /bin/true; sleep 0.001; done"
LOOP = "i=0; while [ $i -lt 1500 ]; do /bin/true; i=$((i + 1)); done"


def descendants(ancestor: int) -> dict[int, str]:
    """The names of the processes below `ancestor`, by their ids."""
    parents, names = {}, {}
    for file in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            head, _, fields = file.read_text().rpartition(")")
            number = int(file.parent.name)
            parents[number], names[number] = int(fields.split()[1]), head.partition("(")[2]
    found = {ancestor}
    while more := {it for it, parent in parents.items() if parent in found} - found:
        found |= more
    return {it: names[it] for it in found - {ancestor}}


def signal_all(processes: dict[int, str], number: int) -> None:
    for each in processes:
        with contextlib.suppress(ProcessLookupError):
            os.kill(each, number)


class ComputerCase(Case):
    def start(self, *words: str) -> subprocess.Popen[str]:
        """Returns once a simulated machine runs, or the command has ended."""
        command = self.enterContext(subprocess.Popen(
            [PARTITA, *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))
        self.addCleanup(command.kill)
        # The keeper of the machines, a worker and a machine.
        while command.poll() is None and len(descendants(command.pid)) < 3:
            time.sleep(0.02)
        return command

    def expect_end(self, command: subprocess.Popen[str], code: int, text: str) -> None:
        output = command.communicate()[0]
        self.assertEqual(command.returncode, code, output)
        self.assertIn(text, output)


class Load(ComputerCase):
    def search(self) -> subprocess.Popen[str]:
        return self.start("explore", "--seed=1", "--trials=1", "--jobs=1", "--watchdog=500ms",
                          "--", "sh", "-c", LOOP)

    def test_a_trial_without_a_processor_does_not_hang(self) -> None:
        search = self.search()
        processes = descendants(search.pid)
        signal_all(processes, signal.SIGSTOP)
        time.sleep(2)
        signal_all(processes, signal.SIGCONT)
        self.assertNotRegex(search.communicate()[0], "hang|made no progress|stopped early")

    def test_a_signal_ends_a_set_up_with_a_result_although_the_trial_is_stopped(self) -> None:
        file = self.cluster("node db: sleep 1e6", f"setup db: sh -c '{ENDLESS}'")
        search = self.start("explore", file, "--json")
        processes = descendants(search.pid)
        signal_all(processes, signal.SIGSTOP)
        search.send_signal(signal.SIGINT)
        assert search.stdout is not None
        has_result = any('"interrupted"' in line for line in search.stdout)
        signal_all(processes, signal.SIGCONT)
        self.assertTrue(has_result)
        self.expect_end(search, 4, "")

    def test_a_signal_before_the_search_ends_a_campaign_or_a_suite_with_a_line(self) -> None:
        pathlib.Path("a.campaign").write_text(f"explore -- sh -c '{ENDLESS}'\n")
        campaign = self.start("campaign", "run", "a.campaign")
        campaign.send_signal(signal.SIGINT)
        self.expect_end(campaign, 4, "interrupted")
        suite = self.start("test", "--list=kill -INT $PPID; exit 130", "--run=true")
        self.expect_end(suite, 4, "interrupted")


class Limits(ComputerCase):
    def limited(self, limit: int, value: int, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([PARTITA, *words], capture_output=True, text=True,
                              preexec_fn=lambda: resource.setrlimit(limit, (value, value)))

    def test_memory_that_the_computer_refuses_to_a_program_is_no_violation(self) -> None:
        if self.limited(resource.RLIMIT_AS, 4 << 30, "--version").returncode != 0:
            self.skipTest("a sanitizer needs more address space")
        program = "--", "python3", "-c", "import mmap; mmap.mmap(-1, 8 << 30, mmap.MAP_PRIVATE)"
        self.partita("run", *program)
        for command in "run", "explore":
            result = self.limited(resource.RLIMIT_AS, 4 << 30, command, *program)
            self.assertEqual(result.returncode, 4, result.stdout + result.stderr)
            self.assertIn("this system refuses more memory", result.stderr)

    def test_no_limit_of_descriptors_blames_a_program(self) -> None:
        for limit in range(6, 20, 2):
            result = self.limited(resource.RLIMIT_NOFILE, limit, "explore", "--seed=1",
                                  "--trials=2", "--kinds=kill", "--no-save",
                                  self.cluster("node db: sleep 1e6",
                                               "client: sh -c 'echo > a; echo > b; cat a b'"))
            self.assertIn(result.returncode, (0, 2, 4), result.stdout + result.stderr)


if __name__ == "__main__":
    unittest.main()
