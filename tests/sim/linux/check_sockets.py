"""check_sockets.py PARTITA [TEST...]: the addresses, names and routes of a simulated network.

What a machine with only loopback can show is in calls/, which also runs on Linux.
"""
import unittest

from case import Case

ATTEMPT = """import errno
def attempt(action):
    start = time.monotonic()
    try:
        result = action()
    except OSError as error:
        result = errno.errorcode.get(error.errno, type(error).__name__)
    print(result, int(time.monotonic() - start))
"""
# Prints the response code, the number of answers and the last bytes of the response.
QUERY = """def query(name, kind, tail):
    labels = b''.join(bytes([len(it)]) + it.encode() for it in name.split('.'))
    end = socket.socket(type=socket.SOCK_DGRAM)
    end.connect((open('/etc/resolv.conf').read().split()[1], 53))
    end.send(b'id\\1\\0\\0\\1' + bytes(6) + labels + bytes([0, 0, kind, 0, 1]))
    response = end.recv(512, socket.MSG_DONTWAIT)
    print(response[3] & 15, response[7], list(response[len(response) - tail:]))
"""


class Sockets(Case):
    def first_node(self, program: str) -> list[str]:
        return self.printed(self.servers(ATTEMPT + program, ""), "sleep 10")

    def test_the_name_server_knows_only_the_cluster(self) -> None:
        program = QUERY + """query('N2', 1, 4)
query('n2', 28, 0)
query('2.0.0.10.in-addr.arpa', 12, 4)
query('n3', 1, 0)"""
        self.assertEqual(self.first_node(program),
                         ["0 1 [10, 0, 0, 2]", "0 0 []", "0 1 [2, 110, 50, 0]", "3 0 []"])

    def test_an_unknown_name_fails_at_once(self) -> None:
        program = """attempt(lambda: socket.gethostbyname('n2'))
attempt(lambda: socket.gethostbyaddr('10.0.0.2')[0])
attempt(lambda: socket.gethostbyname('missing.invalid'))"""
        self.assertEqual(self.first_node(program), ["10.0.0.2 0", "n2 0", "gaierror 0"])

    def test_an_address_outside_the_cluster_is_unreachable(self) -> None:
        program = """for host in '10.0.0.99', 'fd00::99', '192.0.2.1':
    attempt(lambda: socket.create_connection((host, 7)))"""
        self.assertEqual(self.first_node(program),
                         ["EHOSTUNREACH 3", "EHOSTUNREACH 3", "ENETUNREACH 0"])

    def test_a_node_has_one_interface_to_the_others(self) -> None:
        program = """print(socket.if_nameindex())
for family, host in (socket.AF_INET, 'n2'), (socket.AF_INET6, 'fd00::2'):
    end = socket.socket(family, socket.SOCK_DGRAM)
    end.connect((host, 7))
    print(end.getsockname()[0])"""
        self.assertEqual(self.first_node(program),
                         ["[(1, 'lo'), (2, 'eth0')]", "10.0.0.1", "fd00::1"])

    def test_other_nodes_cannot_reach_a_listener_on_loopback(self) -> None:
        server = """private = socket.create_server(('127.0.0.1', 7))
dual = socket.create_server(('', 8), family=socket.AF_INET6, dualstack_ipv6=True)
print(dual.accept()[1][0])"""
        client = ATTEMPT + """time.sleep(1)
attempt(lambda: socket.create_connection(('n1', 7)))
link = socket.create_connection(('n1', 8))"""
        self.assertEqual(self.printed(self.servers(server, client), "sleep 2"),
                         ["ECONNREFUSED 0", "::ffff:10.0.0.2"])

    def test_time_wait_ends_after_a_minute(self) -> None:
        program = """with socket.create_server(('', 7)) as server:
    link = socket.create_connection(('localhost', 7))
    server.accept()[0].close()
link.close()
for pause in 59, 2:
    time.sleep(pause)
    attempt(lambda: socket.socket().bind(('', 7)))"""
        self.assertEqual(self.printed(self.servers(ATTEMPT + program), "sleep 70"),
                         ["EADDRINUSE 0", "None 0"])

    def test_proc_lists_a_listener_with_its_inode(self) -> None:
        program = """server = socket.create_server(('n1', 7))
fields = open('/proc/net/tcp').readlines()[1].split()
print(*fields[1:4], int(fields[9]) == os.fstat(server.fileno()).st_ino)"""
        self.assertEqual(self.first_node(program), ["0100000A:0007 00000000:0000 0A True"])

    def test_a_single_node_receives_its_own_multicast(self) -> None:
        program = """end = socket.socket(type=socket.SOCK_DGRAM)
end.bind(('', 7))
end.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, bytes([239, 1, 2, 3, 0, 0, 0, 0]))
end.sendto(b'x', ('239.1.2.3', 7))
print(end.recvfrom(9))
attempt(lambda: end.sendto(b'x', ('10.0.0.255', 7)))"""
        self.assertEqual(self.printed(self.servers(ATTEMPT + program), "sleep 1"),
                         ["(b'x', ('10.0.0.1', 7))", "EACCES 0"])


if __name__ == "__main__":
    unittest.main()
