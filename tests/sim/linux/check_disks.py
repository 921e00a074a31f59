"""check_disks.py PARTITA [TEST...]. As root, PARTITA_MOUNT_EXT4=1 also tests a real ext4 image."""
import contextlib
import os
import pathlib
import shutil
import subprocess
import unittest
from typing import Iterator

from case import PROGRAMS, Case
from seeds import trials_for
from programs.disk_rules import CASES

RULES = PROGRAMS / "disk_rules.py"
POWER_LOSS = "fault crash n1", "fault restart n1", "sleep 1"


class Ext4(Case):
    def test_a_power_loss_leaves_what_ext4_leaves(self) -> None:
        for name, (_, files) in CASES.items():
            with self.subTest(name):
                file = self.servers(f"""
sys.path.append({str(RULES.parent)!r})
import disk_rules
is_first = not os.path.exists('work')
os.makedirs('work', exist_ok=True), os.sync(), os.chdir('work')
if is_first: disk_rules.CASES[{name!r}][0](), os.mkdir('../ended')
else: disk_rules.show()""")
                lines = self.printed(file, "crash n1 at create ended: #1 for 1ms", "sleep 20")
                self.assertEqual(lines, [f"files: {files}".strip()])


@unittest.skipUnless(os.environ.get("PARTITA_MOUNT_EXT4"), "mounts an image")
class RealExt4(Case):
    def test_the_expected_files_are_those_of_a_real_ext4(self) -> None:
        os.mkdir("disk")
        for name, (_, files) in CASES.items():
            with self.subTest(name):
                subprocess.run(["/sbin/mkfs.ext4", "-qF", "-b4096", "image", "16M"], check=True,
                               capture_output=True)
                with self.mounted("image"):
                    os.mkdir("disk/work")
                    subprocess.run(["sync", "-f", "disk"], check=True)
                    # The process stays alive, because closing a file can start its writeback.
                    with subprocess.Popen(["python3", "-i", RULES, name], cwd="disk/work",
                                          stdin=subprocess.PIPE, stderr=subprocess.PIPE) as case:
                        assert case.stderr is not None
                        self.assertEqual(case.stderr.read(3), b">>>")
                        shutil.copy("image", "copy")
                        case.communicate()
                with self.mounted("copy"):
                    text = subprocess.check_output(["python3", RULES, "show"], cwd="disk/work")
                self.assertEqual(text.decode().strip(), f"files: {files}".strip())

    @contextlib.contextmanager
    def mounted(self, image: str) -> Iterator[None]:
        subprocess.run(["mount", "-o", "loop", image, "disk"], check=True)
        try:
            yield
        finally:
            subprocess.run(["umount", "disk"], check=True)


class Faults(Case):
    LOG = """
if os.path.exists('data/log'): print(open('data/log').read())
else:
    os.makedirs('data', exist_ok=True)
    log = os.open('data/log', os.O_CREAT | os.O_WRONLY)
    os.write(log, b'a'), os.fsync(log)
    try: os.write(log, b'b')
    except OSError as error: print(error.strerror)"""

    def after_crash(self, *lines: str) -> list[str]:
        return self.printed(self.servers(self.LOG), "sleep 1", *lines, *POWER_LOSS)

    def test_unsynced_data_survives_if_it_is_kept_or_old(self) -> None:
        self.assertEqual(self.after_crash(), ["a"])
        self.assertEqual(self.after_crash("keep n1 at write data:log #2"), ["ab"])
        self.assertEqual(self.after_crash("fault writeback n1"), ["ab"])
        self.assertEqual(self.after_crash("sleep 25"), ["a"])
        self.assertEqual(self.after_crash("sleep 35"), ["ab"])

    def test_posix_needs_a_sync_of_the_directory(self) -> None:
        steps = (f"--with={it}" for it in ("sleep 60", *POWER_LOSS))
        words = "run", self.servers(self.LOG), "--set=logs=on", *steps
        self.assertIn("n1 prints ab", self.partita(*words))
        self.assertNotIn("n1 prints", self.partita(*words, "--set=disk=posix"))

    def test_faults_reach_the_program(self) -> None:
        self.assertEqual(self.after_crash("fill n1 at write data:log #2"),
                         ["No space left on device", "a"])
        self.assertEqual(self.after_crash("fail n1 at write data:log #2"),
                         ["Input/output error", "a"])
        self.assertEqual(self.after_crash("rot n1 at write data:log #1 bit 1"), ["c"])

    def test_fallocate_fails_on_a_full_disk_but_ftruncate_does_not(self) -> None:
        file = self.servers("""
file = os.open('f', os.O_CREAT | os.O_WRONLY)
time.sleep(2), os.ftruncate(file, 10)
try: os.posix_fallocate(file, 0, 20)
except OSError as error: print(error.strerror)""")
        self.assertEqual(self.printed(file, "sleep 1", "fault full_disk n1", "sleep 2"),
                         ["No space left on device"])

    def test_a_changed_file_of_the_machine_keeps_its_old_content(self) -> None:
        pathlib.Path("f").write_text("old")
        file = self.servers("print(open('f').read())\nos.write(os.open('f', os.O_RDWR), b'n')")
        self.assertEqual(self.printed(file, "sleep 1", *POWER_LOSS), ["old", "old"])
        self.assertEqual(self.printed(file, "sleep 40", *POWER_LOSS), ["old", "nld"])


class Damage(Case):
    STORE = """
if os.path.exists('f'):
    file = os.open('f', os.O_RDWR)
    def show():
        try: print(os.pread(file, 3, 0).decode(), os.fstat(file).st_size)
        except OSError as error: print(error.strerror)
    show(), os.pwrite(file, b'new', 0), os.fsync(file), show()
else:
    os.write(os.open('next', os.O_CREAT | os.O_WRONLY), b'old')
    os.rename('next', 'f'), os.sync()"""

    def test_a_file_is_damaged_while_its_machine_has_no_power(self):
        file = self.servers(self.STORE)
        for line, first in [("flip n1 at rest f #1 bit 1", "mld 3"),
                            ("flip n1 at rest next #1 bit 1", "mld 3"),
                            ("truncate n1 at rest f #1 to 2", "ol 2"),
                            ("truncate n1 at rest f #1 to 3", "old 3"),
                            ("spoil n1 at rest f #1 byte 2", "Input/output error")]:
            with self.subTest(line):
                self.assertEqual(self.printed(file, "sleep 1", *POWER_LOSS, line), [first, "new 3"])

    def test_why_names_the_damage_and_its_reader(self):
        pathlib.Path("server.sh").write_text(
            "test ! -e a || grep -qx value a || exit 1\necho value > a; sync; sleep 9999")
        pathlib.Path("a.cluster").write_text("app processes\nnode db: sh server.sh\n")
        for line, fault in [("flip db at rest a #1 bit 9", "flips a bit at offset 1"),
                            ("truncate db at rest a #1 to 2", "cuts the file from 6 to 2 bytes"),
                            ("revert db at rest a #1", "replaces the file with an older copy"),
                            ("spoil db at rest a #1", "makes 6 bytes at offset 0 unreadable")]:
            with self.subTest(line):
                pathlib.Path("a.schedule").write_text("\n".join(
                    ["app processes cluster=a.cluster", "sleep 1", *POWER_LOSS, line]))
                self.assertRegex(" ".join(self.partita("why", "a.schedule", code=1).split()),
                                 f"while db has no power, a fault of a {fault}. "
                                 r"After event \d+, grep on db reads")

    def test_an_older_copy_is_that_of_the_last_boot(self):
        lines = self.printed(self.servers(self.STORE), "sleep 1", *POWER_LOSS, *POWER_LOSS,
                             "revert n1 at rest f #2")
        self.assertEqual(lines, ["old 3", "new 3", "old 3", "new 3"])

    def explore(self, server, *options, code):
        pathlib.Path("server.sh").write_text(server + "\nsleep 9999")
        pathlib.Path("a.cluster").write_text("app processes\nnode db: sh server.sh\n")
        return self.partita("explore", "a.cluster", f"--trials={trials_for(code, 100)}",
                            "--no-save", "--first-start", *options, code=code)

    def test_a_search_damages_files_only_on_request(self):
        server = ("test ! -e a || grep -qx value a || exit 1\nsleep 1\n"
                  "echo value > b; sync b; mv b a; sync .")
        self.explore(server, "--kinds=crash,writeback", code=0)
        self.assertRegex(self.explore(server, "--kinds=crash,disk_corruption", code=1),
                         r"\n    (\w+ db at rest |(lose|misdirect|rot) db at write )")

    def test_a_search_finds_zeros_in_a_replaced_file(self):
        server = ("test ! -e a || grep -qx value a || exit 1\nsleep 1\n"
                  "test -e a || { echo value > c; sync c; mv c a; }\n"
                  "echo value > b || exit 0; mv b a; sync .")
        self.assertIn("withhold", self.explore(server, "--kinds=crash,writeback", code=1))
        self.explore(server.replace("mv b a", "sync b; mv b a"), "--kinds=crash,writeback", code=0)


if __name__ == "__main__":
    unittest.main()
