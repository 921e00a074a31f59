"""check_releases.py PARTITA [TEST...]: what users have stored and typed with a release still works.

Each folder of releases/ has files that this release has written or read. Never change them.
"""
import contextlib
import json
import os
import re
import shlex
import shutil
import socket
import sqlite3
import subprocess
import unittest
from pathlib import Path

from case import PARTITA, ROOT, Case

RELEASES = ROOT / "tests/compatibility/releases"
OTHER_SEEDS = range(1, 7)


def keys_in(value, prefix=""):
    if isinstance(value, dict):
        for key, inner in value.items():
            yield prefix + key
            yield from keys_in(inner, f"{prefix}{key}.")
    elif isinstance(value, list):
        for inner in value:
            yield from keys_in(inner, prefix + "[].")


def stored_ids(corpus):
    with contextlib.closing(sqlite3.connect(corpus)) as database:
        return {it for it, in database.execute("SELECT id FROM counterexamples")}


def free_addresses(count):
    """Their ports are below those that Linux gives to outgoing connections."""
    addresses = []
    for port in range(20_000 + os.getpid() % 5_000, 30_000):
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind(("127.0.0.1", port))
            addresses.append(f"127.0.0.1:{port}")
        if len(addresses) == count:
            return addresses
    raise OSError("no free ports")


class ReleaseCase(Case):
    release = ""

    def setUp(self):
        super().setUp()
        shutil.copytree(RELEASES / self.release, ".", dirs_exist_ok=True)

    def files(self, pattern):
        names = sorted(map(str, Path().glob(pattern)))
        self.assertTrue(names, pattern)
        return names

    def assert_replays(self, *words):
        self.assertRegex(self.partita("replay", *words, "--json", code=1),
                         '"replay":"(exact|repaired)"')

    def assert_reproduces(self, corpus):
        ids = stored_ids(corpus)
        self.assertTrue(ids)
        listed = self.partita("corpus", "list", f"--corpus={corpus}", "--json")
        for each in sorted(ids):
            with self.subTest(each):
                self.assertIn(each, listed)
                self.assert_replays(each, f"--corpus={corpus}")

    def test_commands_have_its_flags(self):
        for command, flags in json.loads(Path("flags.json").read_text()).items():
            with self.subTest(command):
                # Only the left column counts: a description can name a flag that was removed.
                columns = re.findall(r"^  (-\S+)", self.partita(*command.split(), "--help"), re.M)
                self.assertEqual(set(flags) - set(re.findall(r"[\w-]+", " ".join(columns))), set())

    def test_results_have_its_json_keys(self):
        for command, keys in json.loads(Path("json-keys.json").read_text()).items():
            # Some keys appear only with a kind of step, and each version draws other steps.
            others = (re.sub(r"--seed \d+", f"--seed {it}", command) for it in OTHER_SEEDS)
            missing = set(keys)
            with self.subTest(command):
                for line in dict.fromkeys([command, *others]):
                    result = subprocess.run([PARTITA, *shlex.split(line)], stdout=subprocess.PIPE)
                    missing -= set(keys_in(json.loads(result.stdout)))
                    if not missing:
                        break
                self.assertEqual(missing, set())

    def test_its_counterexamples_reproduce(self):
        self.assert_reproduces("corpus.db")
        self.assert_reproduces("nightly.db")
        for name in self.files("exported/*"):
            with self.subTest(name):
                self.assert_replays(name)

    def test_its_shards_merge(self):
        self.partita("campaign", "merge", *self.files("nightly-*.db"), "--out=all.db")
        self.assertEqual(stored_ids("all.db"), stored_ids("nightly.db"))

    def test_its_recordings_replay(self):
        for name in self.files("recording-*.json"):
            with self.subTest(name):
                self.partita("replay", name)


class ProgramsCase(ReleaseCase):
    def test_its_counterexamples_of_programs_reproduce(self):
        os.environ["PARTITA_CACHE"] = os.path.abspath("cache")
        self.addCleanup(os.environ.pop, "PARTITA_CACHE")
        os.chdir("processes")
        if os.path.exists("pack.sh"):
            subprocess.run(["sh", "pack.sh"], check=True)
        self.assert_reproduces("corpus.db")
        for path in sorted(Path().glob("*.schedule")):
            with self.subTest(path.name):
                self.partita("run", path.name, code=1)


class Release01(ReleaseCase):
    release = "0.1"

    def start_node(self, *words):
        node = self.enterContext(subprocess.Popen(
            [PARTITA, "node", *words], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.addCleanup(node.kill)

    def read(self, address, key):
        return self.partita("ask", "--retry", "--timeout=60s", address, "read", key).split()[0]

    def test_real_nodes_read_its_storage(self):
        *stores, sqlite, raft = free_addresses(5)
        for index, address in enumerate(stores):
            self.start_node("--app=kv", f"--name=kv-{index}", f"--data=nodes/kv-{index}",
                            "--first=3", f"--listen={address}", f"--join={stores[0]}")
        self.start_node("--app=sqlite", "--name=n1", "--data=nodes/sqlite-n1", f"--listen={sqlite}")
        self.start_node("--app=raft", "--name=n1", "--data=nodes/raft-n1", f"--listen={raft}",
                        "nodes=n1")
        self.assertEqual([self.read(stores[1], "c"), self.read(sqlite, "b"), self.read(raft, "x")],
                         ["value-c", "2", "7"])


class Release02(ProgramsCase):
    release = "0.2"


class Release03(ProgramsCase):
    release = "0.3"


class Release04(ProgramsCase):
    release = "0.4"


class Release05(ProgramsCase):
    release = "0.5"

    def test_commands_have_its_exit_codes(self):
        for command, code in json.loads(Path("exit-codes.json").read_text()).items():
            with self.subTest(command):
                self.partita(*shlex.split(command), code=code)


class Release06(ProgramsCase):
    release = "0.6"


class Releases(Case):
    def test_each_release_of_the_manual_is_checked(self):
        page = (ROOT / "docs/compatibility.md").read_text()
        self.assertEqual(re.findall(r"^\| ([\d.]+) \| [0-9a-f]+ \|$", page, re.M),
                         [it.release for it in (Release01, *ProgramsCase.__subclasses__())])


if __name__ == "__main__":
    unittest.main()
