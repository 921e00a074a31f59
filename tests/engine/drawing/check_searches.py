"""check_searches.py PARTITA [TEST...]: default searches of programs, and what trials share."""
import json
import subprocess
import unittest
from typing import Any

from case import IMPORTS, PARTITA
from cluster_case import ClusterCase, write

# Counts requests in two processes, in shared memory, a mapped file and a log. Its start is slow in
# real time, so that a snapshot pays.
COUNTER = IMPORTS + """import mmap
shared = mmap.mmap(-1, 4096)
table = os.open('table', os.O_RDWR | os.O_CREAT)
os.ftruncate(table, 4096)
mapped = mmap.mmap(table, 4096)
log = os.open('log', os.O_WRONLY | os.O_CREAT | os.O_APPEND)
server = socket.create_server(('', 7))
os.fork()
own = 0
while True:
    with server.accept()[0] as peer:
        sum(range(400_000))
        own += 1
        shared[0] += 1
        mapped[0] += 1
        os.write(log, b'x')
        os.fsync(log)
        peer.sendall(repr((own, shared[0], mapped[0], len(open('log').read()))).encode())
"""
# Fails, and prints all answers, if a request has failed.
ASKER = IMPORTS + """answers = []
for _ in range(6):
    time.sleep(0.5)
    try:
        answers.append(socket.create_connection(('db', 7), 1).recv(99).decode())
    except OSError:
        answers.append('')
if '' in answers: sys.exit(' '.join(answers))
"""
# Acknowledges each word. Only with the argument `safe` does it store the word first.
STORE = IMPORTS + """server = socket.create_server(('', 7))
log = open('log', 'ab', buffering=0)
os.fsync(os.open('.', os.O_RDONLY))
while True:
    try:
        with server.accept()[0] as peer:
            peer.settimeout(1)
            word = peer.recv(1)
            if word == b'?':
                peer.sendall(b'.' + open('log', 'rb').read())
                continue
            log.write(word)
            if sys.argv[1] == 'safe': os.fsync(log.fileno())
            peer.sendall(b'.')
    except OSError:
        pass
"""
# Stores four words at each host of argv, and then checks that none is lost.
WRITER = IMPORTS + """def ask(host, request):
    for _ in range(100):
        try:
            peer = socket.create_connection((host, 7), 1)
            peer.sendall(request)
            if answer := peer.recv(999): return answer
        except OSError:
            pass
        time.sleep(1)
    sys.exit()
for word in b'a', b'b', b'c', b'd':
    time.sleep(0.3)
    for host in sys.argv[1:]: ask(host, word)
for host in sys.argv[1:]:
    if len(set(ask(host, b'?'))) < 5: sys.exit(host + ' has lost a word')
"""


class SharedPrefixes(ClusterCase):
    def setUp(self) -> None:
        super().setUp()
        write("counter.py", COUNTER)
        write("asker.py", ASKER)
        self.file = self.cluster("node db: python3 counter.py", "client: python3 asker.py")

    def test_a_trial_from_a_snapshot_equals_one_from_the_beginning(self) -> None:
        report = self.report("exhaust", self.file, "--kinds=kill=1:700ms", "--jobs=1",
                             "--save-most=40", code=1)
        self.assertGreater(len(report["counterexamples"]), 20)
        for name in report["counterexamples"][::4]:
            replay = self.report("replay", name, code=1)
            self.assertEqual(replay["trace_hash"], replay["stored_trace_hash"])

    def test_a_search_does_not_depend_on_what_its_workers_have_run(self) -> None:
        write("asker.py", ASKER.replace("sys.exit", "(lambda it: print(it, file=sys.stderr))"))
        digests = {self.report("explore", self.file, "--seed=1", "--trials=24", f"--jobs={jobs}",
                               "--property=exits", "--kinds=kill,crash,freeze,reset")["digest"]
                   for jobs in (1, 3)}
        self.assertEqual(len(digests), 1)


class SearchCase(ClusterCase):
    def stores(self, **hosts: str) -> str:
        write("store.py", STORE)
        write("writer.py", WRITER)
        return self.cluster(*(f"node {name}: python3 store.py {it}" for name, it in hosts.items()),
                            "client: python3 writer.py " + " ".join(hosts))

    def search(self, file: str, *options: str, code: int) -> dict[str, Any]:
        return self.report("explore", file, "--seed=1", "--jobs=1", *options, code=code)


class Defaults(SearchCase):
    def test_a_missing_sync_is_found(self) -> None:
        report = self.search(self.stores(db="careless"), code=1)
        self.assertIn("db has lost a word", report["violation"]["explanation"])
        self.assertTrue(report["needs_power_loss"])
        self.assertIn(report["found_by"], report["tested"]["shapes"])

    def test_the_correct_store_holds(self) -> None:
        report = self.search(self.stores(db="safe"), "--trials=80", code=0)
        self.assertEqual(report["trials"], 80)

    def test_a_budget_ends_the_search_and_a_pipe_shows_progress(self) -> None:
        result = subprocess.run([PARTITA, "explore", self.stores(db="safe"), "--budget=12s",
                                 "--seed=1", "--jobs=1", "--json"],
                                capture_output=True, text=True)
        self.assertIn(result.returncode, (0, 4))  # on a slow computer, no fault may have acted yet
        self.assertTrue(json.loads(result.stdout)["out_of_time"])
        self.assertRegex(result.stderr, r"trials.* faults")

    def test_a_permanent_fault_outlasts_the_workload(self) -> None:
        file = self.stores(db="safe")
        write("writer.py", WRITER.replace("range(100)", "range(20)").replace("exit()", "exit(1)"))
        self.search(file, "--kinds=kill:permanent", "--no-shrink", code=1)

    def test_a_kind_that_cannot_act_is_named(self) -> None:
        report = self.search(self.stores(db="safe"), "--kinds=partition", "--trials=2", code=4)
        self.assertEqual(report["reason"]["kind"], "no fault acted")
        self.assertIn("partitions, which need a second server or a client in `faulty:`",
                      report["tested"]["not_tried"])

    def test_exhaust_tries_kinds_that_harm_programs(self) -> None:
        self.assertIn("db has lost a word",
                      self.text("exhaust", self.stores(db="careless"), "--no-save", code=1))


class SeveralBugs(SearchCase):
    def setUp(self) -> None:
        super().setUp()
        self.file = self.stores(left="careless", right="careless")

    def victims(self, *reports: dict[str, Any]) -> list[str]:
        return sorted(it["violation"]["explanation"].split()[-5] for it in reports)

    def test_failures_are_grouped_by_cause(self) -> None:
        report = self.search(self.file, "--kinds=crash", "--trials=40", "--keep-going", code=1)
        self.assertEqual(self.victims(*report["bugs"]), ["left", "right"])
        self.assertGreater(report["failing"], 2)
        self.assertEqual(len(report["counterexamples"]), 2)

    def test_the_bugs_of_the_corpus_are_skipped(self) -> None:
        options = self.file, "--kinds=crash", "--skip-known"
        self.assertEqual(self.victims(self.search(*options, code=1), self.search(*options, code=1)),
                         ["left", "right"])
        self.assertGreater(self.search(*options, "--trials=40", code=0)["known_failures"], 1)

    def test_the_last_lines_in_no_known_format_tell_failures_apart(self) -> None:
        file = self.cluster("client: python3 fail.py", "node: sleep 1000")
        start = "the server cannot start, because it has found in its folder "
        for lines, code in [([start + "a lock", "exit 1"], 1), ([start + "a lock", "exit 2"], 0),
                            ([start + "no log", "exit 1"], 1)]:
            write("fail.py", f"import sys; sys.exit({chr(10).join(lines)!r})")
            self.search(file, "--trials=1", "--skip-known", code=code)

    def test_a_bug_with_other_parameters_is_not_skipped(self) -> None:
        for bug in "trusts-sender", "forgets-credits":
            self.search("payments", f"--set=bug={bug}", "--skip-known", code=1)

    def test_faults_are_limited_to_some_nodes(self) -> None:
        for host in "left", "right":
            report = self.search(self.file, f"--only={host}", code=1)
            self.assertEqual(self.victims(report), [host])
        self.assertIn("expected nodes separated by commas: left, right",
                      self.text("explore", self.file, "--only=middle", code=2))


if __name__ == "__main__":
    unittest.main()
