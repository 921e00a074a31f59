"""Compares machines from images with podman's containers, and gets images through real tools.

Needs root. Everything stays in the test's directory and on loopback.
"""
import json
import os
import re
import socket
import subprocess
import time
import unittest.mock

from case import PARTITA
from cluster_case import write
from image_case import ImageCase, directory, file, hard_link, link, program, script
from seeds import ENOUGH_TRIALS, FIRST_SEED

LOOK = """echo $$ $PPID $(id -u) $(id -G) $HOME $PWD $A $(umask)
kill 1; kill -9 1; echo alive
(sleep 2 & echo $! > /tmp/pid); cut -d' ' -f4 /proc/$(cat /tmp/pid)/stat
find /tree | sort | xargs stat -c '%n %F %a %u:%g'
stat -c %h /tree/one; cat /tree/secret /tree/link /ro/a
touch /ro/new /tree/new /volume/new; ls /volume
ln /volume/old /tmp/other"""


class PodmanCase(ImageCase):
    def setUp(self):
        if os.getuid() != 0:
            self.skipTest("needs root")
        super().setUp()
        here = os.getcwd()
        write("storage.conf", "[storage]", 'driver = "vfs"', f'graphroot = "{here}/storage"',
              f'runroot = "{here}/run"')
        write("containers.conf", "[containers]", 'netns = "none"',
              'default_ulimits = ["nofile=1024:1024", "nproc=4096:4096"]', "[engine]",
              'runtime = "runc"', 'cgroup_manager = "cgroupfs"', 'events_logger = "none"',
              f'tmp_dir = "{here}/tmp"')
        self.enterContext(unittest.mock.patch.dict(
            os.environ, CONTAINERS_STORAGE_CONF=f"{here}/storage.conf",
            CONTAINERS_CONF=f"{here}/containers.conf", BUILDAH_ISOLATION="chroot"))

    def tool(self, *words):
        result = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertEqual(result.returncode, 0, result.stdout)
        return result.stdout

    def load(self, reference, name):
        self.tool("skopeo", "copy", reference, "containers-storage:" + name)


class Containers(PodmanCase):
    def test_a_program_sees_the_same_in_both(self):
        write("data/a", "bound")
        self.load(self.image(
            script("look", f"exec 1>&2\n{LOOK}\nexit 0"), directory("tree", mode=0o2750, gid=50),
            file("tree/one", "1\n", mode=0o4755, uid=70),
            hard_link("tree/two", "tree/one", mode=0o4711, uid=70),
            file("tree/secret", mode=0o600), link("tree/link", "/tree/two"),
            directory("volume", uid=70), file("volume/old", uid=70), User="shop", Env=["A=1"],
            WorkingDir="/tmp", Entrypoint=["/look"], Volumes={"/volume": {}}), "localhost/look")
        real = self.tool("podman", "run", "--rm", "-v", "./data:/ro:ro", "localhost/look")
        cluster = self.cluster("image: localhost/look", "client c:",
                               "mount c: data /ro --read-only")
        self.assertEqual(self.lines(cluster), ["c " + it for it in real.splitlines()])

    def test_partita_works_inside_a_default_container(self):
        libraries = re.findall(r"(/\S+) \(", self.tool("ldd", PARTITA))
        self.load(self.image(program("bin/partita", PARTITA), name="outer",
                             *(program(it[1:], it) for it in libraries)), "localhost/partita")
        cluster = self.machines("node a: sh -c 'mkdir /lock && sleep 1000'")
        os.chmod(".", 0o755)
        inside = subprocess.run(
            ["podman", "run", "--rm", "--user=65534", "--cap-drop=ALL", "-v", ".:/project:ro",
             "-w", "/project", "-e", "HOME=/tmp", "localhost/partita", "partita", "explore",
             cluster, f"--seed={FIRST_SEED}", f"--trials={ENOUGH_TRIALS}", "--no-save", "--json"],
            capture_output=True, text=True)
        self.assertEqual(inside.returncode, 1, inside.stderr)
        outside = self.report("explore", cluster, "--no-save", code=1)
        self.assertEqual(json.loads(inside.stdout)["digest"], outside["digest"])


class Sources(PodmanCase):
    def test_a_build_is_repeated_only_if_its_files_or_its_base_have_changed(self):
        def run():
            return self.lines("a.cluster"), self.report("doctor", "a.cluster")["images"]
        self.load(self.image(file("base", "1\n")), "localhost/base")
        write("Dockerfile", "FROM localhost/base", "ARG WORD", "COPY own /own", "ENV WORD=$WORD",
              'CMD echo $WORD $(cat /base /own) >&2')
        write("app/own", "a")
        self.cluster("build: app --file=Dockerfile --build-arg=WORD=hello", "client c:")
        first = run()
        self.assertEqual(first[0], ["c hello 1 a"])
        self.tool("podman", "image", "prune", "--force")
        self.assertEqual(run(), first)
        write("app/own", "b")
        self.assertEqual(run()[0], ["c hello 1 b"])
        self.load(self.image(file("base", "2\n")), "localhost/base")
        self.assertEqual(run()[0], ["c hello 2 b"])
        write("Dockerfile", "ARG BASE=localhost/base", "FROM ${BASE}", "CMD cat /base >&2")
        self.assertEqual(run()[0], ["c 2"])
        self.load(self.image(file("base", "3\n")), "localhost/base")
        self.assertEqual(run()[0], ["c 3"])
        write("Dockerfile", "FROM localhost/base", "COPY absent /")
        self.assertIn("build` failed", self.refusal("run", "a.cluster"))

    def test_a_name_follows_its_registry_and_outlasts_it(self):
        with socket.create_server(("127.0.0.1", 0)) as probe:
            address = probe.getsockname()
        host = f"{address[0]}:{address[1]}"
        write("registry.yml", "version: 0.1", "storage: {filesystem: {rootdirectory: registry}}",
              f"http: {{addr: '{host}'}}")
        registry = subprocess.Popen(["docker-registry", "serve", "registry.yml"],
                                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(registry.wait)
        self.addCleanup(registry.kill)
        while True:
            self.assertIsNone(registry.poll())
            with socket.socket() as probe:
                if probe.connect_ex(address) == 0:
                    break
            time.sleep(0.05)
        cluster = self.cluster(f"image: {host}/shop:1", "client c: sh -c 'cat /version >&2'")
        self.assertIn("skopeo cannot get it", self.refusal("run", cluster))
        for version in "12":
            self.tool("skopeo", "copy", "--dest-tls-verify=false",
                      self.image(file("version", version)), f"docker://{host}/shop:1")
            self.assertEqual(self.lines(cluster), ["c " + version])
        registry.kill()
        self.assertEqual(self.lines(cluster), ["c 2"])

    def test_the_archives_of_podman_have_the_same_files(self):
        self.load(self.image(file("a")), "localhost/saved")
        for kind in "docker-archive", "oci-archive":
            self.tool("podman", "save", "--format", kind, "-o", kind, "localhost/saved")
            self.assertEqual(self.partita("images", f"{kind}:{kind}", "--files"),
                             self.partita("images", "oci:image", "--files"))


if __name__ == "__main__":
    unittest.main()
