"""Programs that are built with sanitizers: `check_sanitizers.py PARTITA [TEST...]`."""
import os
import shutil
import subprocess
import unittest

from cluster_case import ClusterCase, write

HEADERS = [f"#include <{it}.h>" for it in ("pthread", "semaphore", "stdlib", "sys/wait", "unistd")]
# Has a child, a thread that ends, and one that keeps its memory until the exit.
CORRECT = """void* run(void* unused) { free(malloc(1)); return NULL; }
void* stay(void* unused) { void* volatile own = malloc(1); pause(); return own; }
int main(void) {
    if (fork() == 0) _exit(0);
    wait(NULL);
    pthread_t other;
    pthread_create(&other, NULL, stay, NULL);
    pthread_create(&other, NULL, run, NULL);
    return pthread_join(other, NULL);
}"""
# Only one of its blocks can be left in a register or on the stack.
LEAK = "int main(void) { for (int it = 0; it < 9; ++it) *(volatile char*)malloc(1) = 0; }"
# The reader is done long before the memory is freed, unless it stalls.
LATE_READER = """int* volatile shared;
int peek(int* value) { return *value; }
void* run(void* unused) { int* value = shared; if (value) peek(value); return NULL; }
void release(void) { int* value = shared; shared = NULL; free(value); }
int main(void) {
    shared = calloc(1, sizeof(int));
    pthread_t other;
    pthread_create(&other, NULL, run, NULL);
    usleep(1000);
    release();
    return pthread_join(other, NULL);
}"""
RACING_SERVER = """int total;
void* add(void* unused) { ++total; return NULL; }
int main(void) {
    pthread_t other;
    pthread_create(&other, NULL, add, NULL);
    usleep(1000);
    total = 5;
    for (;;) pause();
}"""
FORGOTTEN_WAITER = """sem_t ready;
void* run(void* unused) { sem_wait(&ready); return NULL; }
int main(void) {
    sem_init(&ready, 0, 0);
    pthread_t other;
    pthread_create(&other, NULL, run, NULL);
    return pthread_join(other, NULL);
}"""
OVERFLOW = "int main(int count, char** words) { volatile int sum = count + 0x7fffffff; }"
FAILING_CHILD = """int main(void) {
    int* volatile value = malloc(sizeof(int));
    free(value);
    if (fork() == 0) return *value;
    wait(NULL);
}"""


class SanitizerCase(ClusterCase):
    compiler = ""

    def build(self, sanitizer, source, *flags):
        write("a.c", *HEADERS, "#line 1", source)
        subprocess.run([self.compiler, "-g", f"-fsanitize={sanitizer}", *flags, "a.c", "-o", "a"],
                       check=True)


class Findings:
    def test_a_correct_program_holds(self):
        for sanitizer in ("address", "thread", "leak"):
            with self.subTest(sanitizer):
                self.build(sanitizer, CORRECT)
                self.assertIn("verdict: holds", self.text("explore", "--trials=5", "--", "./a"))

    def test_a_use_after_free_is_found_shrunk_and_replayed(self):
        self.build("address", LATE_READER)
        self.partita("run", "--", "./a")
        finding = ("AddressSanitizer: heap-use-after-free in peek (a.c:2), called by run (a.c:3); "
                   "caused by free in release (a.c:4), called by main (a.c:10)")
        text = self.text("explore", "--", "./a", code=1)
        self.assertIn(finding, text)
        self.assertRegex(text, r"(found with 1 fault,|shrunk to 1) .* stall program")
        replay = text.partition("replay: partita ")[2].split()[:2]
        self.assertIn(finding, self.text(*replay, code=1))

    def test_a_report_has_no_names_on_request(self):
        self.build("address", FAILING_CHILD)
        text = self.text("run", "--set=report-symbols=off", "--", "./a", code=1)
        self.assertIn("heap-use-after-free", text)
        self.assertNotIn("a.c", text)

    def test_a_race_fails_a_program_that_never_exits(self):
        self.build("thread", RACING_SERVER)
        text = self.text("run", self.cluster("node: ./a"), "--with=sleep 1", code=1)
        self.assertIn("ThreadSanitizer: data race in main (a.c:7)", text)
        self.assertIn("ThreadSanitizer: data race in add (a.c:2)", text)

    def test_undefined_behaviour_fails_even_if_the_program_continues(self):
        for sanitizers in "undefined", "address,undefined":
            with self.subTest(sanitizers):
                self.build(sanitizers, OVERFLOW)
                self.assertIn("signed integer overflow", self.text("run", "--", "./a", code=1))
                for options in "halt_on_error=0", "halt_on_error=0:color=always":
                    self.partita("run", f"--env=UBSAN_OPTIONS={options}", "--", "./a", code=1)

    def test_a_leak_fails_unless_the_options_allow_it(self):
        for sanitizer in "leak", "address":
            with self.subTest(sanitizer):
                self.build(sanitizer, LEAK)
                self.assertIn("detected memory leaks", self.text("run", "--", "./a", code=1))
        self.partita("run", "--env=ASAN_OPTIONS=detect_leaks=0", "--", "./a")

    def test_a_finding_in_a_child_violates_the_property_children(self):
        self.build("address", FAILING_CHILD)
        self.assertIn("failed: AddressSanitizer: heap-use-after-free in main (a.c:4)",
                      self.text("run", "--", "./a", code=1))
        self.partita("run", "--set=children=off", "--", "./a")

    def test_the_thread_of_a_sanitizer_does_not_hide_a_deadlock(self):
        self.build("thread", FORGOTTEN_WAITER)
        self.assertIn("program is deadlocked", self.text("run", "--", "./a", code=1))


class Gcc(Findings, SanitizerCase):
    compiler = "gcc"

    def test_a_finding_counts_if_its_report_is_discarded(self):
        self.build("undefined", OVERFLOW)
        script = "./a 2>/dev/null; true"
        self.assertIn("property: children", self.text("run", "--", "sh", "-c", script, code=1))
        server = self.cluster(f"node: sh -c '{script}; sleep infinity'")
        self.assertIn("property: children", self.text("run", server, "--with=sleep 1", code=1))

    def test_a_finding_of_a_library_counts_in_each_entrance(self):
        self.build("undefined", "int add(int count) { return count + 0x7fffffff; }", "-shared",
                   "-fPIC")
        os.rename("a", "libadd.so")
        write("main.c", "#include <unistd.h>", "int add(int);",
              "int main(int count, char** words) { add(1); if (count > 1) pause(); }")
        subprocess.run(["gcc", "main.c", "./libadd.so", "-o", "a"], check=True)
        for words in (["run", "--", "./a"],
                      ["run", self.cluster("node: ./a serve"), "--with=sleep 1"],
                      ["test", "--once", "--list=echo a", "--run=./{}"],
                      ["crash-test", "--check=test -e c || ./a", "--", "mkdir", "b", "c"]):
            with self.subTest(words):
                self.assertIn("signed integer overflow", self.text(*words, code=1))
        self.assertIn("report of a sanitizer", self.text("doctor", "--", "./a", code=1))

    def test_an_exit_code_or_a_quoted_report_alone_is_no_finding(self):
        self.build("address", "int main(void) { return 1; }")
        for script in "./a; true", "/bin/false; echo 'a.c:1:2: runtime error: division by zero'":
            self.partita("run", "--", "sh", "-c", script)

    def test_a_runtime_can_be_linked_in(self):
        self.build("thread", CORRECT, "-static-libtsan", "-no-pie")
        self.partita("run", "--", "./a")

    def test_a_program_can_be_started_without_random_addresses(self):
        self.build("thread", CORRECT)
        self.partita("run", "--", "setarch", "-R", "./a")

    def test_a_core_file_has_no_shadow_memory(self):
        self.build("address", "int main(void) { __builtin_trap(); }")
        write("a.schedule", "app program command=./a")
        self.partita("debug", "a.schedule", "--core=core")
        self.assertLess(os.path.getsize("core"), 1 << 30)


@unittest.skipUnless(shutil.which("clang", path=os.environ["PATH"]), "needs clang")
class Clang(Findings, SanitizerCase):
    compiler = "clang"

    def test_memory_without_a_value_is_a_failure(self):
        self.build("memory", "int main(void) { if (*(int*)malloc(4)) pause(); }")
        self.assertIn("MemorySanitizer: use-of-uninitialized-value in main (a.c:1)",
                      self.text("run", "--", "./a", code=1))


if __name__ == "__main__":
    unittest.main()
