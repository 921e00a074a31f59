"""check_network.py PARTITA [TEST...]: TCP and UDP between the programs of two nodes."""
import re
import unittest

from case import Case

CUT = "fault partition { n1 } { n2 }"
ACCEPT = "server = socket.create_server(('', 7))\npeer, _ = server.accept()\n"
CONNECT = "time.sleep(1)\nlink = socket.create_connection(('n1', 7))\n"
ECHO = ACCEPT + "while data := peer.recv(1000): peer.sendall(data)\npeer.close()"
KEEPALIVE = """link.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
link.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 5)
link.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPINTVL, 1)
link.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPCNT, 3)
"""


def timed(program: str) -> str:
    """Prints the variable `result` or the name of the error, and the whole seconds that passed."""
    body = "".join(f"    {line}\n" for line in program.splitlines())
    return (f"start = time.monotonic()\ntry:\n{body}"
            "except OSError as error:\n    result = type(error).__name__\n"
            "print(result, int(time.monotonic() - start))")


CLIENT = timed(CONNECT + """time.sleep(2)
for part in b'a', b'b', b'c': link.send(part)
link.shutdown(socket.SHUT_WR)
result = link.makefile().read()""")


class Connections(Case):
    def outcome(self, *steps: str) -> list[str]:
        return self.printed(self.servers(ECHO, CLIENT), *steps)

    def test_a_connection_is_refused_without_a_listener(self) -> None:
        self.assertEqual(self.printed(self.servers("", CLIENT)), ["ConnectionRefusedError 1"])

    def test_connect_and_send_time_out_in_a_partition(self) -> None:
        self.assertEqual(self.outcome(CUT, "sleep 200"), ["TimeoutError 128"])
        self.assertEqual(self.outcome("sleep 2", CUT, "sleep 999"), ["TimeoutError 929"])

    def test_a_connection_survives_a_short_partition(self) -> None:
        steps = "sleep 2", CUT, "sleep 3", "fault heal", "sleep 5"
        self.assertEqual(self.outcome(*steps), ["abc 6"])

    def test_a_half_open_connection_is_reset(self) -> None:
        steps = "sleep 2", "fault crash n1", "fault restart n1", "sleep 5"
        self.assertEqual(self.outcome(*steps), ["ConnectionResetError 3"])

    def test_a_new_connection_replaces_a_half_open_one(self) -> None:
        server = ACCEPT + "peer.send(b'old')\nserver.accept()[0].send(b'new')"
        client = timed("time.sleep(1)\n"
                       "link = socket.create_connection(('n1', 7), source_address=('', 7001))\n"
                       "result = link.recv(9)")
        steps = "sleep 2", "fault crash n2", "fault restart n2", "sleep 5"
        self.assertEqual(self.printed(self.servers(server, client), *steps),
                         ["b'old' 1", "b'new' 1"])

    def test_keepalive_detects_a_lost_peer(self) -> None:
        file = self.servers(ECHO, timed(CONNECT + KEEPALIVE + "result = link.recv(1)"))
        self.assertEqual(self.printed(file, "sleep 60"), [])
        self.assertEqual(self.printed(file, "sleep 2", CUT, "sleep 20"), ["TimeoutError 9"])
        steps = "sleep 2", "fault crash n1", "fault restart n1", "sleep 20"
        self.assertEqual(self.printed(file, *steps), ["ConnectionResetError 6"])

    def test_the_user_timeout_limits_a_send(self) -> None:
        client = CONNECT + ("link.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 4000)\n"
                            "time.sleep(2), link.send(b'a'), link.recv(1)")
        self.assertEqual(self.printed(self.servers(ECHO, timed(client)), "sleep 2", CUT, "sleep 9"),
                         ["TimeoutError 7"])

    def test_a_request_waits_while_the_queue_is_full(self) -> None:
        server = ("server = socket.create_server(('', 7), backlog=1)\n"
                  "time.sleep(3)\npeer = server.accept()")
        client = timed("time.sleep(1)\n"
                       "links = [socket.create_connection(('n1', 7)) for _ in range(3)]\n"
                       "result = len(links)")
        self.assertEqual(self.printed(self.servers(server, client), "sleep 9"), ["3 4"])

    def test_a_connection_can_use_ipv6(self) -> None:
        server = "print(socket.create_server(('', 7), family=socket.AF_INET6).accept()[1][0])"
        client = "time.sleep(1)\nlink = socket.create_connection(('fd00::1', 7))"
        self.assertEqual(self.printed(self.servers(server, client), "sleep 2"), ["fd00::2"])

    def test_an_exit_closes_a_connection_on_which_a_thread_waits(self) -> None:
        client = ("import threading\ntime.sleep(1)\nif os.fork() == 0:\n"
                  "    link = socket.create_connection(('n1', 7))\n"
                  "    threading.Thread(target=link.recv, args=[1]).start()\n"
                  "    time.sleep(1), os._exit(0)")
        self.assertEqual(self.printed(self.servers(ECHO + "\nprint('end')", client)), ["end"])

    def test_late_copies_do_not_repeat_a_closed_connection(self) -> None:
        server = """server = socket.create_server(('', 7))
while True:
    with server.accept()[0] as peer: print(peer.recv(9))"""
        file = self.servers(server, CONNECT + "link.send(b'a'), link.close()")
        for delay in "3s", "90s":
            copies = (f"duplicate n2 -> n1 tcp_{it} #1 by {delay}" for it in ("connect", "data"))
            self.assertEqual(self.printed(file, *copies, "sleep 200"), ["b'a'"])


class Streams(Case):
    READER = ACCEPT + "while data := peer.recv(1 << 20): print(len(data))"

    def reads_by_seed(self, writes: str) -> list[list[int]]:
        file = self.servers(self.READER, CONNECT + writes)
        return [list(map(int, self.printed(file, seed=seed))) for seed in range(1, 9)]

    def test_the_seed_cuts_a_large_write_at_a_segment(self) -> None:
        outcomes = self.reads_by_seed("link.send(bytes(20_000))")
        self.assertEqual({(len(it), sum(it)) for it in outcomes}, {(1, 20_000), (2, 20_000)})
        self.assertEqual({it[0] % 1448 for it in outcomes if len(it) == 2}, {0})

    def test_the_seed_joins_small_writes_but_never_cuts_them(self) -> None:
        outcomes = self.reads_by_seed("link.send(bytes(1448)), link.send(bytes(4))")
        self.assertEqual({tuple(it) for it in outcomes}, {(1448, 4), (1452,)})

    def test_a_slow_reader_slows_the_writer(self) -> None:
        server = ACCEPT + "time.sleep(5)\nprint(len(peer.makefile('rb').read()))"
        client = timed(CONNECT + "result = link.sendall(bytes(8 << 20))\nlink.close()")
        self.assertEqual(self.printed(self.servers(server, client), "sleep 9"),
                         ["None 6", str(8 << 20)])

    def test_a_write_is_short_and_then_fails_when_the_buffers_are_full(self) -> None:
        client = timed(CONNECT + """link.setblocking(False)
print(0 < link.send(bytes(16 << 20)) < 16 << 20)
while True: link.send(bytes(1 << 20)), time.sleep(0.01)""")
        self.assertEqual(self.printed(self.servers(ACCEPT, client), "sleep 2"),
                         ["True", "BlockingIOError 1"])

    def test_no_single_fault_changes_the_stream(self) -> None:
        file = self.servers(ECHO, "import signal\nsignal.alarm(20)\n" + CLIENT +
                            "\nassert result == 'abc'\nsignal.alarm(0)")
        self.partita("exhaust", file, "--with=sleep 30", "--deviations=1",
                     "--kinds=omission,duplication,corruption,late_copy,segmentation,"
                     "reordering:50ms")

    def test_a_request_and_its_reply_take_eight_packets(self) -> None:
        """Stored schedules refer to these packets by their type and number."""
        file = self.servers(ACCEPT + "peer.send(peer.recv(9)), peer.close()",
                            CONNECT + "link.send(b'a'), link.recv(9), link.close()")
        packets = re.findall(r"tcp_(\w+ -> n\d)", self.partita("trace", file, "--all"))
        self.assertEqual(packets, ["connect -> n1", "accept -> n2", "data -> n1", "data -> n2",
                                   "close -> n2", "close -> n1", "ack -> n1", "ack -> n2"])


class Faults(Case):
    def reads(self, *steps: str) -> list[str]:
        server = ACCEPT + "while data := peer.recv(99): print(data.decode())"
        client = CONNECT + "for part in b'abcd', b'ef', b'gh': link.send(part), time.sleep(0.01)"
        return self.printed(self.servers(server, client), *steps)

    def test_a_split_cuts_one_packet(self) -> None:
        self.assertEqual(self.reads("split n1 at receive n2 -> n1 tcp_data #1"),
                         ["ab", "cd", "ef", "gh"])

    def test_a_join_merges_a_packet_with_the_next(self) -> None:
        self.assertEqual(self.reads("join n1 at receive n2 -> n1 tcp_data #1"), ["abcdef", "gh"])
        self.assertEqual(self.reads("join n1 at receive n2 -> n1 tcp_data #3"),
                         ["abcd", "ef", "gh"])

    def test_both_ends_see_a_reset(self) -> None:
        file = self.servers(timed(ACCEPT + "while peer.recv(9): pass"),
                            timed(CONNECT + "link.send(b'a'), time.sleep(1), link.send(b'b')\n"
                                  "link.recv(1)"))
        for steps in (["sleep 2", "fault reset n1"], ["sleep 2", "fault reset n2 n1"],
                      ["reset n1 at receive n2 -> n1 tcp_data #2"],
                      ["reset n2 at send n2 -> n1 tcp_data #2"]):
            errors = [it.split()[0] for it in self.printed(file, *steps)]
            self.assertEqual(errors, ["ConnectionResetError"] * 2, steps)

    def test_a_kill_at_a_packet_drops_later_writes_and_ends_the_stream(self) -> None:
        server = ACCEPT + "print(len(peer.makefile('rb').read()))"
        client = CONNECT + "link.send(bytes(1 << 16)), link.send(b'late')"
        printed = self.printed(self.servers(server, client), "sleep 2",
                               "kill n2 at send n2 -> n1 tcp_data #1")
        self.assertEqual(printed, [str(1 << 16)])


class Datagrams(Case):
    BIND = "end = socket.socket(type=socket.SOCK_DGRAM)\nend.bind(('', 9))\n"

    def test_a_lost_datagram_stays_lost(self) -> None:
        file = self.servers(self.BIND + "while True: print(end.recvfrom(9))",
                            self.BIND + "time.sleep(1)\n"
                            "for part in b'a', b'b': end.sendto(part, ('n1', 9))")
        self.assertEqual(self.printed(file, "omit n2 -> n1 udp #1"), ["(b'b', ('10.0.0.2', 9))"])

    def test_a_closed_port_refuses_a_datagram(self) -> None:
        client = timed(self.BIND + "time.sleep(1)\n"
                       "end.connect(('n1', 9)), end.send(b'a'), end.recv(1)")
        self.assertEqual(self.printed(self.servers("", client)), ["ConnectionRefusedError 1"])


if __name__ == "__main__":
    unittest.main()
