"""check_inventory.py PARTITA [TEST...]: what a default search of programs tries and reports."""
import subprocess
import unittest

from case import PARTITA
from cluster_case import ClusterCase, write

# Stores words in a log, and answers from its memory. Its argument names one bug. It leaves out the
# modules that are slow to import, because the searches start it hundreds of times.
STORE = """import _socket as socket, posix as os, select, sys, time
bug = sys.argv[1]
def save(name, data, is_atomic=True):
    file = os.open('new' if is_atomic else name, os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
    os.write(file, data)
    os.fsync(file)
    if is_atomic: os.rename('new', name)
    os.fsync(os.open('.', os.O_RDONLY))
def load(name):
    return open(name, 'rb').read() if os.access(name, 0) else None
if load('version') is None: save('version', b'1', bug != 'first-start')
if load('version') != b'1': sys.exit('unknown version')
if bug == 'leak':
    save('slots', (load('slots') or b'') + b'x')
    if len(load('slots')) > 6: sys.exit('no slot is free')
words = load('log') or b''
if words: save('log', words, bug != 'recovery')
server = socket.socket()
server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
server.bind(('', 7))
server.listen()
while True:
    if not select.select([server], [], [], 40)[0]:
        save('log', words, bug != 'late')
        continue
    peer = socket.socket(fileno=server._accept()[0])
    peer.settimeout(1)
    try:
        word = peer.recv(1)
    except OSError:
        word = b''
    if word.isalpha():
        words += word
        try:
            save('log', words, bug != 'large' or sys.argv[2] != '2')
        except OSError:
            if bug != 'full-disk': raise
    try:
        if word: peer.sendall(b'.' + words)
    except OSError:
        pass
    peer.close()
"""
CLIENT = """import _socket as socket, sys, time
def ask(word):
    while True:
        try:
            peer = socket.socket()
            peer.settimeout(1)
            peer.connect((b'db', 7))
            peer.sendall(word)
            if answer := peer.recv(999): return answer
        except OSError:
            pass
        time.sleep(0.5)
for word in sys.argv[1]:
    time.sleep(0.3)
    answer = ask(word.encode())
if sys.argv[1] == '?' and len(set(answer)) < 4: sys.exit('a word was lost')
"""
# Takes a lock on one connection, and does not notice if that breaks while it works.
HOLDER = """import select, socket, sys, time
try:
    peer = socket.create_connection(('db', 8), 1)
    peer.sendall(b'lock')
    if not peer.recv(9) or select.select([peer], [], [], 0.1)[0]: sys.exit()
except OSError:
    sys.exit()
if select.select([peer], [], [], 1)[0]: sys.exit('worked without the lock')
"""
LOCKS = """import socket
server, peers = socket.create_server(('', 8)), []
while True:
    try:
        peers.append(server.accept()[0])
        peers[-1].sendall(peers[-1].recv(9))
    except OSError:
        pass
"""


class InventoryCase(ClusterCase):
    def store(self, bug, *lines):
        write("store.py", STORE)
        write("client.py", CLIENT)
        return self.cluster(*lines, f"node db: python3 -S store.py {bug}",
                            "ready db: python3 -S client.py 0", "client: python3 -S client.py abc",
                            "final: python3 -S client.py ?")

    def search(self, file, *options, trials=250, code=1):
        return self.report("explore", file, "--seed=1", "--jobs=1", f"--trials={trials}",
                           "--no-save", *options, code=code)

    def assert_finds(self, file, symptom, *options):
        report = self.search(file, *options)
        self.assertIn(symptom, report["violation"]["explanation"])
        return report


class Bugs(InventoryCase):
    def test_a_second_fault_interrupts_the_recovery(self):
        self.assert_finds(self.store("recovery"), "a word was lost")

    def test_work_long_after_the_last_client_has_faults(self):
        self.assert_finds(self.store("late"), "a word was lost")

    def test_a_fault_is_repeated(self):
        self.assert_finds(self.store("leak"), "no slot is free", "--no-shrink")

    def test_an_ignored_disk_error_loses_data_at_the_next_start(self):
        report = self.assert_finds(self.store("full-disk"), "a word was lost")
        self.assertRegex(str(report["schedule"]), "fill|fail|full_disk")

    def test_declared_values_are_tried_unless_one_is_set(self):
        file = self.store("large ${LIMIT}", "param LIMIT=100 or 2")
        self.assertIn("'LIMIT': '2'", str(self.assert_finds(file, "a word was lost")["schedule"]))
        self.search(file, "--set=LIMIT=100", trials=15, code=0)

    def test_an_idle_connection_of_a_client_is_reset(self):
        file = self.cluster(f"node db: python3 {write('locks.py', LOCKS)}", "faults: reset",
                            f"client: python3 {write('holder.py', HOLDER)}")
        self.assert_finds(file, "worked without the lock")

    def test_another_seed_reaches_the_clients_early(self):
        write("draw.py", "import os, sys", "number = os.urandom(8).hex()",
              "print(number, file=sys.stderr)", "sys.exit(sys.argv[1] not in ('any', number))")
        lines = "setup db: true", "node db: sleep infinity"
        account = self.account(self.cluster(*lines, "client: python3 -S draw.py any"))
        number = next(it for it in account if "prints" in it).split()[-1]
        file = self.cluster(*lines, f"client: python3 -S draw.py {number}")
        report = self.search(file, trials=20)
        self.assertIn("late-seed", str(report["schedule"]))


class FirstStart(InventoryCase):
    def test_a_failure_is_listed_with_its_replay(self):
        file = self.store("first-start", "faults: kill")
        (failure,) = self.search(file, trials=120, code=1)["first_start_failures"]
        self.assertIn("unknown version", failure["violation"]["explanation"])
        replay = subprocess.run(["sh", "-c", failure["replay"].replace("partita", PARTITA, 1)],
                                capture_output=True, text=True, check=False)
        self.assertEqual(replay.returncode, 1, replay.stderr)
        self.assert_finds(file, "unknown version", "--first-start")

    def test_the_option_also_disturbs_the_commands_of_the_setup(self):
        server = ("import os, socket; listener = socket.create_server(('', 80)); "
                  "assert not os.path.exists('table') or open('table').read() or {}, "
                  "'empty table'; "
                  "[(os.write(os.open('table', os.O_CREAT | os.O_WRONLY), b'x'), it.send(b'x')) "
                  "for it, _ in iter(listener.accept, None)]")

        def file(is_correct):
            return self.cluster("faults: kill",
                                f'node db: python3 -Sc "{server.format(is_correct)}"',
                                "setup: bash -c 'sleep 1; read -n 1 < /dev/tcp/db/80'",
                                "client: bash -c 'sleep 1; read -n 1 < /dev/tcp/db/80; true'")
        self.assertEqual(self.search(file(False), trials=100, code=0)["first_start_failures"], [])
        self.assert_finds(file(False), "empty table", "--first-start")
        report = self.search(file(True), "--first-start", trials=100, code=0)
        self.assertIn("setup-fault", str(report["excuses"]))

    def test_later_replies_of_another_server_leave_it_in_the_first_start(self):
        self.store("first-start")
        file = self.cluster("faults: kill", "node db: python3 -S store.py none",
                            "node standby: python3 -S store.py first-start",
                            "client: python3 -S client.py abc")
        (failure,) = self.search(file, trials=120, code=1)["first_start_failures"]
        self.assertRegex(failure["violation"]["explanation"], "standby exited.*unknown version")

    def test_given_deviations_leave_the_first_start_in_the_search(self):
        file = self.store("first-start", "faults: kill")
        self.assert_finds(file, "unknown version", "--first-start",
                          "--with=kill db at write new #99 for 1s")

    def test_a_first_start_without_points_is_named_as_not_tried(self):
        tested = self.search(self.store("none", "faults: freeze"), trials=30, code=0)["tested"]
        self.assertIn("faults during the set-up", tested["not_tried"])

    def test_the_option_needs_servers(self):
        self.partita("explore", "lampson-2pc", "--first-start", code=2)
        self.partita("explore", self.store("none"), "--first-start", "--set=first-start=off",
                     code=2)


class Denominators(InventoryCase):
    def test_the_correct_store_holds_under_all_faults(self):
        report = self.search(self.store("none"), code=0)
        self.assertEqual(report["first_start_failures"], [])
        tried = {it["fault"] for it in report["tested"]["inventory"] if it["tried"]}
        self.assertLessEqual({"kill", "power loss", "torn write", "full disk", "failing disk",
                              "slow disk", "reset", "freeze", "clock jump"}, tried)

    def test_a_short_search_names_what_it_has_not_reached(self):
        file = self.store("none", "faults: kill=1")
        tested = self.search(file, trials=3, code=0)["tested"]
        self.assertFalse(tested["saturated"])
        self.assertLessEqual(sum(it["tried"] for it in tested["inventory"]), 2)
        for each in tested["inventory"]:
            self.assertEqual(each["tried"] + len(each["not_reached"]), each["total"])
        self.assertRegex(self.text("explore", file, "--seed=1", "--trials=3"),
                         r"inventory kill: .* of \d+ kinds of disk operation.* not reached: kill")

    def test_steps_count_as_tried_next_to_a_given_wait_for_operations(self):
        tested = self.search(self.store("none", "faults: clock"), "--with=operations 2",
                             trials=12, code=0)["tested"]
        self.assertGreater(sum(it["tried"] for it in tested["inventory"]), 0)

    def test_a_long_search_is_saturated(self):
        tested = self.search(self.store("none", "faults: kill=1"), code=0)["tested"]
        self.assertEqual([it["not_reached"] for it in tested["inventory"]], [[], [], []])
        self.assertTrue(tested["saturated"])

    def test_the_number_of_jobs_changes_nothing(self):
        reports = [self.report("explore", self.store("none"), "--seed=2", "--trials=30", it)
                   for it in ("--jobs=1", "--jobs=2")]
        self.assertEqual(*((it["digest"], it["tested"]) for it in reports))


if __name__ == "__main__":
    unittest.main()
