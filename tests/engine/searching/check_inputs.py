"""Shards and --resume files belong to the programs that they tested."""
import os
import pathlib
import shutil
import subprocess
import time
import unittest

from case import PARTITA, Case
from seeds import with_seed

CLIENT = """echo '{"process":1,"type":"invoke","f":"write","value":1}'
echo '{"process":1,"type":"ok","f":"write","value":1}'"""
# Only a server that has been restarted reads recovery.sh.
SERVER = """[ -e started ] && . ./recovery.sh
. ./settings.sh
touch started && sync
exec sleep 1000"""
ECHO_NODE = """while read -r line; do
    id=${line##*\\"msg_id\\":}; source=${line##*\\"src\\":}; self=${line##*\\"dest\\":}
    printf '{"src":%s,"dest":%s,"body":{"type":"init_ok","in_reply_to":%s}}\\n' \\
        "${self%%[,\\}]*}" "${source%%[,\\}]*}" "${id%%[,\\}]*}"
done"""


def script(name: str, text: str) -> None:
    path = pathlib.Path(name)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


def edit(name: str) -> None:
    with open(name, "a") as file:
        file.write("# another version\n")


class ProjectCase(Case):
    def setUp(self) -> None:
        super().setUp()
        for name, text in [("server", SERVER), ("client", CLIENT), ("settings", ":"),
                           ("recovery", ":")]:
            script(f"project/{name}.sh", text)
        pathlib.Path("project/a.cluster").write_text(
            "app processes\nnode a: ./server.sh\nclient: ./client.sh\ncheck: register\n")


class Shards(ProjectCase):
    def setUp(self) -> None:
        super().setUp()
        self.campaign("explore a.cluster --seeds 1..2 --trials 1 --with 'wait 1s' "
                      "--with 'fault crash a' --with 'fault restart a'")

    def campaign(self, line: str) -> None:
        pathlib.Path("project/a.campaign").write_text(line + "\n")

    def shard(self, number: int, project: str = "project") -> str:
        return self.partita("campaign", "shard", f"{project}/a.campaign", f"--shard={number}/2",
                            "--jobs=1")

    def merge(self, code: int = 0) -> str:
        return self.partita("campaign", "merge", "a-1-of-2.db", "a-2-of-2.db", "--out=all.db",
                            code=code)

    def test_run_again_after_any_file_has_changed(self) -> None:
        self.shard(1)
        self.assertIn("up to date", self.shard(1))
        for name in ("a.cluster", "server.sh", "settings.sh", "recovery.sh"):
            with self.subTest(name=name):
                edit(f"project/{name}")
                self.assertNotIn("up to date", self.shard(1))

    def test_a_link_into_proc_is_no_changed_file(self) -> None:
        # As /etc/mtab is. The real file differs for each process that reads it.
        os.symlink("/proc/self/stat", "project/status")
        script("project/settings.sh", "cat status /etc/mtab; :")
        self.shard(1)
        self.assertIn("up to date", self.shard(1))
        self.shard(2)
        self.merge()

    def test_run_again_after_a_folder_has_gone_or_an_empty_file_has_come(self) -> None:
        script("project/settings.sh", "[ -d data ]; [ -e one ]; [ -e other ]; :")
        pathlib.Path("project/one").touch()
        pathlib.Path("project/data").mkdir()
        self.shard(1)
        pathlib.Path("project/data").rmdir()
        self.assertNotIn("up to date", self.shard(1))
        pathlib.Path("project/other").touch()
        self.assertNotIn("up to date", self.shard(1))

    def test_run_again_after_a_new_file_that_only_a_recovery_looks_for(self) -> None:
        script("project/recovery.sh", "[ -e extra ]; ls parts; :")
        pathlib.Path("project/parts").mkdir()
        self.shard(1)
        for name, matters in ("other", False), ("extra", True), ("parts/new", True):
            pathlib.Path("project", name).touch()
            self.assertEqual("up to date" not in self.shard(1), matters, name)

    def test_that_prove_nothing_do_not_pass(self) -> None:
        with open("project/a.cluster", "a") as file:
            file.write("setup a: false\n")
        self.campaign("explore a.cluster --trials 3")
        self.assertIn("proves nothing",
                      self.partita("campaign", "run", "project/a.campaign", "--jobs=1", code=4))

    def test_of_two_versions_are_not_merged(self) -> None:
        self.shard(1)
        edit("project/recovery.sh")
        self.shard(2)
        self.assertIn("a-2-of-2.db: tested a different recovery.sh than a-1-of-2.db",
                      self.merge(code=2))

    def test_of_a_copy_are_those_of_the_original(self) -> None:
        shutil.copytree("project", "deeper/copy", copy_function=shutil.copy)
        self.shard(1)
        self.assertIn("up to date", self.shard(1, "deeper/copy"))
        self.shard(2, "deeper/copy")
        self.merge()
        self.partita("campaign", "run", "project/a.campaign", "--jobs=1")
        self.assertEqual(pathlib.Path("all.db").read_bytes(), pathlib.Path("a.db").read_bytes())

    def test_run_again_if_the_path_selects_another_program(self) -> None:
        self.addCleanup(os.environ.__setitem__, "PATH", os.environ["PATH"])
        self.shard(1)
        script("tools/sync", "exec /bin/sync")
        os.environ["PATH"] = os.path.abspath("tools") + ":" + os.environ["PATH"]
        self.assertNotIn("up to date", self.shard(1))

    def test_belong_to_one_maelstrom_node(self) -> None:
        script("project/node.sh", ECHO_NODE)
        self.campaign("explore maelstrom-echo --nodes 1 --set bin=./node.sh --seeds 1..2 "
                      "--trials 1")
        self.shard(1)
        self.assertIn("up to date", self.shard(1))
        edit("project/node.sh")
        self.shard(2)
        self.assertIn("tested a different node.sh", self.merge(code=2))


class Resuming(ProjectCase):
    def search(self, project: str = "project", code: int = 0) -> str:
        return self.partita("exhaust", f"{project}/a.cluster", "--kinds=kill=1:1s", "--jobs=1",
                            "--trials=4", "--resume=progress", "--no-save", code=code)

    def test_needs_the_same_files_in_any_directory(self) -> None:
        self.search(code=4)
        shutil.copytree("project", "copy", copy_function=shutil.copy)
        self.search("copy", code=4)
        edit("copy/recovery.sh")
        self.assertIn("recovery.sh has changed", self.search("copy", code=2))
        edit("project/a.cluster")
        self.assertIn("another version", self.search(code=2))
        self.assertTrue(os.path.exists("progress"))


class OwnOutput(Case):
    def test_a_log_that_a_test_looks_at_is_no_changed_file(self) -> None:
        command = [PARTITA, *with_seed(["test", "--trials=20", "--list=echo one",
                                        "--run=sh -c 'test -f log & sleep 1; wait' {}"])]
        with open("log", "a") as log, subprocess.Popen(command, stdout=log, stderr=log) as search:
            while search.poll() is None:
                print("a line of progress", file=log, flush=True)
                time.sleep(0.002)
        self.assertEqual(search.returncode, 0, pathlib.Path("log").read_text()[-2000:])


if __name__ == "__main__":
    unittest.main()
