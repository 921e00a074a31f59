"""Requests, explanations, logs and portable replays: `check_services.py PARTITA [TEST...]`."""
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import unittest

from case import EXAMPLES, PARTITA
from cluster_case import ClusterCase, write
from seeds import ENOUGH_TRIALS, FIRST_SEED

LOST_REPLY = 'crash payments at send payments -> alice "200 for POST /charges" #2 for 1ms'


class ServiceCase(ClusterCase):
    def setUp(self):
        super().setUp()
        self.partita("new", "my test", "--service")
        os.chdir("my test")
        write("lost.schedule", "app processes cluster=test.cluster", "sleep 4", LOST_REPLY)


class NewService(ServiceCase):
    def test_its_pytest_file_fails_with_a_page_and_passes_after_the_fix(self):
        # The project draws a seed in each run and has a budget of real time. This test must not.
        file, = pathlib.Path().glob("test_*.py")
        file.write_text(re.sub(r'"--budget", "\w+"', f'"--trials={ENOUGH_TRIALS}"',
                               file.read_text()))
        wrapper = write("bin/partita", "#!/bin/sh",
                        f'exec {shlex.quote(PARTITA)} "$@" --seed={FIRST_SEED}')
        os.chmod(wrapper, 0o755)
        environment = os.environ | {"PATH": os.path.abspath("bin") + ":" + os.environ["PATH"]}
        test = subprocess.run(["python3", "-m", "pytest"], env=environment, capture_output=True,
                              text=True)
        self.assertEqual(test.returncode, 1, test.stdout + test.stderr)
        self.assertIn("property: No purchase is charged twice", test.stdout)
        page = re.findall(r"^\[\[ATTACHMENT\|(.*)\]\]", test.stdout, re.MULTILINE)[0]
        self.assertIn("POST /charges", pathlib.Path(page).read_text())
        # Whether a few drawn faults lose a reply depends on the computer's Python.
        self.assertIn("A repeated charge is ignored: in", self.text(
            "explore", "test.cluster", "--set=KEYS=on", "--seed=1", "--trials=30",
            f"--with={LOST_REPLY}"))


class Requests(ServiceCase):
    def test_a_label_survives_another_request_and_another_cut(self):
        self.assertIn('"alice-1", "count": 2', self.text("run", "lost.schedule", code=1))
        service = pathlib.Path("payments.py")
        service.write_text(service.read_text().replace(
            "self.wfile.write(body)", "for byte in body: self.wfile.write(bytes([byte]))"))
        client = pathlib.Path("client.py")
        client.write_text(client.read_text().replace("time.sleep(1)\n", "call(); time.sleep(1)\n"))
        self.assertIn('"alice-1", "count": 2', self.text("run", "lost.schedule", code=1))

    def test_a_trace_shows_requests_unless_all_packets_are_asked_for(self):
        trace = self.text("run", "lost.schedule", "--trace", code=1)
        self.assertIn("POST /charges", trace)
        self.assertNotIn("tcp_ack", trace)
        self.assertIn("tcp_ack", self.text("run", "lost.schedule", "--trace", "--all", code=1))

    def test_a_fault_loses_a_whole_reply(self):
        with open("test.cluster", "a") as file:
            print("faulty: alice", file=file)
        self.assertIn('"alice-0", "count": 2', self.text(
            "run", "test.cluster", "--with=sleep 4",
            '--with=omit payments -> alice "200 for POST /charges" #1', code=1))

    def test_a_request_that_never_occurs_is_reported(self):
        line = LOST_REPLY.replace("/charges", "/refunds")
        self.assertIn("/refunds", self.text("run", "test.cluster", f"--with={line}", code=2))


class Explanations(ServiceCase):
    def test_why_has_the_assertion_the_requests_and_the_telling_lines(self):
        text = self.text("why", "lost.schedule", code=1)
        self.assertTrue(text.startswith('The assertion "No purchase is charged twice" fails.'))
        events = text.split("Events that lead to it")[1]
        self.assertEqual(events.count('alice -> payments: POST /charges {"purchase": "alice-1"'), 2)
        self.assertIn("alice: will try again", events)
        self.assertEqual(events.count("payments loses power"), 1)
        self.assertNotIn("tcp_", events)
        self.assertEqual(self.report("why", "lost.schedule", code=1)["verdict"], "violated")

    def test_logs_merges_the_nodes_with_the_faults(self):
        lines = self.partita("logs", "lost.schedule", code=1).splitlines()
        places = [next(index for index, it in enumerate(lines) if text in it)
                  for text in ("GET /charges", "loses power", "TimeoutError", "charged twice")]
        self.assertEqual(places, sorted(places))
        self.assertNotIn("TimeoutError",
                         self.text("logs", "lost.schedule", "--node=payments", code=1))
        entries = json.loads(self.partita("logs", "lost.schedule", "--json", code=1))
        self.assertEqual(len(entries), len(lines))

    def test_logs_ends_only_faults_that_have_begun(self):
        file = self.cluster("node db: sh -c 'sleep 3; echo > late; sleep 1000'",
                            "client: sleep 5", "final: true")
        write("late.schedule", "app processes cluster=" + file, "sleep 1",
              "kill db at write late #1 for 1ms")
        text = self.partita("logs", "late.schedule")
        self.assertEqual(re.findall("SIGKILL\\)|all faults end", text)[:2],
                         ["SIGKILL)", "all faults end"])
        write("once.schedule", "app processes cluster=" + file, "fault crash db", "sleep 1",
              "fault resolve_all", "sleep 1")
        self.assertEqual(self.partita("logs", "once.schedule").count("all faults end"), 1)

    def test_a_cluster_file_stands_for_its_trial_without_faults(self):
        write("oops.py", "print('hello')", "{}['key']")
        file = self.cluster("node: sleep 1000", "client: python3 oops.py", "forbid: ^Traceback")
        self.assertIn("KeyError", self.text("why", file, code=1).split("Events that lead")[1])
        self.assertIn("| hello", self.text("logs", file, code=1))

    def test_text_of_a_program_stays_text(self):
        write("odd.py", "import sys", r"print('\x1b[2J</script><b>error', file=sys.stderr)",
              "sys.exit(1)")
        write("odd.schedule", "app processes cluster=" + self.cluster("node: python3 odd.py"),
              "sleep 1")
        for output in (self.partita("why", "odd.schedule", "--html=odd.html", code=1),
                       self.partita("logs", "odd.schedule", code=1)):
            self.assertIn(r"\x1b[2J</script><b>error", output)
            self.assertNotIn("\x1b", output)
        self.assertNotIn("</script><b>", pathlib.Path("odd.html").read_text())

    def test_unsynced_bytes_are_counted(self):
        write("log.py", "import os, time", "if os.path.exists('log'):",
              "    assert os.path.getsize('log') > 0", "file = open('log', 'w')",
              "os.fsync(file.fileno())", "print('x' * 9121, file=file, flush=True)",
              "time.sleep(1e6)")
        write("log.schedule", "app processes cluster=" + self.cluster("node: python3 log.py"),
              "sleep 1", "fault crash n1")
        self.assertIn("9,122 bytes of log were never synced",
                      self.text("why", "log.schedule", code=1))


@unittest.skipUnless(shutil.which("redis-sentinel"), "needs redis-sentinel")
class Failover(ClusterCase):
    def test_why_names_the_promotion_and_the_discarded_writes(self):
        text = self.text("why", str(EXAMPLES / "failover.schedule"), "--html=why.html", code=1)
        for words in ("redis-1 -> redis-2 LOST: SADD numbers 3", "MASTER MODE enabled",
                      "redis-1: * MASTER <-> REPLICA sync: Flushing old data"):
            self.assertIn(words, text)
        self.assertLess(os.path.getsize("why.html"), 1_500_000)
        replies = re.findall(r"(\S+) -> (\S+): reply for", text)
        self.assertNotEqual(replies, [])
        for sender, receiver in replies:
            self.assertIn(f"{receiver} -> {sender}: ", text)

    def test_the_picture_has_the_events_of_the_text(self):
        picture = self.text("why", str(EXAMPLES / "failover.schedule"), "--format=svg", code=1)
        self.assertIn("SADD numbers 3", picture)
        self.assertLess(picture.count("<text") - picture.count("<text class='printed'"), 150)


class Colleagues(ServiceCase):
    def setUp(self):
        super().setUp()
        self.id = self.stored("lost.schedule")

    def test_a_replay_is_exact_in_another_place_and_environment(self):
        copy = os.path.abspath("../somewhere/much/deeper/copy")
        shutil.copytree(".", copy)
        program = shutil.copy(PARTITA, "..")
        subprocess.run(["chmod", "-R", "a+rwX", ".."], check=True)
        replay = subprocess.run(
            [os.path.abspath(program), "replay", self.id, f"--corpus={copy}/partita.db"], cwd="/",
            env={"PATH": "/nowhere:/bin", "HOME": "/home/colleague", "LANG": "de_DE"},
            user="nobody" if os.geteuid() == 0 else None, capture_output=True, text=True)
        self.assertIn("replay: exact", replay.stdout, replay.stderr)

    def test_a_replay_that_differs_names_the_changed_file(self):
        client = pathlib.Path("client.py")
        client.write_text(client.read_text().replace("sleep(0.5)", "sleep(0.6)"))
        self.assertIn("the file client.py is not as it was", self.text("replay", self.id, code=1))


if __name__ == "__main__":
    unittest.main()
