"""check_clues.py PARTITA [TEST...]: connections, repeated work, power losses and shrinking."""
import re
import unittest
from typing import Any

from cluster_case import ClusterCase, write

PYTHON = "/usr/bin/python3 -S"
# Prints each line that it receives, and the last one again when it starts.
JOURNAL = """import os, _socket, sys
print('listening', file=sys.stderr)
if os.path.exists('last'):
    print('applied', open('last').read(), file=sys.stderr)
server = _socket.socket()
server.setsockopt(_socket.SOL_SOCKET, _socket.SO_REUSEADDR, 1)
server.bind(('', 7))
server.listen()
while True:
    peer = server._accept()[0]
    try:
        while line := os.read(peer, 99).decode().strip():
            print('applied', line, file=sys.stderr)
            open('last', 'w').write(line)
            os.write(peer, b'OK\\n')
    except OSError:
        pass
"""
# Sends one line a second. After an error it goes on over a new connection, or gives up.
SESSION = """import _socket, sys, time
link, errors = None, 0
for line in sys.argv[2:]:
    time.sleep(1)
    while not (errors and sys.argv[1] == 'quit'):
        try:
            if not link:
                link = _socket.socket()
                link.connect(('db', 7))
            link.send(line.encode() + b'\\n')
            link.recv(9)[0]
            break
        except (OSError, IndexError):
            link, errors = None, 1
sys.exit(errors)
"""


def schedule(*lines: str) -> str:
    return write("a.schedule", "app processes cluster=a.cluster", *lines)


class Clues(ClusterCase):
    def session(self, words: str) -> None:
        self.cluster(f"node db: {PYTHON} {write('journal.py', JOURNAL)}",
                     f"client app: {PYTHON} {write('session.py', SESSION)} {words}")

    def clues(self, *lines: str) -> dict[str, Any]:
        report = self.report("why", schedule(*lines), code=1)
        return {it["kind"]: it["text"] for it in report["clues"]}

    def test_a_session_is_followed_to_its_next_connection(self) -> None:
        self.session("retry BEGIN DEBIT CREDIT COMMIT")
        clues = self.clues("wait 2500ms", "fault reset db")
        self.assertEqual(list(clues), ["broken_connection"])
        self.assertRegex(clues["broken_connection"], "Connection 1 .*`DEBIT`.* `--connection 2`")
        text = self.text("why", "a.schedule", "--connection=2", code=1)
        self.assertEqual(re.findall(r"\[(\d)\] app -> db: (\w+)", text),
                         [("2", "CREDIT"), ("2", "COMMIT")])
        self.assertIn("from 1 to 2", self.text("why", "a.schedule", "--connection=3", code=2))

    def test_a_connection_of_a_passing_trial_can_be_followed(self) -> None:
        self.session("retry BEGIN")
        chain = self.report("why", schedule("wait 2s"), "--connection=1")["chain"]
        self.assertEqual([it["text"].split()[-1] for it in chain if it.get("connection") == 1],
                         ["BEGIN", "OK"])

    def test_repeated_work_is_shown_but_not_a_repeated_start(self) -> None:
        self.session("retry GRANT READ")
        report = self.report("why", schedule("wait 1500ms", "fault kill db"), code=1)
        self.assertEqual([it["text"] for it in report["clues"] if it["kind"] == "repeated_line"],
                         ["db prints 2 lines like `applied GRANT`, but only 1 in the passing run."])
        self.assertEqual([it["text"] for it in report["printed"]].count("applied GRANT"), 2)

    def test_a_periodic_request_stops(self) -> None:
        self.session("quit" + " RENEW" * 8)
        self.assertRegex(self.clues("wait 2500ms", "fault reset db")["stopped_request"],
                         "after `RENEW` .* app sends none .* every 1002ms")

    def test_a_periodic_request_that_resumes_has_not_stopped(self) -> None:
        self.session("retry" + " RENEW" * 8)
        self.assertNotIn("stopped_request", self.clues("wait 2500ms", "fault reset db"))


class ScriptCase(ClusterCase):
    def serve(self, *lines: str) -> None:
        self.cluster(f"node db: /bin/sh {write('db.sh', *lines, 'exec sleep 999')}")


class PowerLosses(ScriptCase):
    def fail_at_second_start(self, condition: str) -> dict[str, Any]:
        """The condition can test the milliseconds of that start; `noise` is never synced."""
        self.serve("cat noise; ms=$(date +%3N)", f"[ -e started ] && {condition} && exit 1",
                   "touch started noise /dev/shm/up; sync; echo 1 > noise")
        return self.report("why", schedule("wait 1500ms", "fault crash db"), code=1)

    def test_a_kill_at_another_time_is_enough(self) -> None:
        report = self.fail_at_second_start("[ ! -e /dev/shm/up -o $ms -gt 520 ]")
        self.assertIs(report["needs_power_loss"], False)
        self.assertIn("`wait 1530ms`, `fault kill db`", " ".join(report["findings"]))

    def test_a_kill_at_a_distant_disk_operation_is_enough(self) -> None:
        self.serve("[ -e data -a ! -s data ] && exit 1", "echo 0 > first; mv first data; sync",
                   "sleep 1; : > data; sync data; echo 1 >> data",
                   "for n in 1 2 3 4 5 6; do echo $n >> noise; done")
        report = self.report("why", schedule("wait 2s", "restart db at write noise #4"), code=1)
        self.assertIs(report["needs_power_loss"], False)

    def test_a_crash_that_only_sets_the_time_does_not_blame_the_disk(self) -> None:
        report = self.fail_at_second_start("[ ! -e /dev/shm/up -a $ms -gt 480 -a $ms -lt 502 ]")
        self.assertNotIn("needs_power_loss", report)
        self.assertEqual(report["disk"], {"damages": [], "missing_syncs": []})
        self.assertNotIn("noise", " ".join(report["findings"]))

    def test_lost_memory_and_lost_data_need_a_power_loss(self) -> None:
        for condition, damages in ("[ ! -e /dev/shm/up ]", 0), ("[ ! -s noise ]", 1):
            report = self.fail_at_second_start(condition)
            self.assertEqual((report["needs_power_loss"], len(report["disk"]["damages"])),
                             (True, damages))


class Shrinking(ScriptCase):
    def test_sites_lose_process_numbers_and_random_names(self) -> None:
        for name, pattern in (("part.$$", "part.%*"), ("$(mktemp -u part-XXXXXX)", "part-%*"),
                              ("part.000007", "part.000007")):
            self.serve("[ -s part* ] && exit 1", f"sleep 1; f={name}; echo 1 > $f; rm $f")
            schedule("wait 2s", "kill db at write %* #1 for 1s")
            self.assertIn(f"kill db at write {pattern} #1",
                          self.text("shrink", "a.schedule", code=1))

    def test_a_pattern_counts_all_its_files_and_names_kept_changes(self) -> None:
        self.serve("[ -s b.log -a ! -s a.log ] && exit 1", "mkdir -p d; touch a.log b.log; sync",
                   "for f in a.log d/c.log a.logs b.log; do echo 1 >> $f; done")
        for ordinal, code in (1, 0), (2, 1):
            self.partita("run", schedule("wait 1s", "fault crash db", "fault restart db", "wait 1s",
                                         f"keep db at write %*.log #{ordinal}"), code=code)

    def test_a_fault_that_only_adds_to_the_ordinal_of_another_is_removed(self) -> None:
        self.serve("[ -e busy ] && exit 1", "echo start > log; sync log", "sleep 1; date > clock",
                   "sleep 1; touch busy; sync log; rm busy")
        schedule("wait 20s", *(f"kill db at write clock #{it} for 1ms" for it in range(1, 5)),
                 "kill db at sync log #6 for 1ms")
        text = self.partita("shrink", "a.schedule", code=1).split("after:")[1]
        self.assertEqual(re.findall(r"kill db .* #\d+", text.split("replay:")[0]),
                         ["kill db at sync log #2"])

    def test_two_faults_remain_of_many(self) -> None:
        self.serve("now=$(($(date +%s) % 100))", "[ $now = 7 ] && touch marked",
                   "[ $now = 19 -a -e marked ] && exit 1")
        pairs = [("kill", "restart"), ("freeze", "thaw"), ("kill", "restart"), ("pause", "resume")]
        lines = [line for begin, end in pairs * 6 for line in
                 ("wait 700ms", f"fault {begin} db", "wait 300ms", f"fault {end} db")]
        text = self.partita("shrink", schedule("wait 500ms", *lines), "--trials=30", code=1)
        self.assertEqual(re.findall("fault (kill|freeze|pause)", text.split("replay:")[1]),
                         ["kill", "kill"])


if __name__ == "__main__":
    unittest.main()
