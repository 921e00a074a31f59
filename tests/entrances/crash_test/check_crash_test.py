"""check_crash_test.py PARTITA [TEST...]: `partita crash-test` as its users see it."""
import json
import os
import pathlib
import shutil
import re
import signal
import subprocess
import unittest
from typing import Any

from case import EXAMPLES, PARTITA, Case

OLD_OR_NEW = "grep -qx -e old -e new a"
# If the command has printed anything, the file must be new.
SAVED = f"if read line; then grep -qx new a; else {OLD_OR_NEW}; fi"
REPLACE = "echo new > b; sync b; mv b a; sync .; echo saved"


def python(code: str) -> list[str]:
    return ["python3", "-SI", "-c", "import os, time\n" + code]


class CrashCase(Case):
    def words(self, command: str | list[str], check: str, *options: str,
              setup: str = "echo old > a") -> list[str]:
        program = ["sh", "-c", command] if isinstance(command, str) else command
        jobs = [] if any(it.startswith("--jobs") for it in options) else ["--jobs=1"]
        budget = [] if any(it.startswith("--budget") for it in options) else ["--budget=9m"]
        return ["crash-test", *jobs, *budget, "--setup", setup, "--check", check, *options, "--",
                *program]

    def report(self, command: str | list[str], check: str, *options: str,
               setup: str = "echo old > a", code: int = 0) -> dict[str, Any]:
        words = self.words(command, check, "--json", *options, setup=setup)
        return json.loads(self.partita(*words, code=code))

    def lines_of(self, failure: dict[str, Any]) -> list[str]:
        return sorted(" ".join([it["action"], it["site"], *it["arguments"]])
                      for it in failure["schedule"]["deviations"])


class Results(CrashCase):
    def test_a_double_free_is_not_excused_if_a_handler_exits(self) -> None:
        pathlib.Path("save.c").write_text(
            "#include <signal.h>\n#include <stdio.h>\n#include <stdlib.h>\n"
            "int main(void) { signal(SIGABRT, _Exit); char* text = malloc(1);"
            ' if (fopen("b", "w") == NULL) free(text); free(text); }')
        subprocess.run(["gcc", "save.c", "-o", "save"], check=True)
        [failure] = self.report(["./save"], "true", "--disk-errors", code=1)["failures"]
        self.assertIn("double free", failure["violation"]["explanation"])

    def test_a_crash_while_the_command_handles_an_error_is_tried(self) -> None:
        command = "(echo new > b && sync b && mv b a) || { echo new > a; sync a; }"
        self.report(command, OLD_OR_NEW)
        [failure] = self.report(command, OLD_OR_NEW, "--disk-errors", code=1)["failures"]
        self.assertEqual((failure["needs_disk_error"], failure["needs_power_loss"]), (True, False))
        self.assertIn("kill", [it["action"] for it in failure["schedule"]["deviations"]])

    def test_write_sync_rename_holds_in_all_states(self) -> None:
        for disk in "ext4", "posix":
            text = self.partita(*self.words(REPLACE, SAVED, f"--set=disk={disk}"))
            self.assertIn("verdict: holds in all 6 states\n", text)

    def test_a_kill_is_enough_to_cut_a_copy(self) -> None:
        report = self.report(["cp", "a", "b"], "[ ! -s b ] || cmp -s a b", code=1,
                             setup="head -c 16384 /dev/urandom > a")
        self.assertEqual([it["needs_power_loss"] for it in report["failures"]], [False])

    def test_cut_writes_to_memory_are_named_as_not_tried(self) -> None:
        report = self.report("echo > b; cp a /dev/shm", "true")
        self.assertIn("cut short", " ".join(report["not_tried"]))

    def test_a_missing_sync_of_the_directory_needs_a_power_loss(self) -> None:
        report = self.report(REPLACE.replace("sync .;", ""), SAVED, code=1)
        [failure] = report["failures"]
        self.assertEqual((failure["needs_power_loss"], self.lines_of(failure)),
                         (True, ["crash n1 at timer command_ended #1"]))

    def test_an_acknowledgement_before_a_long_sleep_counts(self) -> None:
        self.report("echo new > b; sync b; mv b a; echo saved; sleep 100", SAVED, code=1)

    def test_failures_are_grouped_by_cause(self) -> None:
        check = ("test -e a || { echo missing >&2; exit 1; }\n"
                 "test -s a || { echo empty >&2; exit 1; }")
        report = self.report("rm a; touch b c; echo new > a", check, code=1)
        self.assertEqual([(it["violation"]["explanation"].split()[-1], it["states"],
                           it["needs_power_loss"]) for it in report["failures"]],
                         [("missing", 3, False), ("empty", 1, False)])

    def test_combinations_of_damage_are_no_further_causes(self) -> None:
        check = ("for it in a b c; do test -s $it || { echo error: $it is empty; bad=1; }; done\n"
                 'test -z "$bad" || { echo check failed; exit 1; }')
        text = self.partita(*self.words("for it in a b c; do echo new > $it; done", check,
                                        "--set=disk=posix", setup="echo old | tee a b c"), code=1)
        # Each failure ends with its own line for a replay.
        self.assertEqual(re.findall(r"^(failure . of .|replay|searched)", text, re.MULTILINE),
                         ["failure 1 of 3", "replay", "failure 2 of 3", "replay",
                          "failure 3 of 3", "replay", "searched"])

    def test_none_is_a_command_like_any_other(self) -> None:
        pathlib.Path("none").write_text("#!/bin/sh\necho ran >> log\n")
        pathlib.Path("none").chmod(0o755)
        report = self.report(["none"], "none", "--env=PATH=.:/usr/bin:/bin", setup="none")
        self.assertEqual(report["states"]["total"], 3)

    def test_a_torn_overwrite_comes_first_and_a_kill_is_enough(self) -> None:
        command = python("for it in range(20): os.mkdir(str(it))\n"
                         "os.write(os.open('a', os.O_WRONLY), b'n' * 8192)")
        text = self.partita(*self.words(command, "! grep -q no a", "--trials=1",
                                        setup="head -c 8192 /dev/zero | tr '\\0' o > a"), code=1)
        self.assertIn("in 1 state: a kill is enough\n", text)
        self.assertIn("    kill machine at write a #2 pages 1\n", text)

    def test_a_bound_is_named_with_the_number_of_states(self) -> None:
        command = python("file = os.open('a', os.O_WRONLY)\n"
                         "for it in range(6): os.pwrite(file, b'n', it * 512)")
        setup = "head -c 4096 /dev/zero > a"
        text = self.partita(*self.words(command, "true", "--trials=10", setup=setup), code=4)
        self.assertIn("10 of 64 states;", text)
        self.assertIn("at most 10 states (--trials)\n", text)
        report = self.report(command, "true", "--states-per-point=8", setup=setup, code=4)
        counts = report["states"]
        self.assertEqual((counts["complete"], counts["total"], counts["total_max"]),
                         (False, None, 64))
        self.assertEqual([it["option"] for it in report["bounds"]], ["--states-per-point"])

    def test_a_campaign_does_not_hold_with_a_test_that_is_cut(self) -> None:
        pathlib.Path("a.campaign").write_text("crash-test --trials 1 --check true -- mkdir a b\n")
        self.assertIn("not all explored", self.partita("campaign", "run", "a.campaign", code=4))

    def test_the_number_of_jobs_does_not_change_the_result(self) -> None:
        reports = [self.report("echo new > a; echo 1 > b; echo 2 > c", OLD_OR_NEW, jobs, code=1)
                   for jobs in ("--jobs=1", "--jobs=3")]
        self.assertEqual(*([it["states"], it["failures"]] for it in reports))

    def test_a_check_that_hangs_after_a_crash_is_a_failure(self) -> None:
        report = self.report("mkdir lock; rmdir lock", "while test -d lock; do sleep 60; done",
                             code=1)
        self.assertEqual([it["violation"]["kind"] for it in report["failures"]],
                         ["check does not exit"])

    def test_files_of_this_computer_can_be_the_old_state(self) -> None:
        pathlib.Path("a").write_text("old\n")
        report = self.report("echo more >> a", "grep -q old a", setup="")
        self.assertEqual((report["states"]["total"], pathlib.Path("a").read_text()), (3, "old\n"))

    def test_stores_through_a_mapping_survive_a_kill(self) -> None:
        command = python("import mmap\npage = mmap.mmap(os.open('a', os.O_RDWR), 0)\n"
                         "page[:3] = b'new'\nprint('saved', flush=True)\npage.flush()")
        [failure] = self.report(command, SAVED, code=1)["failures"]
        # A kill between two stores has not been tried.
        self.assertEqual((failure["verdict"], failure["needs_power_loss"]), ("violated", None))
        report = self.report(command, OLD_OR_NEW, "--states-per-point=4", code=4)
        self.assertEqual((report["states"]["complete"], len(report["bounds"])), (False, 1))

    def test_the_set_up_can_create_the_command_and_all_get_the_variables(self) -> None:
        setup = ("echo old > a; printf '#!/bin/sh\\necho $WORD > b; sync b; mv b a' > save; "
                 "chmod +x save")
        self.report(["./save"], 'grep -qx -e old -e "$WORD" a', "--env=WORD=a b", setup=setup)


class UnorderedStates(CrashCase):
    def only_failure(self, command, check, *options, setup="echo old > a"):
        [failure] = self.report(command, check, *options, setup=setup, code=1)["failures"]
        self.assertEqual(failure["verdict"], "violated")
        return [it for it in self.lines_of(failure) if not it.startswith("crash")]

    def test_a_file_that_replaces_another_can_have_zeros(self):
        replace = "echo new > b; mv b a; sync ."
        self.assertEqual(self.only_failure(replace, OLD_OR_NEW), ["withhold n1 at write b #1"])
        late = "read line || exit 0; grep -qx new a"
        self.assertEqual(self.only_failure(replace + "; sleep 6; echo saved", late),
                         ["withhold n1 at write b #1"])

    def test_no_sleep_replaces_a_sync(self):
        for save, loss in (("echo new > b; sync b; mv b a; sleep 5", "rename b #1"),
                           ("echo new > b; sync b; mv b a; sleep 300", "rename b #1"),
                           ("echo new 1<> a; sleep 300", "write a #2")):
            with self.subTest(save):
                self.assertEqual(self.only_failure(save + "; echo saved", SAVED),
                                 [f"withhold n1 at {loss}"])

    def test_an_old_change_survives_unless_a_line_withholds_it(self):
        command = "echo new 1<> a; sleep 30; touch b; sleep 5; echo saved"
        check = "grep -qx new a && test -e b"
        pathlib.Path("a.schedule").write_text(self.partita(*self.words(command, check, "--print")))
        self.partita("run", "a.schedule", "--with=crash n1 at timer command_ended #1")

    def test_a_size_and_its_data_survive_without_each_other(self):
        for disk in "ext4", "posix":
            with self.subTest(disk):
                self.assertEqual(
                    self.only_failure("printf new-new 1<> a", "! grep -qx new a",
                                      f"--set=disk={disk}", setup="printf old > a"),
                    ["keep_data n1 at write a #2"])
                self.assertEqual(
                    self.only_failure("echo new >> a", "! od -c a | grep -qF '\\0'",
                                      f"--set=disk={disk}"),
                    ["keep_size n1 at write a #2"])

    def test_a_synchronous_write_covers_only_its_blocks(self):
        write = "printf n | dd of=a bs=1 conv=notrunc status=none"
        check = "read line || exit 0; tail -c 1 a | grep -q n"
        setup = "head -c 9000 /dev/zero | tr '\\0' o > a"
        for disk in "ext4", "posix":
            with self.subTest(disk):
                command = f"{write} seek=8999; {write} oflag=dsync seek=%d; echo saved"
                self.report(command % 0, check, f"--set=disk={disk}", setup=setup, code=1)
                self.report(command % 8998, check, f"--set=disk={disk}", setup=setup)

    def test_a_mode_needs_a_sync(self):
        check = "read line || exit 0; test -x a"
        self.assertEqual(self.only_failure("chmod +x a; echo saved", check),
                         ["withhold n1 at attributes a #1"])
        self.report("chmod +x a; sync a; echo saved", check)

    def test_a_full_disk_cuts_a_write_short(self):
        save = "f = os.open('b', os.O_CREAT | os.O_WRONLY)\n%s\nos.fsync(f), os.rename('b', 'a')"
        check, setup = "test $(wc -c < a) = 8192", "head -c 8192 /dev/zero > a"
        self.assertEqual(self.only_failure(python(save % "os.write(f, bytes(8192))"), check,
                                           "--disk-errors", setup=setup),
                         ["fill n1 at write b #1 pages 1"])
        self.report(python(save % "assert os.write(f, bytes(8192)) == 8192"), check,
                    "--disk-errors", setup=setup)

    def test_the_result_says_all_only_if_nothing_was_left_out(self):
        for command, omission in [
                ("echo > b; sleep infinity &", "children"),
                ("echo > b; while sleep 1; do :; done &", "children"),
                (python("import mmap\nmmap.mmap(os.open('a', os.O_RDWR), 1)[0] = 111\n"
                        "os.mkdir('d')"), "between the stores")]:
            with self.subTest(command):
                text = " ".join(self.partita(*self.words(command, "true")).split())
                self.assertRegex(text, r"verdict: holds in \d+ states")
                self.assertNotRegex(text, r"all \d")
                self.assertIn(omission, text)


class Children(CrashCase):
    def test_a_child_that_outlives_the_command_has_crash_points(self):
        self.assertIn("holds in all", self.partita(*self.words(f"(sleep 90; {REPLACE}) &", SAVED)))
        report = self.report("(sleep 90; echo new > a) &", OLD_OR_NEW, code=1)
        self.assertEqual([it["needs_power_loss"] for it in report["failures"]], [False])
        self.assertIn("exact", self.partita("replay", report["counterexamples"][0], code=1))

    def test_the_crash_of_such_a_child_counts(self):
        words = self.words("echo > b; (sleep 1; sh -c 'kill -SEGV $$') &", "true")
        self.assertIn("child sh was killed by SIGSEGV", self.partita(*words, code=2))


class OtherMount(CrashCase):
    def test_a_rename_between_file_systems_is_named_as_not_tried(self):
        os.mkdir("scratch")
        words = self.words("echo new > scratch/b; sync scratch/b; mv scratch/b a", OLD_OR_NEW)
        self.assertIn("holds in all", self.partita(*words))
        mount = ["unshare", "--map-root-user", "--mount", "sh", "-c",
                 'mount -t tmpfs tmpfs scratch && exec "$@"', "sh"]
        if subprocess.run([*mount, "true"], capture_output=True, check=False).returncode != 0:
            self.skipTest("this computer does not allow a mount namespace")
        text = subprocess.check_output([*mount, PARTITA, *words], text=True)
        self.assertNotIn("holds in all", text)
        self.assertIn("between two file systems", text)


class Options(CrashCase):
    def test_a_recovery_that_cannot_be_repeated_fails_only_if_it_crashes(self) -> None:
        command = "echo new > b; sync b; mv b log; sync .; echo saved; mv log a; sync ."
        check = f"if test -e log; then text=$(cat log); rm log; echo $text > a; fi; {SAVED}"
        self.report(command, check)
        report = self.report(command, check, "--crash-recovery", code=1)
        [failure] = report["failures"]
        self.assertEqual((report["command"]["failing"], failure["verdict"],
                          failure["needs_power_loss"]), (0, "violated", False))
        self.assertEqual([it.split()[0] for it in self.lines_of(failure)].count("kill"), 2)
        report = self.report(command, f"if test -e log; then mv log a; fi; {SAVED}",
                             "--crash-recovery")
        self.assertTrue(report["recovery"]["complete"])

    def test_an_ignored_error_is_found(self) -> None:
        careful = self.report("set -e; " + REPLACE, SAVED, "--disk-errors")
        self.assertTrue(careful["disk_errors"]["complete"])
        report = self.report(REPLACE, SAVED, "--disk-errors", code=1)
        self.assertEqual({it["needs_disk_error"] for it in report["failures"]}, {True})

    def test_a_repeated_sync_does_not_make_up_for_a_failed_one(self) -> None:
        command = python("file = os.open('a', os.O_WRONLY)\nos.write(file, b'new')\n"
                         "try: os.fsync(file)\nexcept OSError: os.fsync(file)\nprint('saved')")
        [failure] = self.report(command, SAVED, "--disk-errors", code=1)["failures"]
        self.assertEqual(self.lines_of(failure),
                         ["crash n1 at timer command_ended #1", "fail n1 at sync a #1"])


class OtherCommands(CrashCase):
    def test_a_counterexample_is_an_ordinary_one(self) -> None:
        pathlib.Path("save.sh").write_text("echo new > a; echo saved")
        [name] = self.report(["sh", "save.sh"], SAVED, code=1)["counterexamples"]
        self.assertIn("exact", self.partita("replay", name, code=1))
        self.assertIn("the check exited with code 1", self.partita("why", name, code=1))
        self.partita("shrink", name, code=1)
        self.partita("regress", code=1)
        pathlib.Path("save.sh").write_text(REPLACE)
        self.assertIn("fixed", self.partita("regress"))

    def test_the_printed_test_can_be_run_and_explored(self) -> None:
        text = self.partita(*self.words("echo new > a\necho saved", SAVED, "--print"))
        pathlib.Path("a.schedule").write_text(text)
        self.partita("run", "a.schedule")
        self.partita("explore", "crash-test", "--schedule=a.schedule", "--trials=100", code=1)


class Refusals(CrashCase):
    def test_what_fails_without_a_crash_is_bad_input(self) -> None:
        for words, message in (
                (self.words(REPLACE, "exit 3"), "without a crash, the check exited with code 3"),
                (self.words("exit 4", "true"), "without a crash, the command exited with code 4"),
                (self.words(REPLACE, "true", setup="exit 5"), "the set-up exited with code 5"),
                (self.words(REPLACE, "sleep 9999"), "the check did not exit within 10 minutes"),
                (self.words(["missing"], "true"), 'no program "missing" in PATH'),
                (self.words(REPLACE, " "), "--check: expected a shell command"),
                (self.words(REPLACE, "none"), "without a crash, the check exited with code 127"),
                (self.words(REPLACE, "true", setup="none"), "the set-up exited with code 127"),
                (self.words(REPLACE, "true", "--set=command=ls"), "this or a command after --"),
                (self.words(REPLACE, "true", "--set=check=ls"), "either this or --check"),
                (["crash-test", "--check=true", "true"], "expected -- before the command"),
                (["crash-test", "--check=true"], "expected a command and a check")):
            with self.subTest(message):
                text = self.partita(*words, code=2)
                self.assertIn(message, text)
                self.assertEqual(text.count("\n"), 1)

    def test_a_carriage_return_belongs_to_the_name_of_an_interpreter(self) -> None:
        pathlib.Path("save").write_bytes(b"#!/bin/sh\r\necho new > a\n")
        pathlib.Path("save").chmod(0o755)
        self.assertRaises(FileNotFoundError, subprocess.run, ["./save"])
        self.assertIn("no interpreter",
                      self.partita(*self.words(["./save"], "true", setup=""), code=2))
        self.assertIn("exited with code 127", self.partita(*self.words("./save", "true"), code=2))

    def test_a_command_that_changes_no_file_proves_nothing(self) -> None:
        self.assertEqual(self.report("cat a", "true", code=4)["reason"]["kind"], "no file changes")

    def test_a_command_that_differs_between_runs_is_refused(self) -> None:
        # The instruction rdrand cannot be controlled: rdrand eax; ret.
        command = python("import ctypes, mmap\ncode = mmap.mmap(-1, 4096, prot=7)\n"
                         "code.write(bytes.fromhex('0fc7f0c3'))\n"
                         "address = ctypes.addressof(ctypes.c_char.from_buffer(code))\n"
                         "print(ctypes.CFUNCTYPE(ctypes.c_int)(address)())")
        self.assertIn("nondeterminism", self.report(command, "true", code=3))

    def test_a_signal_ends_the_search_with_partial_results(self) -> None:
        command = "for it in $(seq 300); do echo $it >> a; echo $it; done"
        words = self.words(command, "cat", "--json", "--progress=json")
        with subprocess.Popen([PARTITA, *words], stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True) as search:
            assert search.stderr is not None
            search.stderr.readline()
            search.send_signal(signal.SIGINT)
            report = json.loads(search.communicate()[0])
        self.assertEqual((search.returncode, report["interrupted"]), (4, True))


class Stores(CrashCase):
    def sqlite(self, journal: str, synchronous: str, code: int) -> dict[str, Any]:
        pathlib.Path("work.sql").write_text(
            f"PRAGMA synchronous={synchronous};\n"
            + "".join(f"INSERT INTO t VALUES ({it});\n.print {it}\n" for it in (1, 2)))
        check = ('test "$(sqlite3 db "PRAGMA integrity_check" '
                 '"SELECT count(*) >= $(wc -l) FROM t")" = "ok\n1"')
        setup = f"sqlite3 db 'PRAGMA journal_mode={journal}' 'CREATE TABLE t (n PRIMARY KEY)'"
        return self.report(["sqlite3", "db", ".read work.sql"], check, setup=setup, code=code)

    def test_sqlite_holds_with_a_journal_and_extra_and_with_wal_and_full(self) -> None:
        self.assertTrue(self.sqlite("DELETE", "EXTRA", code=0)["states"]["complete"])
        # The unsynced frames of the log can leave more states than the bound of one point.
        states = self.sqlite("WAL", "FULL", code=0)["states"]
        self.assertEqual(states["tried"], states["listed"])

    def test_sqlite_loses_a_commit_with_a_journal_and_full_or_off(self) -> None:
        for synchronous in "FULL", "OFF":
            failures = self.sqlite("DELETE", synchronous, code=1)["failures"]
            self.assertEqual({it["needs_power_loss"] for it in failures}, {True})

    def test_lmdb_holds(self) -> None:
        start = "import lmdb, sys\nstore = lmdb.open('db')\n"
        pathlib.Path("check.py").write_text(
            start + "assert all(store.begin().get(it) for it in sys.stdin.buffer.read().split())")
        command = ["python3", "-c", start + "for key in 'ab':\n"
                   "    with store.begin(write=True) as it: it.put(key.encode(), b'1')\n"
                   "    print(key, flush=True)"]
        report = self.report(command, "python3 check.py", setup="python3 check.py")
        self.assertTrue(report["states"]["complete"])

    def test_git_does_not_survive_a_power_loss_by_default(self) -> None:
        command = "git -c user.name=a -c user.email=a@example.org commit --allow-empty -m one"
        report = self.report(command.split(), "git fsck", "--stop-at-first", setup="git init -q",
                             code=1)
        self.assertEqual([it["verdict"] for it in report["failures"]], ["violated"])

    def test_the_examples_of_stores_run(self) -> None:
        shutil.copytree(EXAMPLES.parent / "stores", "stores")
        for file, code, text in ("git-gc.sh", 1, "'other'"), ("lmdb_store.py", 0, "holds in"):
            result = subprocess.run(["./try", file, "--jobs=1", "--stop-at-first", "--budget=9m"],
                                    cwd="stores", env={**os.environ, "PARTITA": PARTITA},
                                    capture_output=True, text=True)
            self.assertEqual(result.returncode, code, result.stdout + result.stderr)
            self.assertIn(text, result.stdout)


if __name__ == "__main__":
    unittest.main()
