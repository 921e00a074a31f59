"""check_inner_faults.py PARTITA [TEST...]: faults of child processes and of local connections."""
import unittest

from case import IMPORTS
from cluster_case import ClusterCase, write
from seeds import trials_for

# A test that starts its own server. READ takes the reply from `link`.
LOCAL = IMPORTS + """listener = socket.create_server(('127.0.0.1', 7000))
if os.fork() == 0:
    peer = listener.accept()[0]
    for line in peer.makefile('rb'):
        peer.sendall(b'PONG and more\\n')
    os._exit(0)
listener.close()
with socket.create_connection(('127.0.0.1', 7000)) as link:
    for _ in range(3):
        start = time.monotonic()
        link.sendall(b'PING\\n')
        reply = READ
        print(reply, round(time.monotonic() - start, 1), flush=True)
        assert reply == b'PONG and more\\n'
        time.sleep(0.1)
os.wait()
"""
CARELESS = LOCAL.replace("READ", "link.recv(99)")
CAREFUL = LOCAL.replace("READ", "link.makefile('rb').readline()")
# Its worker answers. AFTER follows the end of that process.
SUPERVISOR = IMPORTS + """listener = socket.create_server(('', 7))
while True:
    if os.fork() == 0:
        while True:
            try:
                with listener.accept()[0] as peer:
                    peer.sendall(b'ok')
            except OSError:
                pass
    os.wait()
    AFTER
"""


class InnerCase(ClusterCase):
    def run_local(self, program, *lines, code=0):
        write("local.py", program)
        return self.text("run", "--set=logs=on", *(f"--with={it}" for it in lines), "--",
                         "python3", "local.py", code=code)

    def search_local(self, program, *options, code):
        write("local.py", program)
        return self.text("explore", f"--trials={trials_for(code, 25)}", "--jobs=1", *options, "--",
                         "python3", "local.py", code=code)


class Connections(InnerCase):
    def test_each_line_has_its_effect(self):
        self.assertRegex(self.run_local(CARELESS, "delay program at loopback PING #2 by 300ms"),
                         r"' 0\.0 .*' 0\.3 .*' 0\.0 ")
        self.assertIn("b'PO' 0.0", self.run_local(
            CARELESS, "split program at loopback PONG #1 after 2", code=1))
        self.run_local(CARELESS.replace(" and more", ""), "split program at loopback PONG #1")
        self.assertIn("ConnectionResetError", self.run_local(
            CAREFUL, "reset program at loopback PONG #3", code=1))

    def test_a_default_search_splits_reads_but_resets_nothing(self):
        self.assertIn("split program at loopback PONG", self.search_local(CARELESS, code=1))
        self.search_local(CAREFUL, code=0)

    def test_a_short_token_is_split_only_on_request(self):
        program = CARELESS.replace(" and more", "")
        self.assertNotRegex(self.search_local(program, code=0), r"\d splits? on loopback")
        self.assertIn("after 1", self.search_local(program, "--kinds=loopback_split", code=1))

    def test_resets_need_their_kind(self):
        self.assertIn("reset program at loopback", self.search_local(CAREFUL, "--kinds=reset",
                                                                     code=1))


class Children(InnerCase):
    def test_a_kill_of_the_server_of_a_test_is_found(self):
        self.assertIn("kill_child program", self.search_local(CAREFUL, "--kinds=kill", code=1))

    def test_a_pool_that_lasts_for_milliseconds_loses_a_worker(self):
        program = ("import multiprocessing, time\ntime.sleep(1)\n"
                   "with multiprocessing.Pool(1) as pool:\n"
                   "    pool.apply_async(time.sleep, [0.01]).get(1)\n")
        self.assertIn("kill_child program", self.search_local(program, "--kinds=kill_child",
                                                              code=1))

    def test_a_frozen_child_answers_late(self):
        text = self.run_local(CAREFUL, "wait 50ms", "fault freeze_child program", "wait 2050ms",
                              "fault end freeze_child program")
        self.assertRegex(text, r"' 0\.0 .*' 2\.0 .*' 0\.0 ")

    def search_supervisor(self, after, *options, code):
        write("supervisor.py", SUPERVISOR.replace("AFTER", after))
        file = self.cluster("node db: python3 supervisor.py", "ready db: python3 fetch.py db",
                            "client c: sleep 2", "final f: python3 fetch.py db", "recovers: 20s")
        return self.text("explore", file, "--jobs=1", *options, code=code)

    def test_a_default_search_finds_a_worker_that_is_not_replaced(self):
        self.assertIn("kill_child db", self.search_supervisor("time.sleep(1e6)", code=1))

    def test_a_server_may_replace_its_worker_or_exit(self):
        for after in "pass", "sys.exit(3)":
            text = self.search_supervisor(after, "--kinds=kill_child", "--trials=8", code=0)
            self.assertRegex(text, r"\d+ kills of children")


if __name__ == "__main__":
    unittest.main()
