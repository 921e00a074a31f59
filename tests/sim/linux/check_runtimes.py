"""check_runtimes.py PARTITA [TEST...]: programs that breakpoints disturb, helper processes, and
computers that cannot run trials."""
import errno
import os
import resource
import struct
import subprocess
import unittest

from case import IMPORTS, PARTITA
from cluster_case import ClusterCase, write

# Sells one lamp twice if a thread stalls at the call after its check. Each test defines `work`.
SHOP = """#define _GNU_SOURCE
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
void work(void);
pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
volatile int sold;
void* sell(void* unused) {
    work();
    if (IS_FIXED) pthread_mutex_lock(&lock);
    const int is_sold = sold;
    getppid();
    if (!is_sold) __sync_fetch_and_add(&sold, 1);
    if (IS_FIXED) pthread_mutex_unlock(&lock);
    return unused;
}
int main(void) {
    pthread_t threads[2];
    for (int index = 0; index < 2; index++) pthread_create(threads + index, 0, sell, 0);
    for (int index = 0; index < 2; index++) pthread_join(threads[index], 0);
    return sold != 1;
}
"""
# In a static executable, the handler returns to code whose unwind entry begins one byte early.
HANDLER = """void ignore(int number) {}
void work(void) { signal(SIGUSR1, ignore); raise(SIGUSR1); }
"""
# As .NET does: copies a function, fills in a constant, and runs the copy in a second mapping. The
# two templates are equal after the byte that a breakpoint hides, but differ in that byte.
TEMPLATES = r"""
asm(".text\n"
    ".type add_wide, @function\n"
    "add_wide: movabs $0, %rax; mov %rdi, %rdx; mov %rdx, %rcx\n"
    "    add %rax, (%rcx); xor %eax, %eax; xor %ecx, %ecx; xor %edx, %edx; xor %esi, %esi; ret\n"
    ".size add_wide, . - add_wide; .fill 32, 1, 0x90\n"
    ".type add_other, @function\n"
    "add_other: movabs $0, %r8; mov %rdi, %rcx; mov %rcx, %rdx\n"
    "    add %r8, (%rcx); xor %eax, %eax; xor %ecx, %ecx; xor %edx, %edx; xor %esi, %esi; ret\n"
    ".size add_other, . - add_other; .fill 32, 1, 0x90");
extern const char add_wide[], add_other[];
void run_copy(const char* template, long amount) {
    const int file = memfd_create("code", 0);
    if (ftruncate(file, 4096) != 0) abort();
    char* const data = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    void (*const copy)(long*) = mmap(0, 4096, PROT_READ | PROT_EXEC, MAP_SHARED, file, 0);
    memcpy(data, template, 32);
    memcpy(data + 2, &amount, sizeof amount);
    long sum = 0;
    copy(&sum);
    if (sum != amount) abort();
}
void work(void) { run_copy(add_wide, 1L << 40); run_copy(add_other, 7); }
"""
# Generates `int3; ret`, and needs its SIGTRAP.
OWN_BREAKPOINT = r"""__thread volatile int traps;
void count(int number) { traps++; }
void work(void) {
    char* const code = mmap(0, 4096, PROT_READ | PROT_WRITE | PROT_EXEC,
                            MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    memcpy(code, "\xcc\xc3", 2);
    signal(SIGTRAP, count);
    ((void (*)(void))code)();
    if (traps != 1) abort();
}
"""
# No survey with breakpoints can pass this: it compares code with its state before any thread.
CHECKSUM = """volatile int ticks;
void tick(void) { ticks++; }
int sum_of_code(void) {
    int sum = 0;
    for (int index = 0; index < 16; index++) sum += ((volatile unsigned char*)tick)[index];
    return sum;
}
int first_sum;
__attribute__((constructor)) void remember(void) { first_sum = sum_of_code(); }
void work(void) { if (sum_of_code() != first_sum) abort(); }
"""
NO_INSTRUCTIONS = "stalls between instructions, because a program fails with breakpoints.*SIGABRT"


class Surveys(ClusterCase):
    def build(self, work, *flags, is_fixed=True):
        write("shop.c", SHOP + work)
        subprocess.run(["gcc", "-O1", "-pthread", f"-DIS_FIXED={int(is_fixed)}", *flags, "shop.c",
                        "-o", "shop"], check=True)

    def search(self, trials, code=0):
        return self.report("explore", "program", "--set=command=./shop", "--jobs=1",
                           f"--trials={trials}", code=code)

    def expect_whole_surveys(self):
        self.partita("run", "--set=calls=places", "--", "./shop")
        tested = self.search(trials=60)["tested"]
        self.assertNotRegex(" ".join(tested["not_tried"]), "breakpoints|dropped")
        self.assertGreater(tested["stall_places"]["atomics"]["reached"], 0)

    def test_a_static_program_returns_from_a_signal_handler(self):
        for flags in ["-static"], ["-static", "-s"]:
            with self.subTest(flags=flags):
                self.build(HANDLER, *flags)
                self.expect_whole_surveys()

    def test_a_program_runs_copies_of_its_own_code(self):
        self.build(TEMPLATES)
        self.expect_whole_surveys()

    def test_a_program_receives_the_trap_of_its_own_breakpoint(self):
        self.build(OWN_BREAKPOINT)
        self.expect_whole_surveys()

    def test_a_failure_with_breakpoints_counts_without_its_excuse(self):
        self.build(CHECKSUM)
        search = "explore", "program", "--set=command=./shop", "--jobs=1", "--trials=5"
        self.assertIn("no-excuse=survey", self.text(*search))
        self.assertIn("SIGABRT", self.text(*search, "--set=no-excuse=survey", code=4))

    def test_a_program_that_notices_breakpoints_stalls_at_its_calls(self):
        self.build(CHECKSUM)
        self.partita("run", "--set=calls=places", "--", "./shop", code=1)
        tested = self.search(trials=100)["tested"]
        self.assertIn("stall", tested["kinds"])
        reached = [kind for kind, counts in tested["stall_places"].items() if counts["reached"]]
        self.assertEqual(reached, ["calls"])
        self.assertRegex(" ".join(tested["not_tried"]), NO_INSTRUCTIONS)

    def test_a_suite_and_a_campaign_name_the_missing_stalls_too(self):
        self.build(CHECKSUM)
        self.assertRegex(self.text("test", "--jobs=1", "--trials=30", "--", "./shop"),
                         NO_INSTRUCTIONS)
        write("a.campaign", "explore program --set command=./shop --seeds 1..1 --trials 30",
              "test --seeds 1..1 --trials 30 -- ./shop")
        text = self.text("campaign", "run", "a.campaign", "--jobs=1")
        self.assertEqual(text.count("not tried: stalls between instructions"), 2, text)

    def test_its_race_is_found_and_its_fix_is_accepted(self):
        self.build(CHECKSUM, is_fixed=False)
        text = self.text("explore", "--jobs=1", "--", "./shop", code=1)
        self.assertRegex(text, "exited with code 1.* stall program .*getppid")
        self.assertIn("reproduces", self.text("regress", code=1))
        self.build(CHECKSUM)
        self.assertIn("fixed", self.text("regress"))


class Helpers(ClusterCase):
    # As Erlang's erl_child_setup does, the child serves its parent until their socket closes.
    HELPER = """own, other = socket.socketpair()
if os.fork() == 0:
    own.close()
    %s
    other.recv(1)
    os._exit(0)
time.sleep(0.1)
"""
    # The parent exits when the child reports that it listens.
    DAEMON = """reader, writer = os.pipe()
if os.fork() == 0:
    os.setsid()
    server = socket.create_server(('', 7))
    os.write(writer, b'1')
    server.accept()
os.read(reader, 1)
"""

    def test_a_helper_that_ends_with_the_program_is_supported(self):
        # Python closes the socket before it exits, unless it ends with os._exit.
        for program in (self.HELPER % "pass", self.HELPER % "pass" + "os._exit(0)"):
            with self.subTest(program=program):
                report = self.doctor(program)
                self.assertEqual((report["verdict"], report["ending"]),
                                 ("supported", "exited with code 0"))

    def test_a_daemon_is_advised_to_stay_in_the_foreground(self):
        serves_after_the_end = self.HELPER % "other.recv(1); time.sleep(99)"
        for program in (self.DAEMON, "os.fork() or time.sleep(99)", serves_after_the_end,
                        self.HELPER % "pass" + self.DAEMON):
            with self.subTest(program=program):
                self.assertIn("must stay in the foreground", self.doctor(program, code=1)["ending"])

    def test_a_client_that_leaves_a_process_gets_a_note(self):
        write("a.cluster", "app processes", "client app: sh -c 'sleep 99 & true'")
        self.assertRegex(self.text("doctor", "a.cluster"), "supported.* on app left other")


MEMFD_CREATE, EXECVEAT, MFD_EXEC = 319, 322, 0x10
ALLOW, KILL = 0x7fff0000, 0x80000000


def failure(error):
    return 0x50000 | error


def sandbox(call, with_flag, without_flag=None):
    """A command prefix whose seccomp filter answers one call, by MFD_EXEC in its second argument.

    The real vm.memfd_noexec needs root and Linux 6.3.
    """
    load, jump_if_equal, jump_if_set, answer = 0x20, 0x15, 0x45, 0x06
    number, second_argument = 0, 24
    rules = [(load, 0, 0, number), (jump_if_equal, 0, 4, call),
             (load, 0, 0, second_argument), (jump_if_set, 0, 1, MFD_EXEC),
             (answer, 0, 0, with_flag), (answer, 0, 0, without_flag or with_flag),
             (answer, 0, 0, ALLOW)]
    code = b"".join(struct.pack("HBBI", *it) for it in rules)
    return ["python3", "-c", IMPORTS + f"""code = ctypes.create_string_buffer({code!r})
libc, no_new_privileges, seccomp, mode_filter = ctypes.CDLL(None), 38, 22, 2
libc.prctl(no_new_privileges, 1, 0, 0, 0)
libc.prctl(seccomp, mode_filter, (ctypes.c_long * 2)({len(rules)}, ctypes.addressof(code)))
os.execv(sys.argv[1], sys.argv[1:])"""]


class ComputerCase(ClusterCase):
    def run_in(self, prefix, *words, limits=()):
        def restrict():
            for each, value in ((resource.RLIMIT_CORE, 0), *limits):
                resource.setrlimit(each, (value, value))
        return subprocess.run([*prefix, PARTITA, *words], capture_output=True, text=True,
                              preexec_fn=restrict)

    def expect_refusal(self, prefix, reason, limits=()):
        for command in "doctor", "run", "explore":
            result = self.run_in(prefix, command, "--", "true", limits=limits)
            self.assertEqual(result.returncode, 2, result.stdout + result.stderr)
            self.assertRegex(result.stderr, rf"\Apartita: this system .*{reason}.*\n\Z")

    def expect_trials(self, prefix):
        result = self.run_in(prefix, "run", "--", "sh", "-c", "cp /bin/true copy && ./copy")
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)


class Computers(ComputerCase):
    def test_forbidden_executable_files_in_memory_are_named(self):
        self.expect_refusal(sandbox(MEMFD_CREATE, failure(errno.EACCES), ALLOW),
                            "vm.memfd_noexec=2.*; run `sysctl vm.memfd_noexec=1`")

    def test_a_refused_execution_is_named(self):
        self.expect_refusal(sandbox(EXECVEAT, failure(errno.EPERM)),
                            r"execute a file in memory \(Operation not permitted\); allow")

    def test_a_guest_kernel_that_is_killed_at_its_start_is_named(self):
        self.expect_refusal(sandbox(EXECVEAT, KILL), "with SIGSYS at its start")
        self.expect_refusal(sandbox(MEMFD_CREATE, KILL), "with SIGSYS at its start")

    def test_a_limit_on_the_size_of_files_is_named(self):
        self.expect_refusal([], "raise `ulimit -f`", limits=[(resource.RLIMIT_FSIZE, 1 << 16)])

    def test_a_kernel_that_does_not_know_the_flag_for_executable_files_runs_trials(self):
        self.expect_trials(sandbox(MEMFD_CREATE, failure(errno.EINVAL), ALLOW))


class AddressSpace(ComputerCase):
    def test_a_limit_below_the_heap_of_a_node_is_named(self):
        limits = [(resource.RLIMIT_AS, 1 << 30)]
        if self.run_in([], "--version", limits=limits).returncode != 0:
            self.skipTest("a sanitizer needs more address space")
        self.expect_refusal([], "1 GiB of address space.*raise `ulimit -v`", limits=limits)


class RealSetting(ComputerCase):
    """The setting belongs to a PID namespace, so the computer keeps its own."""

    def namespace(self, value):
        prefix = ["unshare", "--pid", "--fork", "--mount-proc", "sh", "-c",
                  f'echo {value} > /proc/sys/vm/memfd_noexec && "$@"', "sh"]
        if os.geteuid() != 0 or subprocess.run([*prefix, "true"], capture_output=True).returncode:
            self.skipTest("needs root, PID namespaces and Linux 6.3")
        return prefix

    def test_trials_run_if_files_in_memory_must_ask_to_be_executable(self):
        self.expect_trials(self.namespace(1))

    def test_the_strictest_setting_is_named(self):
        self.expect_refusal(self.namespace(2), "vm.memfd_noexec=2")


if __name__ == "__main__":
    unittest.main()
