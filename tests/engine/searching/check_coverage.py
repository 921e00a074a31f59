"""`explore --coverage`: what it reports, and that it changes no trial."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import unittest
from typing import Any

from case import Case

LIBRARY = """
int library_used(void) { return 1; }
int library_unused(void) { return 2; }
"""

STORE = r"""
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>
#define APART __attribute__((noinline))
#define WORK printf("%s %d %d %d\n", __func__, getpid(), getppid(), getuid())
int library_used(void);
volatile int count, never;
pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
__attribute__((cold)) APART void complain(void) { WORK; }
extern inline __attribute__((always_inline)) void inlined(void) { WORK; }
static inline __attribute__((always_inline)) void inlined_unused(void) { WORK; }
APART void recover(void) { WORK; }
APART void restoreState(void) { WORK; }
APART void select_much(void) { WORK; WORK; WORK; }
APART void in_child(void) { WORK; raise(SIGKILL); }
APART void with_cold_part(void) { if (never) { complain(); WORK; } WORK; }
void* add(void* unused) {
    for (int round = 0; round < 20; ++round) {
        pthread_mutex_lock(&lock);
        if (++count % 3 == 0) printf("%d\n", count);  // hit
        pthread_mutex_unlock(&lock);
        usleep(100000);
    }
    return unused;
}
int main(int argc, char** argv) {
    if (open("started", O_CREAT | O_EXCL, 0600) < 0) recover();
    inlined();
    with_cold_part();
    if (never)
        inlined_unused();  // missed
    if (fork() == 0) in_child();
    wait(NULL);
    pthread_t other;
    pthread_create(&other, NULL, add, NULL);
    add(NULL);
    pthread_join(other, NULL);
    if (argc > library_used()) pause();
    return 0;
}
"""

GO = """package main

import "os"

type log struct{ size int }

func (it *log) Inlined() { println("inlined", it.size, len(os.Args)) }
func (it *log) Compact() { println("compact", it.size, len(os.Args)) }

var methods = []func(*log){(*log).Inlined}

func main() {
    it := &log{len(methods)}
    it.Inlined() // hit
    if len(os.Args) > 5 {
        it.Compact() // missed
    }
}
"""


def names(functions: list[dict[str, Any]]) -> list[str]:
    return [it["name"] for it in functions]


class CoverageCase(Case):
    def build(self, *flags: str) -> str:
        pathlib.Path("own.c").write_text(LIBRARY)
        pathlib.Path("store.c").write_text(STORE)
        subprocess.run(["cc", "-shared", "-fPIC", "own.c", "-o", "libown.so"], check=True)
        subprocess.run(["cc", "-O2", *flags, "store.c", "./libown.so", "-o", "store"], check=True)
        return self.cluster("node: sh -c './store serve'", "client: sleep 3")

    def search(self, *words: str, code: int = 0) -> Any:
        text = self.partita("explore", "--json", *words, code=code)
        return json.JSONDecoder().raw_decode(text)[0]

    def files(self, *words: str) -> dict[str, Any]:
        files = self.search("--jobs=1", *words)["coverage"]["files"]
        return {os.path.basename(it["file"]): it for it in files}

    def check_lines(self, source: str) -> None:
        record = pathlib.Path("a.info").read_text().split(f"SF:{os.path.abspath(source)}\n")[1]
        counts = dict(re.findall(r"^DA:(\d+),(\d+)", record.split("end_of")[0], re.MULTILINE))
        lines = enumerate(pathlib.Path(source).read_text().splitlines(), 1)
        marks = {line.split("// ")[1]: counts[str(at)] for at, line in lines if "// " in line}
        self.assertEqual(marks, {"hit": "1", "missed": "0"})


class Native(CoverageCase):
    def test_inlined_copies_cold_parts_and_killed_children_count(self) -> None:
        files = self.files(self.build("-g"), "--kinds=kill", "--trials=8", "--lcov=a.info")
        self.assertEqual(names(files["store"]["only_with_faults"]), ["recover"])
        unreached = names(files["store"]["never_entered"])
        self.assertEqual(unreached[0], "restoreState")
        self.assertCountEqual(unreached[1:], ["complain", "inlined_unused", "select_much"])
        self.assertEqual(names(files["libown.so"]["never_called"]), ["library_unused"])
        self.check_lines("store.c")

    def test_symbols_alone_do_not_show_that_a_function_never_ran(self) -> None:
        files = self.files(self.build(), "--kinds=kill", "--trials=8", "--coverage-of=sto")
        self.assertEqual(list(files), ["store"])
        self.assertEqual(files["store"]["never_entered"], [])
        self.assertCountEqual(names(files["store"]["never_called"]),
                              ["restoreState", "complain", "inlined", "select_much"])

    def test_a_stripped_program_has_blocks_and_no_lines(self) -> None:
        text = self.partita("explore", self.build("-s"), "--kinds=kill", "--trials=8", "--jobs=1",
                            "--lcov=a.info")
        self.assertRegex(text, r"store: \d+ of \d+ blocks, \d+ only in trials with faults")
        self.assertIn("leaves out interpreters and the code that they run", text)
        self.assertIn("a.info: not written", text)

    def test_actors_are_refused(self) -> None:
        self.assertIn("are actors", self.partita("explore", "kv", "--coverage", code=2))


class SameTrials(CoverageCase):
    def test_neither_coverage_nor_jobs_change_a_search(self) -> None:
        for target in ([self.build("-g"), "--kinds=kill,crash,stall"], ["--", "./store"]):
            plain = self.search("--trials=40", "--jobs=1", *target)
            one, two = (self.search("--trials=40", jobs, "--lcov=a.info", *target)
                        for jobs in ("--jobs=1", "--jobs=2"))
            self.assertEqual([one["digest"], two["digest"]], [plain["digest"]] * 2)
            self.assertEqual(one["coverage"], two["coverage"])
            self.assertNotIn("coverage", plain)

    def test_a_counterexample_is_the_same(self) -> None:
        file = self.cluster("node: sh -c 'mkdir once && sleep 1000'", "client: sleep 3")
        plain, covered = (self.search(file, "--kinds=kill", "--jobs=1", *it, code=1)
                          for it in ([], ["--coverage"]))
        for key in ("schedule", "trace_hash", "counterexamples"):
            self.assertEqual(covered[key], plain[key])


@unittest.skipUnless(shutil.which("go"), "needs go")
class Go(CoverageCase):
    def test_a_stripped_program_has_inlined_functions_and_lines(self) -> None:
        pathlib.Path("main.go").write_text(GO)
        subprocess.run(["go", "build", "-ldflags=-s -w", "main.go"], check=True)
        report = self.files("--trials=6", "--lcov=a.info", "--", "./main")["main"]
        self.assertEqual(names(report["never_entered"]), ["main.(*log).Compact"])
        self.assertEqual(report["functions"], {"total": 3, "entered": 2, "only_with_faults": 0})
        self.check_lines("main.go")

    def test_a_module_may_have_the_name_of_a_standard_package(self) -> None:
        os.mkdir("store")
        pathlib.Path("go.mod").write_text("module index/kv\n")
        pathlib.Path("store/store.go").write_text(
            'package store\n//go:noinline\nfunc Recover() { println("recover") }\n')
        pathlib.Path("main.go").write_text(
            'package main\nimport ("index/kv/store"; "os")\n'
            "func main() { if len(os.Args) > 5 { store.Recover() } }\n")
        subprocess.run(["go", "build", "-o", "main"], check=True)
        report = self.files("--trials=2", "--coverage", "--", "./main")["main"]
        self.assertEqual(names(report["never_entered"]), ["index/kv/store.Recover"])


if __name__ == "__main__":
    unittest.main()
