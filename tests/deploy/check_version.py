"""check_version.py PARTITA VERSION: the version names the release and the commit."""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PARTITA, VERSION = os.path.abspath(sys.argv.pop(1)), sys.argv.pop(1)
SCRIPT = "cmake/PartitaVersion.cmake"


def output(line):
    return subprocess.run(line, shell=True, check=True, stdout=subprocess.PIPE, text=True).stdout


def commit_of(source):
    output(f"cmake -Dsource=$PWD/{source} -Dversion=1.2.3 -Doutput=out.cpp -P {source}/{SCRIPT}")
    return re.search(r'"1\.2\.3 \((.*)\)"', Path("out.cpp").read_text())[1]


class Version(unittest.TestCase):
    def setUp(self):
        os.chdir(self.enterContext(tempfile.TemporaryDirectory()))

    def checkout(self):
        """Returns the commit of a new repository in the folder `checkout`."""
        Path("checkout/cmake").mkdir(parents=True)
        shutil.copy(ROOT / ".gitattributes", "checkout")
        # An archive of Partita has its commit there already.
        text = re.sub(r'set\(commit "[0-9a-f]{40}"', 'set(commit "$Format:%H$"',
                      (ROOT / SCRIPT).read_text())
        Path("checkout", SCRIPT).write_text(text)
        return output("cd checkout && git init -q && git add . && git -c user.name=a -c "
                      "user.email=a@localhost commit -qm a && git rev-parse HEAD")[:8]

    def test_a_counterexample_has_the_line_of_the_program(self):
        line = subprocess.check_output([PARTITA, "--version"], text=True)
        commit = "[0-9a-f]{8}(-modified)?" if (ROOT / ".git").exists() else ".+"
        self.assertRegex(line, rf"^partita {VERSION} \({commit}\), ")
        subprocess.run([PARTITA, "exhaust", "lampson-2pc"], stdout=subprocess.DEVNULL)
        subprocess.check_output([PARTITA, "corpus", "export", "--all", "--out", "out"])
        self.assertIn(f"# build: {line}", next(Path("out").glob("*.schedule")).read_text())

    def test_a_checkout_names_its_commit_and_whether_it_has_changes(self):
        commit = self.checkout()
        self.assertEqual(commit_of("checkout"), commit)
        output("echo >> checkout/.gitattributes")
        self.assertEqual(commit_of("checkout"), commit + "-modified")

    def test_an_archive_names_its_commit(self):
        commit = self.checkout()
        output("git -C checkout archive --prefix=unpacked/ HEAD | tar -x")
        self.assertEqual(commit_of("unpacked"), commit)

    def test_a_copy_inside_another_repository_names_no_commit(self):
        self.checkout()
        shutil.copytree("checkout/cmake", "checkout/copy/cmake")
        self.assertEqual(commit_of("checkout/copy"), "unknown commit")


if __name__ == "__main__":
    unittest.main()
