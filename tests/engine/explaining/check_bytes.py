"""check_bytes.py PARTITA SMALL_STORES [TEST...]: disk failures in bytes, and their export."""
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import unittest
from typing import Any

from cluster_case import ClusterCase, write

STORES = os.path.abspath(sys.argv.pop(1))
PAGE = 4096


class StoreCase(ClusterCase):
    """Runs programs/small_stores.cpp as the server `db`."""

    def store(self, kind: str, *lines: str, file: str = "data", options: str = "") -> str:
        shutil.copy(STORES, "store")
        self.cluster(f"setup db: ./store {kind} create {file}",
                     f"node db: ./store {kind} serve {file}")
        return write("a.schedule", f"app processes cluster=a.cluster {options}", *lines)

    def why(self, schedule: str) -> tuple[str, dict[str, Any]]:
        report = self.report("why", schedule, code=1)
        return " ".join(report["findings"]), report


TORN = ("sleep 1", "restart db at sync data #2", "keep db at write data #2 sectors 1..16")
CRASH = ("sleep 1", "fault crash db")


class Events(StoreCase):
    def test_a_disk_event_has_its_bytes_and_its_function(self) -> None:
        schedule = self.store("pages", "sleep 1")
        events = json.loads(self.partita("trace", schedule, "--json"))
        event, = (it for it in events if it.get("text") == "write data #2")
        self.assertEqual(
            [event[it] for it in ("path", "offset", "length", "durable_bytes", "system_call")],
            ["data", PAGE, 3 * PAGE, 3 * PAGE, "pwrite64"])
        self.assertRegex(event["function"], r"^put \(small_stores\.cpp:\d+\)$")
        self.assertRegex(event["stack"][1], "^update_pages ")
        for words in (("trace",), ("trace", "--lines"), ("replay", "--trace", "--all")):
            self.assertRegex(self.text(*words, schedule),
                             r"write data #2\W+12,288 bytes at offset 4096 in put ")


class Explanations(StoreCase):
    def test_a_torn_overwrite_and_its_reader_are_named(self) -> None:
        text, report = self.why(self.store("pages", *TORN))
        self.assertRegex(text, "overwrites 12,288 durable bytes of data at offset 4096 "
                         r"\(pwrite64 in put .*, called by update_pages")
        self.assertIn("the file gets 8,192 bytes at offset 4096, but not the other 4,096", text)
        damage, = report["disk"]["damages"]
        self.assertEqual((damage["kind"], damage["reader"]["offset"]), ("torn", PAGE))
        self.assertRegex(damage["reader"]["stack"][1], "^verify_pages ")
        self.assertEqual(report["disk"]["missing_syncs"], [])

    def test_a_kill_that_tears_the_same_write_is_enough(self) -> None:
        schedule = self.store("pages", *TORN)
        for command, label in ("why", "kill is enough"), ("replay", "needs no power loss"):
            self.assertRegex(self.text(command, schedule, code=1),
                             label + ": .*kill db at write data #2 pages 2 for 1ms")
            self.assertIs(self.report(command, schedule, code=1)["needs_power_loss"], False)

    def test_a_kill_between_two_calls_names_the_truncation(self) -> None:
        text, _ = self.why(self.store("rewrite", "sleep 1", "kill db at resize data #2 for 1ms"))
        self.assertIn("truncates data from 8 to 0 bytes, which discards 8 durable bytes", text)
        self.assertIn("reads data at offset 0 and gets 0 bytes", text)
        self.assertNotIn("sync", text.replace("fsync", ""))

    def test_a_missing_sync_between_two_writes_is_proved(self) -> None:
        text, report = self.why(self.store("pointer", "sleep 1", "restart db at sync data #2",
                                           "keep db at write data #3"))
        lost = report["disk"]["damages"][0]
        self.assertEqual((lost["kind"], lost["ranges"]),
                         ("lost", [{"begin": 2 * PAGE, "end": 3 * PAGE}]))
        self.assertEqual(report["disk"]["missing_syncs"],
                         [{"path": "data", "after_event": lost["change"]["event"]}])
        self.assertIn("reaches the disk before", text)
        self.assertIs(report["needs_power_loss"], True)

    def test_the_syncs_are_those_of_the_disk_model(self) -> None:
        def syncs(options: str) -> list[str]:
            _, report = self.why(self.store("segment", *CRASH, options=options))
            return [it["path"] for it in report["disk"]["missing_syncs"]]
        # The index is synced, which commits all names under ext4.
        self.assertEqual(syncs(""), ["data.segment"])
        self.assertEqual(syncs("disk=posix"), [".", "data.segment"])

    def test_a_corrupted_write_and_its_reader_are_named(self) -> None:
        text, _ = self.why(self.store("pages", *CRASH, "rot db at write data #2"))
        self.assertRegex(text, r"flips a bit at offset \d+\. After event \d+, store on db reads ")

    def test_the_page_has_the_file_as_text(self) -> None:
        schedule = self.store("pages", "sleep 1", "kill db at write <!--<b> #2 pages 1 for 1ms",
                              file="'<!--<b>'")
        self.partita("why", schedule, "--html=a.html", code=1)
        page = pathlib.Path("a.html").read_text()
        self.assertNotIn("<!--<b>", page)
        data = json.loads(page.split('id="data">')[1].split("</script>")[0])
        file, = data["files"]
        self.assertEqual(file["title"], "<!--<b> on db")
        self.assertIn([{"kind": "stored", "begin": PAGE, "end": 2 * PAGE},
                       {"kind": "lost", "begin": 2 * PAGE, "end": 4 * PAGE}],
                      [it["spans"] for it in file["rows"]])


class FolderCase(StoreCase):
    def export(self, schedule: str) -> pathlib.Path:
        """Moves the folder away from the project, as a maintainer would have it."""
        self.partita("debug", schedule, "--export=bug")
        folder = pathlib.Path("bug").rename("it's sent").resolve()
        os.remove("store")
        return folder

    def assert_fails(self, folder: pathlib.Path, script: str) -> None:
        def contents() -> dict[pathlib.Path, bytes]:
            return {it: it.read_bytes() for it in folder.rglob("*") if it.is_file()}
        before = contents()
        result = subprocess.run(["sh", folder / script], capture_output=True, text=True, timeout=60)
        self.assertEqual(result.returncode, 3, result.stderr)
        self.assertIn((folder / "expected.txt").read_text(), result.stderr)
        self.assertEqual(contents(), before)


class Folders(FolderCase):
    def test_the_check_fails_on_the_files_of_a_power_loss(self) -> None:
        folder = self.export(self.store("segment", *CRASH))
        self.assert_fails(folder, "check.sh")
        self.assertEqual((folder / "expected.txt").read_text(), "damaged: the segment is short\n")
        self.assertEqual((folder / "files/data.segment").read_bytes(), b"")
        self.assertRegex((folder / "calls.txt").read_text(),
                         r"writes 8 bytes to data\.segment at offset 0\n +! the call is lost\n")
        self.assertFalse((folder / "reproduce.sh").exists())

    def test_bad_requests_write_nothing(self) -> None:
        schedule = self.store("pages", *TORN)
        write("full/file", "mine")
        self.assertIn("already exists", self.partita("debug", schedule, "--export=full", code=2))
        self.assertEqual(os.listdir("full"), ["file"])
        self.partita("debug", schedule, "--export=bug", "--at=3", code=2)
        self.partita("debug", self.store("pages", "sleep 1"), "--export=bug", code=2)
        self.assertFalse(os.path.exists("bug"))


@unittest.skipUnless(shutil.which("strace"), "needs strace")
class Strace(FolderCase):
    def test_a_kill_is_injected_before_the_next_call(self) -> None:
        folder = self.export(self.store("rewrite", "sleep 1", "kill db at resize data #2 for 1ms"))
        self.assertIn('-P "$work"/data -e trace=pwrite64 -e inject=pwrite64:signal=KILL:when=2',
                      (folder / "reproduce.sh").read_text())
        self.assert_fails(folder, "check.sh")
        self.assert_fails(folder, "reproduce.sh")

    def test_a_call_that_a_kill_prevents_is_the_one_for_strace(self) -> None:
        folder = self.export(self.store("replace", "sleep 1", "fail db at rename data.new #1",
                                        "kill db at rename data.new #1 for 1ms"))
        self.assertIn("! the call is prevented by the kill", (folder / "calls.txt").read_text())
        self.assertIn("inject=rename:signal=KILL:when=1", (folder / "reproduce.sh").read_text())
        self.assert_fails(folder, "reproduce.sh")

    def test_a_tear_is_imitated_and_the_folder_says_so(self) -> None:
        folder = self.export(self.store("pages", *TORN))
        self.assertIn("strace cannot tear a write", (folder / "README.md").read_text())
        self.assertEqual((folder / "torn.bin").read_bytes(), b"b" * 2 * PAGE)
        self.assert_fails(folder, "check.sh")
        self.assert_fails(folder, "reproduce.sh")

    def test_a_call_that_names_a_path_is_counted_and_quoted(self) -> None:
        name = "a'$(exit);`b`"
        kill = f"kill db at remove {name} #2 for 1ms"
        folder = self.export(self.store("replace", "sleep 1", kill, file=shlex.quote(name)))
        self.assertRegex((folder / "reproduce.sh").read_text(), "inject=rename:signal=KILL:when=2")
        self.assert_fails(folder, "reproduce.sh")


@unittest.skipUnless(shutil.which("strace"), "needs strace")
class CrashTests(FolderCase):
    """The check fails with the code 3 if acknowledged work is lost, or the file is empty."""

    def found(self, script: str, *options: str) -> str:
        check = "read -r line; grep -qx \"${line:-...}\" file || { echo lost >&2; exit 3; }"
        text = self.partita("crash-test", "--jobs=1", "--stop-at-first", *options,
                            "--setup=echo old > file", "--check=" + check, "--", "sh", "-c", script,
                            code=1)
        return str(re.findall(r" replay (\w+)", text)[0])

    def assert_reproduces(self, found: str) -> None:
        self.partita("debug", found, "--export=bug")
        for script in "check.sh", "reproduce.sh":
            self.assert_fails(pathlib.Path("bug").resolve(), script)

    def test_the_check_reads_what_the_killed_command_has_printed(self) -> None:
        self.assert_reproduces(self.found(": > log; echo new; echo new > next; mv next file"))

    def test_strace_does_not_look_for_a_temporary_name(self) -> None:
        for step in "sed -i s/a/b/ file", "echo a > other.$$; mv other.$$ other":
            with self.subTest(step=step):
                shutil.rmtree("bug", ignore_errors=True)
                # strace kills only one process, so the shell must end with it.
                self.assert_reproduces(self.found(f"set -e; : > file; {step}; echo new > file"))
                self.assertNotRegex(pathlib.Path("bug/reproduce.sh").read_text(),
                                    r"-P \S*(sed|other\.)")

    def test_an_error_is_injected_too(self) -> None:
        self.assert_reproduces(self.found(
            "echo new > next; sync next; mv next file; sync .; echo new", "--disk-errors"))

    def test_a_stale_lock_file_is_the_last_change(self) -> None:
        self.partita("crash-test", "--jobs=1", "--check=test ! -e lock", "--",
                     "sh", "-c", ": > lock; rm lock", code=1)
        found, = re.findall(r'"id":"(\w+)"', self.partita("corpus", "list", "--json"))
        damage, = self.why(found)[1]["disk"]["damages"]
        self.assertEqual((damage["kind"], damage["change"]["text"], damage["reader"]["text"]),
                         ("last", "creates lock", "looks up lock"))

    def test_a_lost_rename_needs_a_sync_of_its_directory(self) -> None:
        text, report = self.why(self.found("echo new > next; sync next; mv next file; echo new"))
        self.assertIn("mv on machine renames next to file, which replaces 4 durable bytes", text)
        self.assertEqual([it["path"] for it in report["disk"]["missing_syncs"]], ["."])


if __name__ == "__main__":
    unittest.main()
