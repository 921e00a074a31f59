"""check_faults.py PARTITA [TEST...]: kill, stop, freeze, reset and segmentation of programs."""
import json
import pathlib
import unittest
from typing import Any

from case import IMPORTS, Case

ECHO = """server = socket.create_server(('', 7))
while True:
    peer, _ = server.accept()
    try:
        while data := peer.recv(1000): peer.sendall(data)
    except OSError as error:
        print('server', type(error).__name__)
"""
CONNECT = "time.sleep(1)\nlink = socket.create_connection(('n1', 7))\n"
READ = CONNECT + """try:
    print(link.recv(1))
except OSError as error:
    print(type(error).__name__)
"""
GRACEFUL = """import signal
signal.signal(signal.SIGTERM, lambda *_: (print('term'), time.sleep(2), print('bye'), sys.exit()))
print('up')"""
DURABLE = """def durable(name, data):
    file = os.open(name, os.O_CREAT | os.O_WRONLY)
    os.write(file, data), os.fsync(file)
    return file
"""
# Wrong: after a restart it acknowledges an entry that it can read, but does not sync it.
TRUSTS_RECOVERY = DURABLE + """if os.path.exists('acknowledged'):
    assert open('log').read() == 'entry'
elif os.path.exists('log') and open('log').read() == 'entry':
    durable('acknowledged', b''), time.sleep(1)
else:
    log = durable('log', b'')
    os.write(log, b'entry'), time.sleep(2), os.fsync(log)
"""
# Wrong: it cannot start between its two writes.
WRITES_TWICE = """if os.path.exists('record'):
    assert os.path.getsize('record') != 1
else:
    file = os.open('record', os.O_CREAT | os.O_WRONLY | os.O_SYNC)
    os.write(file, b'a'), os.write(file, b'b')
"""
# Wrong: it handles errors, but not the end of file.
IGNORES_END = """time.sleep(1)
try:
    link = socket.create_connection(('n1', 7), 1)
    for _ in range(10): link.send(b'x'), time.sleep(0.3), link.recv(1)[0]
except OSError:
    pass
"""


class Effects(Case):
    def test_peers_of_a_killed_program_see_the_end_of_file_and_a_closed_port(self) -> None:
        client = READ + "print(socket.socket().connect_ex(('n1', 7)))"
        self.assertEqual(self.printed(self.servers(ECHO, client), "sleep 2", "fault kill n1",
                                      "sleep 1"), ["b''", "111"])

    def test_unsynced_data_survives_a_kill_but_not_a_later_power_loss(self) -> None:
        file = self.servers(DURABLE + "if os.path.exists('a'): print(open('a', 'rb').read())\n"
                            "else: os.write(durable('a', b''), b'new')")
        steps = ("sleep 1", "fault kill n1", "fault restart n1", "sleep 1", "fault kill n1",
                 "fault crash n1", "fault restart n1", "sleep 1")
        self.assertEqual(self.printed(file, *steps), ["b'new'", "b''"])

    def test_the_disk_operation_at_a_kill_is_the_last_effect(self) -> None:
        file = self.servers("if os.path.exists('a'): print(open('a').read())\nelse:\n"
                            "    file = os.open('a', os.O_CREAT | os.O_WRONLY)\n"
                            "    os.write(file, b'1'), print('late'), os.write(file, b'2')")
        self.assertEqual(self.printed(file, "sleep 3", "kill n1 at write a #1 for 1s"), ["1"])

    def test_a_stopped_program_has_its_grace_period(self) -> None:
        file = self.servers(GRACEFUL)
        for stop, lines in ("fault stop n1", ["term", "bye"]), ("fault stop n1 1s", ["term"]):
            self.assertEqual(self.printed(file, "sleep 1", stop, "fault restart n1", "sleep 4"),
                             ["up", *lines, "up"])

    def test_the_machine_of_a_frozen_program_accepts_connections_and_data(self) -> None:
        client = (CONNECT + "link.send(b'x')\nprint('sent')\n"
                  "print(link.recv(1), int(time.monotonic() - start))")
        file = self.servers(ECHO, "start = time.monotonic() - 0.5\n" + client)
        for end in "fault thaw n1", "fault resume n1":
            self.assertEqual(self.printed(file, "wait 500ms", "fault freeze n1", "wait 4500ms", end,
                                          "sleep 1"), ["sent", "b'x' 5"])

    def test_both_ends_see_a_reset(self) -> None:
        lines = self.printed(self.servers(ECHO, READ), "sleep 2", "fault reset n1 n2", "sleep 1")
        self.assertCountEqual(lines, ["ConnectionResetError", "server ConnectionResetError"])

    def test_packets_are_split_and_joined_at_a_site(self) -> None:
        server = ("peer, _ = socket.create_server(('', 7)).accept()\n"
                  "while True: print(peer.recv(9).decode())")
        file = self.servers(server, CONNECT + "link.send(b'abcd'), time.sleep(0.001)\n"
                            "link.send(b'ef')")
        site = "n1 at receive n2 -> n1 tcp_data #1"
        self.assertEqual(self.printed(file, "sleep 2", f"split {site}"), ["ab", "cd", "ef"])
        self.assertEqual(self.printed(file, "sleep 2", f"split {site} after 3"), ["abc", "d", "ef"])
        self.assertEqual(self.printed(file, "sleep 2", f"join {site}"), ["abcdef"])

    def test_a_program_that_is_killed_at_a_packet_does_not_read_it(self) -> None:
        file = self.servers(ECHO, READ.replace("try:", "link.send(b'x')\ntry:"))
        lines = self.printed(file, "sleep 2", "kill n1 at receive n2 -> n1 tcp_data #1 for 1s")
        self.assertIn(lines, (["b''"], ["ConnectionResetError"]))


class Searches(Case):
    def search(self, *words: str, code: int = 1) -> dict[str, Any]:
        return json.loads(self.partita(*words, "--no-save", "--json", code=code))

    def with_client(self, program: str, *lines: str) -> str:
        pathlib.Path("server.py").write_text(IMPORTS + ECHO)
        pathlib.Path("client.py").write_text(IMPORTS + program)
        return self.cluster("node: python3 server.py", "client: python3 client.py", *lines)

    def test_a_power_loss_after_a_recovery_is_found(self) -> None:
        file = self.servers(TRUSTS_RECOVERY)
        result = self.search("exhaust", file, "--kinds=kill=1,crash=1:1ms", "--stop-at-first")
        self.assertCountEqual([it.split()[0] for it in result["minimal_failing"][0]],
                              ["kill", "crash"])
        self.assertIs(result["needs_power_loss"], True)

    def test_a_crash_between_two_writes_needs_no_power_loss(self) -> None:
        text = self.partita("exhaust", self.servers(WRITES_TWICE), "--kinds=crash=1:1ms",
                            "--no-save", code=1)
        self.assertIn("needs no power loss: it also fails with kill", text)

    def test_the_usual_search_finds_an_ignored_end_of_file(self) -> None:
        result = self.search("explore", self.with_client(IGNORES_END))
        self.assertIs(result["needs_power_loss"], False)
        self.assertIn("IndexError", result["violation"]["explanation"])

    def test_the_stream_of_a_client_is_split(self) -> None:
        file = self.with_client(CONNECT + "link.send(b'ab')\nassert link.recv(2) == b'ab'")
        result = self.search("exhaust", file, "--kinds=segmentation=1")
        self.assertIn(["split c1 at receive n1 -> c1 tcp_data #1"], result["minimal_failing"])

    def test_the_cluster_file_declares_the_faults_unless_flags_do(self) -> None:
        file = self.with_client("", "faults: kill freeze, at most 2")
        bounds = self.search("explore", file, "--trials=1", code=0)["bounds"]
        self.assertEqual((list(bounds["kinds"]), bounds["tolerance"]), (["kill", "freeze"], 2))
        bounds = self.search("explore", file, "--trials=1", "--kinds=stop", "--tolerance=1",
                             code=0)["bounds"]
        self.assertEqual((list(bounds["kinds"]), bounds["tolerance"]), (["stop"], 1))

    def test_why_describes_a_kill(self) -> None:
        pathlib.Path("a.schedule").write_text(
            f"app processes cluster={self.with_client(IGNORES_END)} nodes=1\n"
            "wait 2s\nfault kill n1\n")
        text = self.partita("why", "a.schedule", code=1)
        self.assertRegex(" ".join(text.split()),
                         r"first differ at event \d+: the program of n1 is killed \(SIGKILL\)")


if __name__ == "__main__":
    unittest.main()
