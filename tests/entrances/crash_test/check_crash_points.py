"""check_crash_points.py PARTITA [TEST...]: crashes between changes that are no disk operation."""
import pathlib
import subprocess
import unittest
from typing import Any

from check_crash_test import OLD_OR_NEW, REPLACE, CrashCase, python

MAPPING = "states between the stores through a shared mapping"


class PointCase(CrashCase):
    def only_kill(self, command: str | list[str], check: str, *options: str,
                  setup: str = "echo old > a") -> list[str]:
        """Returns the lines of the only failure, which needs no power loss and can be replayed."""
        [failure] = self.report(command, check, *options, setup=setup, code=1)["failures"]
        self.assertEqual((failure["verdict"], failure["needs_power_loss"]), ("violated", False))
        self.assertIn("exact", self.partita("replay", failure["id"], code=1))
        return self.lines_of(failure)

    def lacks(self, report: dict[str, Any], words: str) -> bool:
        return any(words in it for it in report["not_tried"])


class Attributes(PointCase):
    def test_a_kill_can_come_between_two_changes_of_mode(self) -> None:
        self.assertEqual(self.only_kill("chmod 0 a; chmod 600 a", "cat a"),
                         ["kill n1 at timer attributes_changed #1"])

    def test_a_kill_can_come_between_two_extended_attributes(self) -> None:
        command = python("os.setxattr('a', 'user.x', b'1')\nos.setxattr('a', 'user.y', b'1')")
        check = "python3 -SIc \"import os; assert len(os.listxattr('a')) != 1\""
        self.assertEqual(self.only_kill(command, check), ["kill n1 at timer attributes_changed #1"])

    def test_a_change_of_mode_is_a_change_of_a_file(self) -> None:
        report = self.report(["chmod", "600", "a"], "test -f a")
        self.assertEqual((report["states"]["total"], self.lacks(report, "change of mode")),
                         (2, False))

    def test_a_write_can_be_torn_before_the_mode_changes(self) -> None:
        command = python("os.write(os.open('a', os.O_WRONLY), b'n' * 1024)\nos.chmod('a', 0o755)")
        report = self.report(command, "test -x a || ! grep -q no a", code=1,
                             setup="head -c 1024 /dev/zero | tr '\\0' o > a")
        self.assertEqual([it["needs_power_loss"] for it in report["failures"]], [True])


class Output(PointCase):
    def test_a_kill_can_come_between_two_prints(self) -> None:
        self.assertEqual(self.only_kill("echo new > a; echo one; echo two", 'test "$(cat)" != one'),
                         ["kill n1 at timer output_written #1"])

    def test_a_command_that_prints_too_often_is_not_claimed_to_be_covered(self) -> None:
        command = python("os.mkdir('b')\nfor it in range(21000): os.write(1, b'x')")
        report = self.report(command, "true", code=4)
        self.assertEqual((report["states"]["complete"], self.lacks(report, "too many")),
                         (False, True))


class Memory(PointCase):
    def test_a_kill_leaves_a_file_in_memory(self) -> None:
        for work in "echo new > a", ":":
            with self.subTest(work):
                lock = "/dev/shm/lock-of-a-crash-test"
                self.assertEqual(
                    self.only_kill(f"mkdir {lock}; {work}; rmdir {lock}", f"test ! -e {lock}"),
                    ["kill n1 at timer memory_changed #1"])

    def test_only_a_power_loss_removes_what_the_set_up_has_put_into_memory(self) -> None:
        key = "/dev/shm/key-of-a-crash-test"
        report = self.report("echo new > a", f"test -s a || test -e {key}", code=1,
                             setup=f"echo old > a; touch {key}")
        self.assertEqual([(it["verdict"], it["needs_power_loss"]) for it in report["failures"]],
                         [("violated", True)])

    def test_a_kill_leaves_a_system_v_object(self) -> None:
        start = "import ctypes\nlibc = ctypes.CDLL(None)\n"
        pathlib.Path("check.py").write_text(start + "assert libc.semget(7, 1, 0) < 0")
        command = python(start + "libc.semctl(libc.semget(7, 1, 0o1600), 0, 0)")
        self.assertEqual(self.only_kill(command, "python3 -SI check.py"),
                         ["kill n1 at timer memory_changed #1"])

    def test_stores_are_named_as_not_tried_even_if_the_disk_never_gets_them(self) -> None:
        command = python("import mmap\npage = mmap.mmap(os.open('a', os.O_RDWR), 0)\n"
                         "page[:3] = b'bad'\npage[:3] = b'old'\nos.mkdir('b')")
        self.assertIn(f"not tried  {MAPPING}\n", self.partita(*self.words(command, OLD_OR_NEW)))
        self.assertNotIn(MAPPING, self.report(REPLACE, OLD_OR_NEW)["not_tried"])


class SetUp(PointCase):
    def test_a_calibration_ends_and_excuses_no_failure(self) -> None:
        pathlib.Path("measure.c").write_text("""#include <time.h>
            volatile unsigned long state = 1;
            void compute(long rounds) {
                while (rounds--) state = state % 2 ? state * 3 + 1 : state / 2 + rounds;
            }
            double seconds(void) {
                struct timespec now;
                clock_gettime(CLOCK_MONOTONIC, &now);
                return now.tv_sec + now.tv_nsec / 1e9;
            }
            int main(void) {
                for (long rounds = 1000;; rounds *= 2) {
                    const double before = seconds();
                    compute(rounds);
                    if (seconds() - before > 0.4) return 0;
                }
            }""")
        subprocess.run(["gcc", "-O1", "measure.c", "-o", "measure"], check=True)
        report = self.report("echo new > a", f"./measure && {OLD_OR_NEW}", "--watchdog=2s",
                             setup="./measure; echo old > a", code=1)
        [failure] = report["failures"]
        sites = failure["schedule"]["application"]["parameters"]["loop-sites"]
        self.assertIn("/timed", sites)
        self.report(REPLACE, OLD_OR_NEW, f"--set=loop-sites={sites}",
                    setup="./measure; echo old > a")


if __name__ == "__main__":
    unittest.main()
