"""`partita debug`: `check_debugger.py PARTITA [TEST...]`."""
import pathlib
import re
import shutil
import subprocess
import unittest

from case import PARTITA, PROGRAMS
from cluster_case import ClusterCase, write

UNCHANGED = "as without the debugger"


@unittest.skipUnless(shutil.which("gdb"), "needs gdb")
class DebuggerCase(ClusterCase):
    def prepare(self, *build):
        subprocess.run(build, check=True)
        write("a.schedule", "app processes cluster=" + self.cluster("node db: ./counter 6"),
              "sleep 5")

    def gdb(self, *commands, at=None):
        return self.text("debug", "a.schedule", "--node=db", *([f"--at={at}"] if at else []),
                         "--batch", *(f"--ex={it}" for it in commands))

    def read_core(self, *commands):
        self.partita("debug", "a.schedule", "--core=core")
        return subprocess.run(["gdb", "-batch", *(f"--ex={it}" for it in commands), "counter",
                               "core"], capture_output=True, text=True).stdout


class Native(DebuggerCase):
    def setUp(self):
        super().setUp()
        self.prepare("g++", "-g", str(PROGRAMS / "counter.cpp"), "-o", "counter")

    def test_breakpoints_and_steps_leave_the_trial_unchanged(self):
        text = self.gdb("break add if amount == 2", "continue", "info threads", "next",
                        "print total", "finish", "delete", "continue", at=3)
        self.assertRegex(text, r"Breakpoint 1, .*add \(amount=2")
        self.assertRegex(text, r"1 +Thread.* 2 +Thread")
        self.assertIn("$1 = 3", text)
        self.assertIn("SIGABRT", text)
        self.assertIn(UNCHANGED, text)

    def test_by_default_it_stops_at_the_crash(self):
        self.assertIn("add (amount=3", self.gdb("backtrace"))
        text = self.read_core("backtrace", "frame 4", "print total")
        self.assertIn("add (amount=3", text)
        self.assertIn("$1 = 6", text)

    def test_at_a_kill_it_stops_in_the_process_that_is_killed(self):
        write("a.schedule", "app processes cluster=a.cluster", "sleep 5",
              "kill db at write total #2 for 1ms")
        event = re.findall(r"SIGKILL\)  \(event (\d+)", self.partita("logs", "a.schedule", code=1))
        self.assertIn("add (amount=2", self.gdb("break add", "continue", at=event[0]))

    def test_it_stops_where_a_server_does_not_recover(self):
        file = self.cluster("node db: sh -c 'test -e a && touch b; touch a; exec sleep 1000'",
                            "ready db: test ! -e b", "client: sleep 1", "recovers: 30s")
        write("a.schedule", f"app processes cluster={file}", "fault kill db")
        text = self.gdb("backtrace")
        self.assertIn("nanosleep", text)
        self.assertIn(UNCHANGED, text)

    def test_a_debugger_can_connect_to_a_socket(self):
        with subprocess.Popen([PARTITA, "debug", "a.schedule", "--listen=socket"],
                              stderr=subprocess.PIPE, text=True) as session:
            self.assertTrue(any("waiting for a debugger" in it for it in session.stderr))
            gdb = subprocess.run(["gdb", "-batch", "counter", "--ex=target remote socket",
                                  "--ex=backtrace"], capture_output=True, text=True)
            self.assertIn("add (amount=3", gdb.stdout)
            self.assertIn(UNCHANGED, session.stderr.read())

    def test_why_has_the_backtrace(self):
        self.assertRegex(self.text("why", "a.schedule", code=1), r"SIGABRT.*add.*counter\.cpp:14")

    def test_files_and_a_shell_see_the_disk_of_that_moment(self):
        self.partita("debug", "a.schedule", "--files=disk")
        self.assertEqual([it.read_text() for it in pathlib.Path("disk").rglob("total")], ["xx"])
        self.assertIn("db xx", self.text("debug", "a.schedule", "--shell=hostname; cat total"))
        self.partita("debug", "a.schedule", "--shell=rm total; exit 7", code=7)
        self.assertFalse(pathlib.Path("total").exists())

    def test_a_node_can_be_examined_after_an_immediate_restart(self):
        write("db.py", "import time", "print('up', file=open('log', 'a'), flush=True)",
              "while True: time.sleep(1)")
        write("a.schedule", "app processes cluster=" + self.cluster("node db: python3 db.py"),
              "sleep 5", "restart db at write log #1")
        self.partita("debug", "a.schedule", "--node=db", "--files=disk")
        self.assertEqual([it.read_text() for it in pathlib.Path("disk").rglob("log")], ["up\n"])

    def test_bad_arguments_are_refused(self):
        for option in ("--node=missing", "--at=999999", "--files=."):
            self.assertEqual(len(self.partita("debug", "a.schedule", option, code=2).splitlines()),
                             1)


class ThreadLocals(DebuggerCase):
    def test_each_thread_has_its_own_variables_in_each_file(self):
        write("late.cpp", "thread_local int late = 1;", 'extern "C" void set() { late = 9; }')
        subprocess.run(["g++", "-g", "-shared", "-fPIC", "late.cpp", "-o", "late.so"], check=True)
        write("a.cpp", "#include <cerrno>", "#include <dlfcn.h>", "#include <thread>",
              "thread_local char letter = 'a'; alignas(64) thread_local int own;",
              "void run() { own = 7; errno = 5; __builtin_trap(); }",
              'int main() { ((void (*)())dlsym(dlopen("./late.so", RTLD_NOW), "set"))();',
              "    own = 3; std::thread(run).join(); }")
        self.prepare("g++", "-g", "a.cpp", "-o", "counter")
        text = self.gdb("print own", "print (int) errno", "thread 1", "print own", "print late")
        self.assertEqual(re.findall(r"\$\d = (\d+)", text), ["7", "5", "3", "9"], text)

    def test_a_static_executable_has_them_too(self):
        write("a.cpp", "thread_local int own;", "int main() { own = 7; __builtin_trap(); }")
        self.prepare("g++", "-g", "-static", "a.cpp", "-o", "counter")
        self.assertIn("$1 = 7", self.gdb("print own"))


@unittest.skipUnless(shutil.which("go"), "needs go")
class Go(DebuggerCase):
    def test_gdb_stops_in_a_goroutine(self):
        self.prepare("go", "build", "-gcflags=-N -l", "-o", "counter",
                     str(PROGRAMS / "counter.go"))
        text = self.gdb("break main.add", "continue", "continue", "next", "next",
                        "print 'main.total'", "delete", "continue", at=3)
        self.assertIn("main.add (amount=2)", text)
        self.assertIn("$1 = 3", text)
        self.assertIn(UNCHANGED, text)
        self.assertIn("panic: the total is six", self.text("why", "a.schedule", code=1))
        self.assertIn("$1 = 6", self.read_core("print 'main.total'"))


if __name__ == "__main__":
    unittest.main()
