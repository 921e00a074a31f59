"""check_computers.py PARTITA [TEST...]: nothing of the computer reaches a verdict in silence."""
import json
import pathlib
import re
import subprocess
import unittest

from case import PARTITA
from cluster_case import ClusterCase, write
from seeds import FIRST_SEED, trials_for

# Prints the result of each form of each instruction. The table has the bytes of `rdrand`.
DICE = r"""#include <stdio.h>
#include <sys/random.h>
asm(".text; table: .fill 100, 1, 0x90; .byte 0x48, 0x0f, 0xc7, 0xf0, 0x72, 0, 0xc3");
extern const unsigned char table[];
#define READ(instruction, name) { \
    register unsigned long value asm(name) = -1; char has_value; \
    asm volatile("clc;" instruction "; setc %1" : "+r"(value), "=r"(has_value)); \
    const unsigned long copy = value; printf("%016lx/%d ", copy, has_value); }
int main(int count, char **words) {
    printf("words ");
    if (count == 1) {
        READ("rdrand %%rbx", "rbx") READ("rdrand %%r9d", "r9") READ("rdrand %%si", "rsi")
        READ("rdseed %%r15", "r15") READ("rdpid %%r10", "r10")
    }
    unsigned random = 0;
    getrandom(&random, sizeof random, 0);
    printf("%x %u\n", table[102], random);
}"""
RACE = """#include <pthread.h>
volatile int total;
void *add(void *it) { const int earlier = total; total = earlier + 1; return it; }
int main(void) {
    pthread_t other;
    pthread_create(&other, 0, add, 0), add(0), pthread_join(other, 0);
    return total != 2;
}"""
# confine LIMITS COMMAND...: `w` forbids writable code, `m` writes to the memory of a process, and
# `a` the highest addresses.
CONFINE = """#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>
void refuse(int call, int offset, unsigned mask, unsigned bits, int error) {
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_ABS, 0), BPF_JUMP(BPF_JMP | BPF_JEQ, call, 0, 4),
        BPF_STMT(BPF_LD | BPF_ABS, 16 + offset), BPF_STMT(BPF_ALU | BPF_AND, mask),
        BPF_JUMP(BPF_JMP | BPF_JEQ, bits, 0, 1), BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | error),
        BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW)};
    prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){7, code});
}
int main(int count, char **words) {
    const int both = PROT_WRITE | PROT_EXEC;
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    if (strchr(words[1], 'w')) {
        refuse(SYS_mprotect, 16, PROT_EXEC, PROT_EXEC, EACCES);
        refuse(SYS_mmap, 16, both, both, EACCES);
    }
    if (strchr(words[1], 'm')) refuse(SYS_openat, 16, ~0, 1, EACCES);
    if (strchr(words[1], 'a')) refuse(SYS_mmap, 24, ~0, 0x104022, ENOMEM);
    execv(words[2], words + 2);
}"""
# It fails unless Partita pauses it. More ROUNDS have the effect of a slower computer.
COMPUTATION = """#include <pthread.h>
#include <unistd.h>
volatile int ticks;
void *tick(void *it) { for (;; ++ticks) usleep(1000); }
int main(void) {
    pthread_t other;
    pthread_create(&other, 0, tick, 0);
    volatile unsigned long state = 1;
    for (unsigned long round = 0; round < ROUNDS && ticks < 3; ++round)
        state = state * state + round;
    return ticks == 0;
}"""


class ComputerCase(ClusterCase):
    def build(self, name, source, *options):
        subprocess.run(["gcc", "-O1", "-pthread", *options, write(name + ".c", source), "-o", name],
                       check=True)
        return "./" + name


class Instructions(ComputerCase):
    def words_of(self, *command, seed=1):
        text = self.partita("run", "--twice", "--set=logs=on", f"--set=seed={seed}",
                            "--set=start-bytes=fresh", "--", *command)
        return re.search(r"program prints words (.*)  \(", text)[1].split()

    def test_random_ones_follow_the_seed_and_data_stays_as_it_is(self):
        for options in [], ["-static", "-s"], ["-fno-asynchronous-unwind-tables"]:
            dice = self.build("dice", DICE, *options)
            words = self.words_of(dice)
            self.assertRegex(" ".join(words), r"^\w{16}/1 0{8}\w{8}/1 f{12}\w{4}/1 \w{16}/1 "
                                              r"0{16}/0 c7 \d+$")
            self.assertEqual(self.words_of(dice), words)
            self.assertNotEqual(self.words_of(dice, seed=2)[0], words[0])
        self.assertEqual(self.words_of(dice, "none")[-1], words[-1])

    def test_a_library_and_a_child_have_them_too(self):
        self.build("dice.so", DICE, "-shared", "-fPIC", "-Wl,-Bsymbolic")
        program = ("import ctypes, os; dice = ctypes.CDLL('./dice.so'); "
                   "os.wait() if os.fork() else (dice.main(1, None), dice.fflush(None))")
        self.assertEqual(self.words_of("python3", "-c", program),
                         self.words_of("python3", "-c", program))

    def test_a_file_with_a_new_mode_has_them_too(self):
        command = "sh", "-c", f"chmod 700 dice; {self.build('dice', DICE)}"
        self.assertEqual(self.words_of(*command), self.words_of(*command))

    def test_a_search_varies_them(self):
        coin = self.build("coin", 'int main(void) { unsigned it; asm("rdrand %0" : "=r"(it));'
                                  "return it % 32 == 3; }")
        self.partita("explore", "--", coin, code=1)

    def test_a_search_with_coverage_passes_them(self):
        self.partita("explore", "--trials=5", "--coverage", "--", self.build("dice", DICE, "-g"))

    def test_an_option_leaves_the_code_as_it_is(self):
        reader = self.build("reader", """extern const unsigned char start[];
            void roll(void) { asm volatile(".globl start; start: rdrand %%eax" : : : "rax"); }
            int main(void) { return start[1] != 0xc7; }""")
        self.partita("run", "--", reader, code=1)
        self.partita("run", "--set=random-instructions=real", "--", reader)


class Policies(ComputerCase):
    def confined(self, limits, *words, code):
        result = subprocess.run([self.build("confine", CONFINE), limits, PARTITA, *words],
                                capture_output=True, text=True)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        return " ".join((result.stdout + result.stderr).split())

    def search(self, limits, code):
        return self.confined(limits, "explore", f"--seed={FIRST_SEED}", "--no-save",
                             f"--trials={trials_for(code, 100)}", "--", self.build("race", RACE),
                             code=code)

    def test_the_doctor_finds_a_planted_race(self):
        self.assertEqual(self.report("doctor"), {"verdict": "supported",
                                                 "computer": "finds and replays a planted race"})

    def test_a_race_is_found_without_writable_code(self):
        self.search("w", code=1)
        self.confined("w", "doctor", code=0)

    def test_the_library_of_cpp_works_without_writable_code(self):
        subprocess.run(["g++", write("dice.cpp", "#include <random>",
                                     "int main() { std::random_device{}(); }")], check=True)
        self.confined("w", "run", "--", "./a.out", code=0)

    def test_a_computer_without_breakpoints_is_named(self):
        self.assertIn("forbids the breakpoints", self.search("wm", code=4))
        self.assertIn("forbids the breakpoints", self.confined("wm", "doctor", "true", code=2))

    def test_a_smaller_address_space_is_named(self):
        self.assertIn("as gVisor", self.confined("a", "doctor", code=2))


class Speeds(ComputerCase):
    def test_a_run_and_a_replay_have_the_trace_of_a_faster_computer(self):
        program = self.build("work", COMPUTATION, "-DROUNDS=1000")
        trace = self.report("run", "program", "--set=command=./work", code=1)["trace_hash"]
        self.partita("explore", "--trials=1", "--", program, code=1)
        self.build("work", COMPUTATION, "-DROUNDS=(1UL << 31)")
        words = "program", "--set=command=./work", "--watchdog=2m"
        self.partita("run", *words, "--set=loop-search=early")
        report = self.report("run", *words, code=1)
        self.assertEqual(report["trace_hash"], trace)
        self.assertIn("loop-search=early", report["hint"])
        [entry] = json.loads(self.partita("corpus", "list", "--json"))
        self.assertIn(trace, self.text("replay", entry["id"], "--watchdog=2m", code=1))


class Architectures(ComputerCase):
    def test_a_counterexample_of_another_one_is_repaired_or_stale(self):
        program = self.build("program", "int main(void) { return 1; }")
        self.partita("explore", "--", program, code=1)
        self.partita("corpus", "export", "--all", "--out=stored")
        [file] = pathlib.Path("stored").iterdir()
        file.write_text(file.read_text().replace("architecture: x86-64", "architecture: arm64"))
        self.partita("regress", "--from=stored", code=1)
        self.build("program", "int main(void) { return 0; }")
        self.assertIn("found on arm64", self.text("regress", "--from=stored", code=4))
        self.partita("regress")


if __name__ == "__main__":
    unittest.main()
