"""check_threads.py PARTITA [TEST...]: stalls, loops without calls, deadlocks, faulty clients."""
import itertools
import json
import re
import shutil
import subprocess
import unittest
from pathlib import Path

from case import IMPORTS, ROOT
from cluster_case import ClusterCase, write
from seeds import trials_for

EXAMPLES = ROOT / "examples" / "threads"
PRELUDE = """#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
pthread_mutex_t one = PTHREAD_MUTEX_INITIALIZER, other = PTHREAD_MUTEX_INITIALIZER;
volatile int value;
void together(void* (*first)(void*), void* (*second)(void*)) {
    pthread_t threads[2];
    pthread_create(threads, 0, first, 0);
    pthread_create(threads + 1, 0, second, threads);
    pthread_join(threads[0], 0);
    pthread_join(threads[1], 0);
}
"""
# Sells one lamp twice if a thread stalls after its check. %s is an edit.
SHOP = """void* sell(void* unused) {
    %s
    pthread_mutex_lock(&one);
    const int is_sold = value;
    pthread_mutex_unlock(&one);
    pthread_mutex_lock(&one);
    if (!is_sold) value = value + 1;
    pthread_mutex_unlock(&one);
    return unused;
}
int main(void) { together(sell, sell); return value != 1; }
"""
INVERSION = """void* transfer(void* is_reversed) {
    pthread_mutex_lock(is_reversed ? &other : &one);
    usleep(1000);
    pthread_mutex_lock(is_reversed ? &one : &other);
    return 0;
}
int main(void) { together(transfer, transfer); }
"""
SPIN = """void* spin(void* unused) {
    long rounds = 0;
    while (!value) %s;
    fprintf(stderr, "%%ld rounds\\n", rounds);
    return unused;
}
void* release(void* unused) { %s; return unused; }
int main(void) { together(spin, release); }
"""
# The inner branches run only if `write_twice` is stopped twice, and fail after a third switch.
HIDDEN_BRANCH = """volatile int owner, takers;
void* write_twice(void* it) { value = 1; value = 2; if (!owner) { owner = 1; ++takers; } return 0; }
void* follow(void* it) { if (value == 1 && value == 2 && !owner) owner = 2, ++takers; return 0; }
int main(void) { together(write_twice, follow); return takers == 2; }
"""
# Fails in most orders of its steps, and prints that order.
MIXED_STEPS = """char order[16];
void* step(void* it) {
    for (int round = 0; round < 4; ++round) {
        pthread_mutex_lock(&one); order[value++] = it ? 'b' : 'a'; pthread_mutex_unlock(&one);
    }
    return 0;
}
int main(void) { together(step, step); puts(order); return order[0] != order[3]; }
"""
BUSY_SERVER = """void* tick(void* it) {
    for (;; usleep(10000)) { pthread_mutex_lock(&one); ++value; pthread_mutex_unlock(&one); }
}
int main(void) { together(tick, tick); }
"""
MIXED_SENDS = """package main
func send(wire chan byte, it byte) { wire <- it; wire <- it; wire <- it }
func main() {
    wire := make(chan byte, 6)
    go send(wire, 'a')
    go send(wire, 'b')
    if order := string([]byte{<-wire, <-wire, <-wire, <-wire, <-wire, <-wire}); %s { panic(order) }
}
"""


class ThreadCase(ClusterCase):
    def build(self, source, *flags):
        write("test.c", PRELUDE + source)
        subprocess.run(["gcc", "-O1", "-g", "-pthread", *flags, "test.c", "-o", "test"], check=True)

    def search(self, *command, code, options=(), trials=300):
        return self.report("explore", "program", f"--set=command={' '.join(command)}", "--jobs=1",
                           f"--trials={trials_for(code, trials)}", *options, code=code)

    def trial(self, *options, code=0):
        return self.text("run", *options, "--", "./test", code=code)

    def expect_race(self, *command):
        self.report("run", "program", f"--set=command={' '.join(command)}", code=0)
        report = self.search(*command, code=1, options=["--no-shrink"])
        self.assertIn("stall", [it["action"] for it in report["schedule"]["deviations"]])


class Sites(ThreadCase):
    def test_a_stall_at_a_call_holds_only_its_thread(self):
        self.build("""void* say(void* it) { dprintf(2, it ? "second\\n" : "first\\n"); return 0; }
                      int main(void) { together(say, say); }""")
        for site, order in (("at write #1", "second first"), ("at write #2", "first second"),
                            ("thread 2 at start #1", "second first"),
                            ("thread 3 at write #1", "first second"),
                            ("at return from write #1", "first second"),
                            ("at say+0x0 #1", "second first")):
            with self.subTest(site=site):
                text = self.trial("--set=logs=on", f"--with=stall program {site} for 5ms")
                self.assertEqual(" ".join(re.findall(r"prints (\w+)", text)), order)
                self.assertNotIn("not met", text)

    def test_a_stall_names_its_callers_and_lines(self):
        self.build("""void* nap(void* unused) { usleep(1); return unused; }
                      int main(void) { together(nap, nap); }""")
        self.assertIn("thread 3 stalls for 5ms before clock_nanosleep in nap (test.c:14)",
                      self.trial("--with=stall program at clock_nanosleep #2 for 5ms"))

    def test_a_place_that_is_no_instruction_is_not_met(self):
        self.build(SHOP % "")
        for place in ("sell+0xffff", "missing+0x0", "test@000000+0x1000", "generated@f0+0x0", "x"):
            self.assertIn("not met", self.trial(f"--with=stall program at {place} #1 for 5ms"))

    def test_bad_lines_and_values_are_refused(self):
        self.build(SHOP % "")
        for option in ("--with=stall program at futex #1", "--with=stall n2 at futex #1 for 1s",
                       "--with=stall program thread 0 at futex #1 for 1s",
                       "--set=processor-count=65",
                       "--with=stall program at futex #1 for 0s", "--set=loop-sites=spin",
                       "--set=sync-time=soon", "--set=drawn-stalls=often"):
            with self.subTest(option=option):
                self.assertRegex(self.partita("run", option, "--", "./test", code=2), r"^.*\n\Z")
        self.assertIn("no program", self.text("explore", "--", "./missing", code=2))

    def test_processors_are_reported_everywhere(self):
        file = self.servers("print(os.cpu_count(), len(os.sched_getaffinity(0)), "
                            "open('/proc/cpuinfo').read().count('processor'), "
                            "open('/sys/devices/system/cpu/online').read())")
        self.assertIn("prints 1 1 1 0 ", self.text("run", file, "--set=logs=on"))
        self.assertIn("prints 4 4 4 0-3",
                      self.text("run", file, "--set=logs=on", "--set=processor-count=4"))


class DrawnStalls(ThreadCase):
    def test_a_race_in_code_that_no_survey_reaches_is_found_and_named(self):
        self.build(HIDDEN_BRANCH)
        schedule = self.search("./test", code=1)["schedule"]
        self.assertNotIn("drawn-stalls", schedule["application"]["parameters"])
        self.assertLessEqual(len(schedule["deviations"]), 4)
        self.assertIn("follow+", str(schedule["deviations"]))

    def test_an_order_of_sends_is_found(self):
        write("sends.go", MIXED_SENDS % 'order == "ababab"')
        subprocess.run(["go", "build", "-o", "test", "sends.go"], check=True)
        self.expect_race("./test")

    def test_each_failing_trial_repeats_with_its_stalls_named(self):
        self.build(MIXED_STEPS)
        write("sends.go", MIXED_SENDS % "order[0] != order[2]")
        subprocess.run(["go", "build", "-o", "sends", "sends.go"], check=True)
        for program in ("./test", "./sends"):
            with self.subTest(program=program):
                text = self.text("explore", "--seed=1", "--trials=150", "--keep-going", "--no-save",
                                 "--no-shrink", "--json", "--", program, code=1)
                report = json.loads(text[text.index("{"):text.rindex("}") + 1])
                self.assertEqual(report["inconclusive"], 0)
                self.assertGreater(report["failing"], 20)

    def test_the_bounds_of_the_plan_hold(self):
        self.build(MIXED_STEPS.replace("order[0] != order[3]", "0"))
        self.search("./test", code=0, trials=60, options=["--kinds=stall=2:5ms", "--trial-log=log"])
        trials = [json.loads(it)["schedule"] for it in Path("log").read_text().splitlines()]
        lengths = {tuple(it["arguments"][-1] for it in each["deviations"]) for each in trials}
        self.assertEqual(lengths, {(), ("5ms",), ("5ms", "5ms")})

    def test_a_server_draws_only_while_it_may_have_faults_and_within_the_plan(self):
        self.build(BUSY_SERVER)
        file = self.cluster("node db: ./test", "client: sleep 0.05", "final: sleep 0.05")
        self.report("explore", file, "--seed=1", "--trials=150", "--kinds=crash,stall=2",
                    "--trial-log=log", "--continue=memory.db")
        trials = [json.loads(it)["schedule"] for it in Path("log").read_text().splitlines()]
        counts = {sum(it["action"] == "stall" for it in each["deviations"]) for each in trials}
        self.assertEqual(counts, {0, 1, 2})
        self.assertNotIn(b"drawn-stalls", Path("memory.db").read_bytes())

    def test_a_very_long_stall_is_tried(self):
        self.build(MIXED_STEPS.replace("order[0] != order[3]", "0"))
        report = self.search("./test", code=4, trials=10, options=["--kinds=stall=200:100h"])
        self.assertEqual(report["first_inconclusive"]["reason"]["kind"], "client does not exit")

    def test_a_green_result_names_the_race_detector_unless_it_has_one(self):
        search = "explore", "--seed=1", "--trials=5", "--env=MODE=a", "--", "./test"
        source = "void* rest(void* it) { return it; } int main(void) { together(rest, rest); }"
        self.build(source)
        self.assertIn("(-fsanitize=thread)", self.text(*search))
        self.build(source, "-fsanitize=thread")
        self.assertNotIn("data races", self.text(*search))


@unittest.skipUnless(shutil.which("go"), "needs go")
class Go(ThreadCase):
    def test_a_race_is_found(self):
        subprocess.run(["go", "build", "-o", "races", EXAMPLES / "races.go"], check=True)
        self.expect_race("./races", "gap")


@unittest.skipUnless(shutil.which("javac"), "needs javac")
class Java(ThreadCase):
    def test_a_race_is_found(self):
        subprocess.run(["javac", "-d", ".", EXAMPLES / "Races.java"], check=True)
        self.expect_race("java", "-cp", ".", "Races", "gap")


class Searches(ThreadCase):
    def test_the_mistakes_of_the_example_are_found_and_their_fixes_hold(self):
        subprocess.run(["g++", "-std=c++20", "-O2", EXAMPLES / "races.cpp", "-o", "races"],
                       check=True)
        for name, kind in (("gap", "program failed"), ("inversion", "deadlock"),
                           ("wake-up", "deadlock"), ("increment", "program failed")):
            with self.subTest(name=name):
                report = self.search("./races", name, code=1)
                self.assertEqual(report["violation"]["kind"], kind)
                self.assertEqual(len(report["schedule"]["deviations"]), 1)
                self.search("./races", name, "fixed", code=0, trials=100)

    def test_a_race_in_python_is_found(self):
        report = self.search("/usr/bin/python3", str(EXAMPLES / "races.py"), "wake-up", code=1,
                             options=["--no-shrink"])
        self.assertEqual(report["violation"]["kind"], "deadlock")

    def test_the_example_of_sqlite_holds_without_stalls(self):
        subprocess.run(["g++", "-std=c++20", EXAMPLES / "wal.cpp", "-o", "test", "-lsqlite3"],
                       check=True)
        self.assertIn("verdict: holds", self.trial())

    def test_a_stripped_static_program_has_places(self):
        self.build(SHOP % "", "-static", "-s")
        report = self.search("./test", code=1)
        self.assertGreater(report["tested"]["stall_places"]["atomics"]["reached"], 0)

    def test_a_program_with_one_thread_is_not_stalled(self):
        self.assertIn("no survey has seen two threads at once",
                      self.text("explore", "--trials=3", "--", "sh", "-c", "/bin/true; /bin/true"))

    def test_each_stall_that_can_be_written_has_an_outcome_of_exhaust(self):
        """The program fails if it has the order that its argument names."""
        self.build("""void* add(void* it) { value = value * 10 + (it ? 2 : 1); value = value * 10; }
                      int main(int count, char** words) {
                          together(add, add);
                          dprintf(2, "order %d\\n", value);
                          return count > 1 && value == atoi(words[1]);
                      }""", "-O0")
        listing = subprocess.check_output(["objdump", "--disassemble=add", "test"], text=True)
        addresses = [int(it, 16) for it in re.findall(r"^ +(\w+):\t.*\t", listing, re.MULTILINE)]
        orders = set()
        for address, ordinal in itertools.product(addresses, (1, 2)):
            line = f"--with=stall program at add+{address - addresses[0]:#x} #{ordinal} for 25ms"
            orders.update(re.findall(r"order (\d+)", self.trial("--set=logs=on", line)))
        self.assertGreater(len(orders), 3)
        for order in sorted(orders):
            self.text("exhaust", "--kinds=stall=1", "--stop-at-first", "--no-save", "--", "./test",
                      order, code=1)

    def test_exhaust_tries_pairs(self):
        self.build("""void* first(void* it) { value = 1; if (value == 2 && value == 3) abort(); }
                      void* second(void* it) { value = 2; usleep(30000); value = 3; return 0; }
                      int main(void) { together(first, second); }""")
        words = "exhaust", "program", "--set=command=./test", "--stop-at-first"
        self.report(*words, "--kinds=stall=1", code=0)
        self.report(*words, "--kinds=stall=2", code=1)

    def test_an_edit_does_not_fix_a_race_and_the_fix_does(self):
        self.build(SHOP % "")
        stored = self.search("./test", code=1)["counterexamples"][0]
        self.assertRegex(self.partita("why", stored, code=1),
                         r"(?s)Threads of program.*thread 2.*! stalls")
        self.build(SHOP % "getppid(); usleep(10);")
        self.assertIn("1 reproduce", self.text("regress", code=1))
        # The last words of a program that states no error are all that identifies its failure.
        self.build(SHOP % 'dprintf(2, "selling\\n"); usleep(10);')
        self.assertIn("1 fails differently", self.text("regress", code=1))
        self.build((SHOP % "").replace("!is_sold", "!is_sold && !value"))
        self.assertIn("fixed", self.text("regress"))


class Loops(ThreadCase):
    def test_a_spin_loop_is_preempted_repeatably(self):
        for body in ("", "++rounds"):
            with self.subTest(body=body):
                self.build(SPIN % (body, "usleep(3000000); value = 1"))
                self.assertEqual(self.trial("--set=logs=on"), self.trial("--set=logs=on"))

    def test_a_counterexample_stores_the_site_of_its_loop(self):
        self.build(SPIN % ("++rounds", "abort()"))
        parameters = self.search("./test", code=1)["schedule"]["application"]["parameters"]
        self.assertRegex(parameters["loop-sites"], r"^spin\+0x\w+/counting$")

    def test_a_loop_that_nothing_ends_is_a_hang(self):
        self.build(SPIN % ("", ""))
        self.assertRegex(self.trial(code=1), r"kind: hang .* thread 2 loops indefinitely in spin")

    def test_a_long_computation_is_left_alone(self):
        self.build(SPIN.replace("while (!value)", "while (rounds < 200000000)")
                   % ("value = ++rounds", "usleep(1)"))
        self.assertIn("prints 200000000 rounds (0.000 ms)", self.trial("--set=logs=on"))

    def test_a_finite_loop_behind_a_function_is_left_alone(self):
        self.build("""__attribute__((noipa)) _Bool is_below(long one, long other) {
                          return one < other;
                      }
                      void* count(void* it) { for (long i = 0; is_below(i, 1e8); ++i); return it; }
                      void* nap(void* it) { usleep(500); return it; }
                      int main(void) { together(count, nap); dprintf(2, "done\\n"); }""")
        self.assertRegex(self.trial("--set=logs=on"), r"prints done \(0\.\d+ ms\)")

    def test_a_flag_that_is_polled_under_a_mutex_is_seen(self):
        self.build("""void* set(void* it) {
                          usleep(100);
                          pthread_mutex_lock(&one); value = 1; pthread_mutex_unlock(&one);
                          return it;
                      }
                      void* poll(void* it) {
                          for (int seen = 0; !seen;) {
                              pthread_mutex_lock(&one); seen = value; pthread_mutex_unlock(&one);
                          }
                          return it;
                      }
                      int main(void) { together(poll, set); }""")
        self.trial()


class Deadlocks(ThreadCase):
    def test_a_cycle_of_mutexes_in_a_server_is_a_deadlock(self):
        self.build(INVERSION)
        violation = self.report("run", self.cluster("node db: ./test"), code=1)["violation"]
        self.assertEqual(violation["property"], "deadlocks")
        for waiter, holder in ((2, 3), (3, 2)):
            self.assertIn(f"thread {waiter} (test) waits on a mutex that thread {holder} holds, "
                          "in transfer (test.c:17)", violation["explanation"])

    def test_an_idle_server_is_not_deadlocked(self):
        self.report("run", self.servers("import threading; threading.Event().wait()"))


class Disks(ThreadCase):
    SERVER = """import threading
if os.path.exists('log'): print('size', os.path.getsize('log')); time.sleep(1e6)
file = os.open('log', os.O_CREAT | os.O_WRONLY)
os.fsync(file)
os.write(file, b'data')
threading.Timer(1, print, ['meanwhile']).start()
os.fsync(file)
print('synced')"""
    SLOW = "slow n1 at sync log #2 by 3s"

    def test_a_slow_sync_blocks_only_its_thread(self):
        times = self.account(self.servers(self.SERVER), self.SLOW)
        self.assertAlmostEqual(times["n1 prints meanwhile"][0], 1, places=1)
        self.assertAlmostEqual(times["n1 prints synced"][0], 3, places=1)

    def test_a_power_loss_during_a_sync_loses_its_data(self):
        file = self.servers(self.SERVER)
        for seconds, size in ((2, 0), (4, 4)):
            lines = self.printed(file, self.SLOW, f"sleep {seconds}", "fault crash n1")
            self.assertEqual(lines[-1], f"size {size}")


class CrashesAfterSyncs(ThreadCase):
    def test_exhaust_tries_the_moment_between_a_sync_and_its_return(self) -> None:
        write("server.sh", "[ -e started ] && exit 1", "touch started; sync; exec sleep 1000")
        file = self.cluster("node a: sh server.sh", "client: sleep 1")
        self.report("exhaust", file, "--kinds=crash=1:once", code=1)


class FaultyClients(ThreadCase):
    def setUp(self):
        super().setUp()
        write("writer.py", IMPORTS + """time.sleep(3)
print('{"process": 1, "type": "invoke", "f": "write", "value": 1}', flush=True)
socket.create_connection(('db', 7)).recv(9)
print('{"process": 1, "type": "ok", ', end='', flush=True)
time.sleep(1)
print('"f": "write", "value": 1}')""")
        write("reads.jsonl", '{"process": 2, "type": "invoke", "f": "read"}',
              '{"process": 2, "type": "ok", "f": "read", "value": 1}')
        self.lines = ("client writer: /usr/bin/python3 writer.py",
                      "node db: /usr/bin/python3 server.py", "final: cat reads.jsonl",
                      "check: register")

    def test_the_open_operation_of_a_killed_client_is_unknown(self):
        file = self.cluster(*self.lines, "faulty: writer")
        for fault in ("kill", "stop", "crash"):
            report = self.report("run", file, "--with=wait 3500ms", f"--with=fault {fault} writer")
            self.assertEqual(report["operations"]["write"], {"ok": 0, "failed": 0, "unknown": 1})

    def test_a_client_can_be_frozen_or_cut_off(self):
        file = self.cluster(*self.lines, "faulty: writer")
        for fault in ("freeze writer", "partition { writer } { db }"):
            report = self.report("run", file, "--with=sleep 1", f"--with=fault {fault}",
                                 "--with=sleep 8")
            self.assertEqual(report["operations"]["write"]["ok"], 1)
            self.assertGreater(report["virtual_time_ns"], 10.5e9)

    def test_other_clients_have_no_such_faults(self):
        self.assertIn("`faulty:`", self.text("run", self.cluster(*self.lines),
                                             "--with=fault kill writer", code=2))
        self.assertIn(":6: ", self.text("run", self.cluster(*self.lines, "faulty: db"), code=2))


if __name__ == "__main__":
    unittest.main()
