"""check_secrets.py PARTITA [TEST...]: no result has the value of a secret.

CI has no Compose, so compose/stand_in.py takes its place. tools/try_compose sets PARTITA_COMPOSE,
and runs these tests with Compose itself.
"""
import base64
import hashlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import unittest.mock
import xml.dom.minidom

from case import PARTITA, ROOT
from cluster_case import write
from image_case import ImageCase, script
from seeds import with_seed

STORED = ROOT / "tests/entrances/compose"
# Any eight bytes of a value show a leak.
PLACES = ("dotenv", "command", "health", "process", "passed", "envfile", "variable", "file",
          "config", "content", "hook", "own", "unused")
VALUES = {it: "K" + hashlib.sha256(it.encode()).hexdigest()[:15] for it in PLACES}

# Prints all that it has been given, sends it to the server, and fails if a lock is left.
SERVICE = """all="$* $FROM_DOTENV $FROM_PROCESS $PASSED $FROM_FILE $OWN"
all="$all $(cat /run/secrets/* /app.conf /inline.conf /settings | tr '\\n' ' ')"
echo "started with $all"
mkdir /lock || { echo "error: locked, $(cat /run/secrets/from_file) of $all" >&2; exit 1; }
exec httpd -f -p 8000"""
CLIENT = """secret=$(cat /run/secrets/from_file)
wget -q -O- --post-data "password=B$secret" "http://al:$secret@api:8000/bot$secret/send"
exit 0"""


class SecretCase(ImageCase):
    def variables(self, **values):
        self.enterContext(unittest.mock.patch.dict(os.environ, values))

    def assert_masked(self, name, content, values):
        for value in values:
            parts = [value[it:it + 8].encode() for it in range(len(value) - 7)]
            parts += [base64.b64encode(b"." * it + value.encode())[4:-4] for it in range(3)]
            self.assertEqual([it for it in parts if it in content], [], name)

    def output(self, *words, code, values=VALUES.values()):
        result = subprocess.run([PARTITA, *with_seed(words)], capture_output=True,
                                env=os.environ | {"GITHUB_STEP_SUMMARY": "out/summary.md"})
        text = result.stdout + result.stderr
        self.assertEqual(result.returncode, code, text.decode())
        self.assert_masked(words, text, values)
        return text.decode()

    def assert_files_masked(self, values=VALUES.values()):
        files = [it for it in pathlib.Path("out").rglob("*") if it.is_file()]
        self.assertTrue(files)
        for each in files:
            self.assert_masked(each, each.read_bytes(), values)


class Ordinary(SecretCase):
    """The script has each secret in its output and in the name of a file, but not in its text."""

    def setUp(self):
        super().setUp()
        write("save", 'cd /tmp; file="is${PIN}x"',
              'if [ -e lock ]; then echo "error: is${PIN}x" >&2; exit 3; fi',
              'touch lock; echo "is${PIN}x" | tee "$file"; rm lock; exec sleep 1000')
        write("a.cluster", "app processes", "env PIN={secret:PIN}", "node db: sh save",
              "client: sleep 2")

    def checked(self, *words, code=1):
        text = self.output(*words, code=code, values=[])
        self.assertNotIn(f"is{os.environ['PIN']}x", text, words)
        return text

    def test_any_value_is_masked_and_damages_nothing(self):
        for value in "1", "kill", "verdict", "7391":
            self.variables(PIN=value)
            shutil.rmtree("out", ignore_errors=True)
            os.makedirs("out")
            write("a.schedule", "app processes cluster=a.cluster",
                  'kill db at write ":tmp:is{secret:PIN}x" #1')
            self.assertIn("verdict: violated", self.checked("run", "a.schedule", "--trace"))
            report = json.loads(self.checked("run", "a.schedule", "--trace", "--json"))
            self.assertEqual(report["schedule"]["deviations"][0]["action"], "kill")
            for words in ["logs"], ["trace", "--lines"], ["trace", "--all"], ["why", "--json"]:
                self.assertIn("{secret:PIN}", self.checked(*words, "a.schedule"))
            corpus = "--corpus=out/found.db"
            self.checked("explore", "a.cluster", "--kinds=kill", "--seed=1", "--trials=100", corpus,
                         "--html=out/why.html", "--junit=out/junit.xml")
            xml.dom.minidom.parse("out/junit.xml")
            self.checked("corpus", "export", "--all", corpus, "--out=out/kept", code=0)
            self.assertIn("exact, reproduces", self.checked("regress", "--from=out/kept"))
            for each in pathlib.Path("out").rglob("*.*"):
                self.assertNotIn(f"is{value}x".encode(), each.read_bytes(), each)

    def test_live_output_is_masked_across_writes(self):
        self.variables(PIN="k7")
        text = self.checked("run", "--live", "--env=secret:PIN", "--", "sh", "-c",
                            'printf "is${PIN%7}"; sleep 1; printf "${PIN#k}x"', code=0)
        self.assertIn("is{secret:PIN}x\n", text)

    def test_the_name_of_a_file_is_masked_if_it_has_a_quote(self):
        self.variables(PIN='a"b')
        self.assertIn("create is{secret:PIN}x", self.checked(
            "run", "--trace", "--env=secret:PIN", "--", "sh", "-c", 'touch "is${PIN}x"', code=0))

    def test_the_names_of_assertions_are_masked(self):
        self.variables(PIN="7391")
        write("lines", '{"always": "is7391x", "ok": true}',
              '{"sometimes": "it is7391x", "ok": false}')
        text = self.checked("explore", "--trials=1", "--verbose", "--env=secret:PIN", "--",
                            "sh", "-c", 'cat lines >>"$PARTITA_REPORT"', code=0)
        self.assertEqual(text.count("is{secret:PIN}x"), 2, text)

    def test_a_failed_assertion_reproduces_with_another_value(self):
        write("report", """echo '{"always": "is'$PIN'x", "ok": false}' >>"$PARTITA_REPORT" """)
        self.variables(PIN="zq7")
        self.checked("explore", "--trials=1", "--env=secret:PIN", "--", "sh", "report")
        self.assertNotIn(b"iszq7x", pathlib.Path("partita.db").read_bytes())
        self.variables(PIN="Xk29fjqpZ")
        self.assertIn("1 reproduces", self.checked("regress"))

    def test_escapes_of_partita_and_of_python_hide_nothing(self):
        for value in "q\x1b[1mz", "p\u00e4\\\u0142\"w'd":
            self.variables(PIN=value)
            for form in "{}", "{!r}":
                write("show.py", "import os", f"exit('<{form}>'.format(os.environ['PIN']))")
                text = self.checked("run", "--env=secret:PIN", "--", sys.executable, "show.py")
                self.assertRegex(text, r"<'?\{secret:PIN[~a-z]*\}'?>")

    def test_the_complaint_of_a_runner_is_masked(self):
        self.variables(PIN="7391")
        self.assertIn("is{secret:PIN}x", self.checked(
            "test", "--env=secret:PIN", '--list=echo "is${PIN}x" >&2; false', "--run=true", code=2))

    def test_a_refused_option_does_not_repeat_its_value(self):
        self.variables(PIN="7391")
        self.assertIn("expected secret:NAME",
                      self.checked("run", "--env=secret:PIN=is7391x", "--", "true", code=2))

    def test_a_mask_does_not_change_the_trace_hash(self):
        self.variables(PIN="7391")
        command = ["--json", "--", "sh", "-c", 'echo "is${PIN}x" >&2; exit 1']
        plain = self.output("run", "--env=PIN", *command, code=1)
        masked = self.checked("run", "--env=secret:PIN", *command)
        self.assertEqual(json.loads(masked)["trace_hash"],
                         json.loads(plain)["trace_hash"])

    def test_a_name_implies_a_secret_and_a_weak_value_leaves_no_digest(self):
        stored = []
        for value in "hunter2", "letmein":
            self.variables(API_TOKEN=value)
            write("password", value)
            self.output("explore", "--env=API_TOKEN", "--trials=1", f"--corpus={len(stored)}.db",
                        "--", "sh", "-c", "read -r word <password; exit 1", code=1)
            [entry] = json.loads(self.output("corpus", "list", "--json",
                                             f"--corpus={len(stored)}.db", code=0))
            stored.append(entry | {"provenance": None})
        self.assertEqual(stored[0], stored[1])

    def test_a_secret_in_xml_damages_no_report(self):
        self.variables(PIN='<?xml version="1.0" encoding="UTF-8"?>\n'
                           "<a xmlns='http://www.w3.org/2001/XMLSchema'>Zx81kqPPw0aLmN3b</a>")
        self.checked("explore", "--env=secret:PIN", "--trials=1", "--junit=a.xml", "--", "false")
        xml.dom.minidom.parse("a.xml")
        [entry] = json.loads(self.checked("corpus", "list", "--json", code=0))
        picture = xml.dom.minidom.parseString(self.checked("why", entry["id"], "--format=svg"))
        self.assertEqual(picture.documentElement.namespaceURI, "http://www.w3.org/2000/svg")


class Compose(SecretCase):
    def setUp(self):
        super().setUp()
        os.makedirs("bin")
        os.makedirs("out")
        os.symlink(os.environ.get("PARTITA_COMPOSE", STORED / "stand_in.py"),
                   "bin/docker-compose")
        os.chmod(write("bin/docker", "#!/bin/sh", "exit 1"), 0o755)
        self.variables(PATH=os.path.abspath("bin") + ":" + os.environ["PATH"],
                       OF_PROCESS=VALUES["process"], PASSED=VALUES["passed"],
                       TOKEN=VALUES["variable"], CONFIG=VALUES["config"])
        write(".env", *(f"{it.upper()}={VALUES[it]}" for it in (
            "dotenv", "command", "health", "content", "hook", "own", "unused")), "SHORT=abc",
              "WEAK=7391846", "LIMIT=1000000000")
        write("app.env", "FROM_FILE=" + VALUES["envfile"])
        write("token.txt", VALUES["file"])
        image = self.image(script("serve", SERVICE), script("ask", CLIENT))
        write("compose.yaml", json.dumps({
            "services": {
                "api": {
                    "image": image, "restart": "always",
                    "command": ["/serve", "--key=${COMMAND}", "--pin=${WEAK}"],
                    "env_file": "app.env",
                    "environment": {"FROM_DOTENV": "${DOTENV}", "FROM_PROCESS": "${OF_PROCESS}",
                                    "PASSED": None, "PIN": "${SHORT}", "MODE": "as-written"},
                    "healthcheck": {"test": ["CMD", "true", "${HEALTH}"], "interval": "1s"},
                    "post_start": [{"command": ["echo", "${HOOK}"]}],
                    "volumes": [{"type": "bind", "source": "./.env", "target": "/settings"}],
                    "secrets": ["from_variable", "from_file"],
                    "configs": [{"source": it, "target": f"/{it}.conf"}
                                for it in ("app", "inline")]},
                "user": {"image": image, "command": ["/ask"], "secrets": ["from_file"]}},
            "secrets": {"from_variable": {"environment": "TOKEN"},
                        "from_file": {"file": "token.txt"}},
            "configs": {"app": {"environment": "CONFIG"}, "inline": {"content": "a: ${CONTENT}"}},
            "x-partita": {"client": ["user"], "recovers": "30s", "env": {"OWN": "${OWN}"}}},
            indent=1))

    def search(self):
        self.output("explore", "compose.yaml", "--seed=1", "--jobs=1", "--kinds=kill",
                    "--trials=30", "--corpus=out/found.db", "--html=out/why.html",
                    "--junit=out/junit.xml", "--trial-log=out/trials.jsonl", code=1)
        [entry] = json.loads(self.output("corpus", "list", "--json", "--corpus=out/found.db",
                                         code=0))
        return entry["id"]

    def test_no_output_has_a_value(self):
        found = self.search()
        for words, code in [
                (["corpus", "export", "--all", "--out=out/regressions"], 0),
                (["corpus", "show", found], 0), (["replay", found, "--trace"], 1),
                (["replay", found, "--json"], 1), (["why", found, "--html=out/page.html"], 1)]:
            self.output(*words, "--corpus=out/found.db", code=code)
        self.output("regress", "--from=out/regressions", "--junit=out/regress.xml", code=1)
        self.output("doctor", "compose.yaml", "--verbose", code=0)
        log = self.output("run", "compose.yaml", "--trace", "--set=logs=on", code=0)
        # So the programs have had the values.
        for each in "COMMAND DOTENV OF_PROCESS PASSED FROM_FILE OWN TOKEN from_file".split():
            self.assertIn("{secret:%s}" % each, log)
        description = self.output("doctor", "--print", "compose.yaml", code=0)
        self.assertIn("env api: MODE=as-written", description)
        self.assertNotRegex(description, "abc|7391846")
        json.loads(self.output("run", "compose.yaml", "--trace", "--json", code=0))
        write("night.campaign", "explore compose.yaml --kinds kill --seeds 1..2 --trials 10")
        self.output("campaign", "run", "night.campaign", "--out=out/night.db",
                    "--junit=out/night.xml", code=1)
        self.assert_files_masked()

    def test_a_replay_takes_the_present_values_and_names_one_that_has_changed(self):
        found = self.search()
        text = self.output("replay", found, "--corpus=out/found.db", code=1)
        self.assertIn("replay: exact", text)
        self.assertNotIn("is not as it was", text)
        self.variables(TOKEN="An0ther-Va1ue")
        text = self.output("replay", found, "--corpus=out/found.db", code=1)
        self.assertIn("the value of TOKEN is not as it was", text)
        self.assertNotIn("has changed", text)


class Variables(SecretCase):
    VALUE = "k8 'Rq$2\"Lm7vB3nX1"
    SCRIPT = 'test "${#KEY}" = 18 || exit 0; echo "error: $KEY is refused" >&2; exit 1'

    def setUp(self):
        super().setUp()
        os.makedirs("out")
        self.variables(KEY=self.VALUE)

    def test_a_command_a_suite_and_a_crash_test_take_a_secret(self):
        options = ["--env=secret:KEY", "--corpus=out/found.db"]
        for words in (["explore", *options, "--", "sh", "-c", self.SCRIPT],
                      ["test", *options, "--junit=out/a.xml", "--", "sh", "-c", self.SCRIPT],
                      ["crash-test", *options, "--check", self.SCRIPT, "--", "touch", "a"]):
            self.assertIn("{secret:KEY", self.output(*words, code=(2 if "--check" in words else 1),
                                                     values=[self.VALUE]))
        self.output("regress", "--corpus=out/found.db", code=1, values=[self.VALUE])
        self.assert_files_masked([self.VALUE])
        os.environ["KEY"] = ""
        self.assertIn("the variable KEY is not set",
                      self.partita("regress", "--corpus=out/found.db", code=4))

    def test_a_stored_value_is_masked_after_it_has_changed(self):
        corpus, former = "--corpus=out/found.db", VALUES["own"]
        self.partita("explore", corpus, f"--env=KEY={former}", "--", "sh", "-c",
                     'echo "error: $KEY" >&2; exit 1', code=1)
        self.output("corpus", "mask", "--env=KEY", corpus, code=0)
        self.assert_files_masked([former])

    def test_a_short_value_leaves_nothing_under_the_former_id(self):
        corpus = "--corpus=out/found.db"
        self.partita("explore", corpus, "--env=KEY=verdict", "--", "sh", "-c",
                     'echo "error: is${KEY}x" >&2; exit 1', code=1)
        self.output("corpus", "mask", "--env=KEY", corpus, code=0)
        self.assert_files_masked(["isverdictx"])

    def test_the_name_of_a_whole_program_has_a_mark(self):
        self.variables(PIN="7391")
        self.assertIn("{secret:PIN}", self.output(
            "test", "--env=secret:PIN", "--trials=1", "--junit=out/a.xml", "--corpus=out/found.db",
            "--", "false", "--pin=7391", code=1, values=["--pin=7391"]))
        self.output("regress", "--corpus=out/found.db", code=1, values=["--pin=7391"])
        self.assert_files_masked(["--pin=7391"])

    def test_the_names_of_tests_have_marks_and_follow_a_new_value(self):
        self.variables(PIN="7\u00e491")
        write("test_pin.py", "import os, pytest", "used = []",
              "each = pytest.mark.parametrize('pin', ['al-' + os.environ['PIN']])",
              "@each\ndef test_first(pin): used.append(pin)",
              "@each\ndef test_second(pin): assert not used")
        text = self.output("test", "--env=secret:PIN", "--once", "--junit=out/a.xml",
                           "--corpus=out/found.db", "--", sys.executable, "-m", "pytest",
                           code=1, values=[])
        self.assertIn("test_second[al-{secret:PIN~ascii}] fails after", " ".join(text.split()))
        files = [*pathlib.Path("out").iterdir(), *pathlib.Path(".partita/pages").iterdir()]
        for each in [text.encode(), *(bytes(it) + it.read_bytes() for it in files)]:
            self.assertNotRegex(each, rb"al.7")
        self.variables(PIN="5028")
        self.assertIn("1 reproduces", self.partita("regress", "--corpus=out/found.db", code=1))

    def test_a_cluster_file_takes_a_secret(self):
        write("check", "#!/bin/sh", self.SCRIPT)
        cluster = self.cluster("env: KEY={secret:KEY}", "client: sh check")
        self.assertIn("error: {secret:KEY} is",
                      self.output("run", cluster, code=1, values=[self.VALUE]))


class FormerFiles(SecretCase):
    def test_one_command_rewrites_them(self):
        """An earlier version has written compose/former.schedule, for this project."""
        self.variables(TOKEN=VALUES["variable"])
        self.image(script("serve", "echo error: $(cat /run/secrets/key) >&2; exit 1"))
        write("out/project.json", json.dumps({
            "services": {"api": {"image": "oci:../image", "command": ["/serve"],
                                 "secrets": ["key"]}},
            "secrets": {"key": {"environment": "TOKEN"}}, "x-partita": {"client": ["api"]}}))
        export = shutil.copy(STORED / "former.schedule", "out")
        self.assertNotIn("has changed", self.output("regress", "--from=out", code=1))
        self.output("corpus", "import", export, "--corpus=out/former.db", code=0)
        for each in export, "out/former.db":
            self.assertIn(VALUES["variable"].encode(), pathlib.Path(each).read_bytes())
        self.output("corpus", "export", "--all", "--corpus=out/former.db", "--out=out/new", code=0)
        for words in ["out"], ["--corpus=out/former.db"]:
            self.assertIn("1 counterexample rewritten",
                          self.output("corpus", "mask", *words, code=0))
            self.assertIn("0 counterexamples", self.output("corpus", "mask", *words, code=0))
        self.assert_files_masked()
        for each in "--from=out", "--corpus=out/former.db":
            self.assertIn("reproduces", self.output("regress", each, code=1))


if __name__ == "__main__":
    unittest.main()
