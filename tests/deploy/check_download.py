#!/usr/bin/env python3
"""check_download.py DOWNLOAD [TEST...]: partita-VERSION-linux-MACHINE.tar.gz works on its own.

If PARTITA_TEST_ROOT names a root file system, BusyboxRoot uses it in place of an empty one.
"""
import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

DOWNLOAD = Path(sys.argv.pop(1)).resolve()
NAME = DOWNLOAD.name.removesuffix(".tar.gz")
MACHINE = os.uname().machine
ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}[MACHINE]
HOLDS, VIOLATED, BAD_INPUT = 0, 1, 2
NO_USER = 65534
LOST_UPDATE = ("echo 0 > n; add() { n=$(cat n); echo $((n + 1)) > n; }; "
               "add & sleep 0.001; add; wait; test $(cat n) = 2")


def unpack(folder):
    folder.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "-xzf", DOWNLOAD, "-C", folder], check=True)
    return folder / NAME


class DownloadCase(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def output(self, command, code=HOLDS, **options):
        result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                text=True, **{"cwd": self.folder, **options})
        self.assertEqual(result.returncode, code, result.stdout)
        return result.stdout


class Contents(DownloadCase):
    def test_it_has_the_manual_and_the_examples_in_20_mb(self):
        self.assertLess(DOWNLOAD.stat().st_size, 20_000_000)
        with tarfile.open(DOWNLOAD) as archive:
            names = {it.removeprefix(NAME + "/") for it in archive.getnames()}
        self.assertLessEqual({"share/doc/partita/docs/README.md", "share/man/man1/partita.1",
                              "share/doc/partita/examples/service/test.cluster"}, names)

    def test_each_library_has_its_licence(self):
        top = unpack(self.folder)
        licences = top / "share/doc/partita/licences"
        packages = re.findall(r"^\| (\S+) \| \S+ \| \d", (licences / "README.md").read_text(), re.M)
        listed = self.output(["dpkg-query", "--listfiles", *packages]).splitlines()
        libraries = {it.name for it in (top / "lib/partita").glob("*.so*")}
        self.assertIn("libc.so.6", libraries)
        self.assertEqual(libraries - {Path(it).name for it in listed}, set())
        self.assertEqual({it.stem for it in licences.glob("*.txt")}, set(packages))
        for file in licences.glob("libboost*.txt"):
            self.assertIn("Boost Software License - Version 1.0", file.read_text())

    def test_its_name_has_the_version(self):
        version = self.output([unpack(self.folder) / "bin/partita", "--version"])
        self.assertEqual(NAME, f"partita-{version.split()[1]}-linux-{MACHINE}")


class Anywhere(DownloadCase):
    def setUp(self):
        super().setUp()
        self.top = unpack(self.folder / "a folder: with ü")
        (self.folder / "partita").symlink_to(self.top / "bin/partita")

    def test_it_opens_no_library_of_the_computer(self):
        # Another encoding is where the C library would load more of itself.
        (self.folder / "a.schedule").write_text("partita schedule 1\napp kv\n", "utf-16")
        self.output(["strace", "-f", "-z", "-e", "trace=openat", "-o", "calls", "./partita", "run",
                     "--twice", "a.schedule"])
        calls = (self.folder / "calls").read_text()
        libraries = re.findall(r'"([^"]*(?:\.so[.\d]*|gconv[^"]*))"', calls)
        self.assertGreater(len(libraries), 0)
        self.assertEqual([it for it in libraries if f"/{NAME}/" not in it], [])

    def test_a_search_path_for_libraries_has_no_effect(self):
        for name in ("libc.so.6", "libz.so.1"):
            (self.folder / name).write_text("not a library")
        self.output(["./partita", "list"], env={"LD_LIBRARY_PATH": str(self.folder)})

    def test_a_search_repeats_trials_in_a_new_process(self):
        report = self.output(["strace", "-f", "-z", "-e", "trace=execve", "-s", "999", "./partita",
                              "explore", "kv", "--seed", "1", "--trials", "500", "--no-save"])
        self.assertRegex(report, r'execve\("/proc/self/exe", \["partita", "[^"]*/program", ')
        self.assertNotRegex(report, r"exited with [1-9]|SIGSEGV")

    def test_it_starts_itself_to_replay_in_a_base(self):
        (self.folder / "base").mkdir()
        self.output(["./partita", "crash-test", "--setup", "echo old > a", "--check", "grep -q . a",
                     "--", "sh", "-c", "echo new > a"], VIOLATED)
        self.assertIn("as in the base", self.output(["./partita", "regress", "--base", "base"]))

    def test_it_masks_a_secret_but_not_its_own_words(self):
        secrets = {"TOKEN": "Kq7wz9Xv2pLm4Rt8", "MODE": "violated"}
        report = self.output(
            ["./partita", "explore", *(f"--env=secret:{it}" for it in secrets), "--", "sh", "-c",
             'echo "refused $TOKEN" >&2; exit 1'], VIOLATED, env=os.environ | secrets)
        self.assertRegex(report, r"refused\s+{secret:TOKEN}")
        self.assertIn("verdict: violated", report)

    def test_printed_commands_name_the_launcher(self):
        report = self.output(["./partita", "exhaust", "lampson-2pc"], VIOLATED)
        self.assertIn("replay: ./partita replay ", report)

    def test_a_launcher_without_its_folder_says_so(self):
        shutil.copy(self.top / "bin/partita", self.folder / "copy")
        report = self.output(["./copy", "list"], BAD_INPUT)
        self.assertRegex(report, r"\Apartita: .*keep the download's folder whole.*\n\Z")


@unittest.skipUnless(os.geteuid() == 0, "needs root, for chroot")
class BusyboxRoot(DownloadCase):
    """The download finds, explains and replays bugs, as an ordinary user."""

    def setUp(self):
        super().setUp()
        self.root = Path(os.environ.get("PARTITA_TEST_ROOT", self.folder))
        for name in ("bin", "dev", "proc", "tmp"):
            (self.root / name).mkdir(exist_ok=True)
        if self.root == self.folder:
            self.root.chmod(0o755)
            (self.root / "tmp").chmod(0o1777)
            shutil.copy("/bin/busybox", self.root / "bin")
            self.output(["chroot", self.root, "/bin/busybox", "--install", "-s", "/bin"])
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory(dir=self.root)))
        os.chown(self.home, NO_USER, NO_USER)
        unpack(self.home / "opt")

    def partita(self, line, code):
        inner = f"cd /{self.home.name} && export HOME=$PWD PATH=$PWD/opt/{NAME}/bin:/bin && {line}"
        outer = ('mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && '
                 f'exec chroot --userspec={NO_USER}:{NO_USER} "$0" /bin/sh -c "$1"')
        return self.output(["unshare", "--mount", "--pid", "--fork", "sh", "-c", outer, self.root,
                            inner], code, env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"})

    def find_explain_and_replay(self, line, fault):
        report = self.partita(line, VIOLATED)
        self.assertIn(fault, report)
        entry = re.search(r"^replay: partita replay (\w+)", report, re.M)[1]
        self.assertIn("replay: exact", self.partita(f"partita replay {entry}", VIOLATED))
        self.assertIn(fault, self.partita(f"partita why {entry}", VIOLATED))

    def test_a_crash_test_finds_a_truncated_file(self):
        self.find_explain_and_replay(
            "partita crash-test --stop-at-first --setup 'echo old > f' --check 'grep -q . f' "
            "-- sh -c 'echo new > f'", "kill")

    def test_a_search_finds_a_lost_update(self):
        self.find_explain_and_replay(
            f"partita explore --seed 1 --trials 300 -- sh -c {shlex.quote(LOST_UPDATE)}", "stall")

    def test_a_suite_finds_a_flaky_test(self):
        (self.home / "suite").write_text(LOST_UPDATE)
        report = self.partita("partita test --seed 1 --trials 3000 --list 'echo add' "
                              "--run 'sh suite {}'", VIOLATED)
        self.assertIn("flaky: add", report)

    def test_shards_of_a_campaign_on_a_cluster_file_merge(self):
        (self.home / "a.cluster").write_text("app processes\nclient: sh add\nfaults: stall\n")
        (self.home / "add").write_text(LOST_UPDATE)
        (self.home / "a.campaign").write_text("explore a.cluster --seeds 1..2 --trials 300\n")
        report = self.partita("for i in 1 2; do partita campaign shard a.campaign --shard $i/2; "
                              "done; partita campaign merge a-*.db --out a.db; "
                              "partita campaign gate a.db", VIOLATED)
        self.assertIn("2 of 2 units", report)

    def test_a_search_of_an_image_finds_a_stale_lock(self):
        with tarfile.open(self.home / "layer.tar", "w") as layer:
            layer.add("/bin/busybox", "bin/busybox")
        digest = hashlib.sha256((self.home / "layer.tar").read_bytes()).hexdigest()
        server = "mkdir /lock && trap 'rmdir /lock' EXIT && httpd -f"
        documents = {
            "config.json": {"os": "linux", "architecture": ARCHITECTURE,
                            "rootfs": {"diff_ids": ["sha256:" + digest]}},
            "manifest.json": [{"Config": "config.json", "Layers": ["layer.tar"]}],
            "compose.json": {"services": {"web": {
                "image": "docker-archive:image.tar.gz", "restart": "always",
                "command": ["busybox", "sh", "-c", server]}}}}
        for name, document in documents.items():
            (self.home / name).write_text(json.dumps(document))
        self.output(["tar", "-czf", "image.tar.gz", "manifest.json", "config.json", "layer.tar"],
                    cwd=self.home)
        self.find_explain_and_replay("partita explore compose.json --seed 1 --trials 100", "kill")


class Workflows(DownloadCase):
    """Runs the step of each workflow that installs Partita, as GitHub would."""

    def setUp(self):
        super().setUp()
        self.top = unpack(self.folder / "first")
        self.script("bin/apt-get", "true")

    def script(self, name, line):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"#!/bin/sh\n{line}\n")
        path.chmod(0o755)

    def install(self, workflow, code=HOLDS, **variables):
        """Returns the output, and what the step has exported for later steps."""
        import yaml  # the other classes also run where it is not installed
        job, = yaml.safe_load(workflow.read_text())["jobs"].values()
        step, = (it for it in job["steps"] if it.get("name") == "Install Partita")
        self.assertLessEqual(variables.keys(), job["env"].keys())
        temporary = Path(tempfile.mkdtemp(dir=self.folder))
        exported = temporary / "exported"
        exported.touch()
        output = self.output(["sh", "-ec", step["run"]], code, env={
            **dict.fromkeys(job["env"], ""), **variables, "RUNNER_TEMP": temporary,
            "GITHUB_PATH": exported, "GITHUB_ENV": exported,
            "PATH": f"{self.folder}/bin:/usr/bin:/bin"})
        return output, exported.read_text().strip()

    def new_workflow(self, kind):
        self.output([self.top / "bin/partita", "new", kind, f"--{kind}"])
        return self.folder / kind / ".github/workflows/ci.yml"

    def test_each_new_project_installs_the_download(self):
        for kind in ("service", "workload", "crash-test"):
            with self.subTest(kind):
                _, path = self.install(self.new_workflow(kind), PARTITA_URL=DOWNLOAD.as_uri())
                self.assertIn("partita", self.output([f"{path}/partita", "--version"]))

    def test_the_address_of_a_repository_serves_too(self):
        self.script("repository/deploy/package", f"echo {shlex.quote(str(DOWNLOAD))}")
        self.output("git init -q && git add . && git -c user.name=a -c user.email=a@localhost "
                    "commit -qm a", shell=True, cwd=self.folder / "repository")
        _, path = self.install(self.new_workflow("workload"),
                               PARTITA_GIT_URL=str(self.folder / "repository"))
        self.assertIn("partita", self.output([f"{path}/partita", "--version"]))

    def test_a_missing_variable_is_named(self):
        output, _ = self.install(self.new_workflow("workload"), code=2)
        self.assertIn("PARTITA_URL: write it into this workflow", output)

    def test_the_workflow_for_compose_installs_the_download(self):
        _, line = self.install(self.top / "share/doc/partita/deploy/ci/github.yml",
                               PARTITA_URL=DOWNLOAD.as_uri())
        self.assertIn("partita", self.output([line.removeprefix("PARTITA="), "--version"]))


if __name__ == "__main__":
    unittest.main()
