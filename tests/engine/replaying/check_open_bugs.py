"""Verdicts next to a bug that is still open: `check_open_bugs.py PARTITA [TEST...]`."""
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import unittest

from case import PARTITA
from cluster_case import ClusterCase, write
from seeds import with_seed

# A set with a journal, which it folds into a table after every BATCH additions.
STORE = r"""#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
int all[1 << 16], size;
void insert(int value) {
    for (int index = 0; index < size; index++)
        if (all[index] == value) return;
    all[size++] = value;
}
int main(void) {
    int folder = open(".", O_RDONLY), journal = open("journal", O_RDWR | O_CREAT | O_APPEND, 0600);
    int files[] = {open("table", O_RDONLY), journal}, added = 0, it;
    fsync(folder);
    for (int file = 0; file < 2 && !FORGETS; file++)
        while (read(files[file], &it, sizeof it) == sizeof it) insert(it);
    for (char line[200]; fgets(line, sizeof line, stdin); fflush(stdout)) {
        int adds = strstr(line, "\"add\"") != 0;
        if (adds) insert(it = atoi(strstr(line, "\"value\":") + 8));
        if (!adds) {
            printf("{\"value\":[");
            for (int index = 0; index < size; index++) printf(",%d" + !index, all[index]);
            puts("]}");
            continue;
        }
        write(journal, &it, sizeof it);
        fsync(journal);
        if (++added % BATCH == 0) {
            if (HASTY) ftruncate(journal, 0);
            size -= DROPS;
            int draft = creat("draft", 0600);
            write(draft, all, size * sizeof it);
            fsync(draft);
            close(draft);
            rename("draft", "table");
            fsync(folder);
            ftruncate(journal, 0);
        }
        puts("{}");
    }
}"""
SEARCH = "explore", "a.cluster", "--jobs=1"
SHORT = "--trials=30"  # for a search that finds nothing new


class StoreCase(ClusterCase):
    def build(self, hasty=1, forgets=0, batch=3, drops=0):
        self.cluster("workload: set", "adapter db: ./store", "faults: kill")
        subprocess.run(["cc", "-w", "-O1", f"-DHASTY={hasty}", f"-DFORGETS={forgets}",
                        f"-DBATCH={batch}", f"-DDROPS={drops}", write("store.c", STORE),
                        "-o", "store"], check=True)

    def setUp(self):
        super().setUp()
        os.mkdir("head")
        os.chdir("head")
        self.build()
        self.text(*SEARCH, code=1)


class Windows(StoreCase):
    def test_a_loss_at_any_time_is_not_the_known_loss_in_a_window(self):
        self.text(*SEARCH, SHORT, "--skip-known", "--seed=2")
        self.build(forgets=1)
        self.text(*SEARCH, "--skip-known", code=1)

    def test_without_a_shrink_a_resemblance_hides_it(self):
        self.build(forgets=1)
        search = *SEARCH, "--skip-known", "--no-shrink"
        self.assertIn("--set no-excuse=resemblance", self.text(*search, SHORT))
        self.text(*search, "--set=no-excuse=resemblance", code=1)

    def test_a_gate_accepts_another_seed_but_not_another_window(self):
        write("a.campaign", "explore a.cluster --seeds 2..4 --trials 30")
        for forgets in 0, 1:
            self.build(forgets=forgets)
            self.text("campaign", "run", "a.campaign", code=1)
            self.text("campaign", "gate", "a.db", "--baseline=partita.db", code=forgets)

    def test_the_open_bug_of_the_base_excuses_only_itself(self):
        shutil.copytree(".", "../base")
        self.build(batch=2)
        self.assertIn("in the base too",
                      self.text("explore", "a.cluster", "--trials=8", "--base=../base"))
        self.build(forgets=1)
        self.text(*SEARCH, "--base=../base", code=1)


class Budgets(ClusterCase):
    def test_a_replay_that_outlasts_the_budget_excuses_nothing(self):
        lines = "if [ -e lock ]; then exit 3; fi", "touch lock /dev/shm/hot; sync; exec sleep 999"
        write("db.sh", *lines)
        self.cluster("node db: sh db.sh", "setup: sleep 1", "client: sleep 5", "faults: kill")
        self.text(*SEARCH, code=1)
        # The stored kill now leads to endless work, and a power loss to the failure.
        write("db.sh", "if [ -e /dev/shm/hot ]; then yes | sha512sum; fi", *lines)
        # A busy computer may not have found the failure within a short budget.
        for budget in "4s", "16s", "64s":
            words = *SEARCH, "--skip-known", "--no-shrink", "--kinds=crash", f"--budget={budget}"
            result = subprocess.run([PARTITA, *with_seed(words), "--json"], capture_output=True)
            if b"before it was examined" in result.stdout:
                break
        self.assertEqual(result.returncode, 4, result)
        self.assertIn("before it was examined", json.loads(result.stdout)["reason"]["explanation"])


class Reasons(ClusterCase):
    def test_a_line_of_each_start_is_not_quoted(self):
        write("db.sh", "echo WARNING: saving may fail", "echo version 7",
              "if [ -e lock ]; then echo locked; exit 1; fi", "touch lock; exec sleep 999")
        self.cluster("node db: sh db.sh", "setup: sleep 1", "client: sleep 5")
        report = self.report("run", "a.cluster", "--with=fault kill db", code=1)
        self.assertEqual(report["violation"]["explanation"],
                         "db exited with code 1; its last unusual output: locked")


class Fixes(StoreCase):
    def test_a_higher_threshold_is_no_fix(self):
        self.build(batch=5)
        self.assertIn("searched again", self.text("regress", "--neighbours=40", code=1))
        self.build(hasty=0)
        self.text("regress", "--neighbours=40")

    def test_nor_is_it_if_the_shrink_has_left_a_spare_fault(self):
        self.text("corpus", "export", "--all", "--out=files")
        file, = pathlib.Path("files").iterdir()
        needs = "# input needs: "
        file.write_text(file.read_text().replace(needs, f"{needs}crash db unknown\n{needs}"))
        self.build(batch=5)
        self.assertIn("searched again",
                      self.text("regress", "--from=files", "--neighbours=40", code=1))

    def test_nor_is_it_for_a_bug_that_needs_no_fault(self):
        os.remove("partita.db")
        self.build(hasty=0, drops=1)
        self.assertIn("with 0 faults", self.text(*SEARCH, code=1))
        self.build(hasty=0, drops=1, batch=5)
        self.text("regress", "--neighbours=40", code=1)

    def test_the_fix_of_another_checkout_is_none(self):
        shutil.copytree(".", "../other")
        self.build(hasty=0)
        with contextlib.chdir("../other"):
            self.assertIn("head/store, and not the file store", self.text(
                "regress", "--corpus=../head/partita.db", "--neighbours=8", code=4))

    def test_an_export_may_have_trailing_spaces(self):
        self.text("corpus", "export", "--all", "--out=files")
        file, = pathlib.Path("files").iterdir()
        file.write_text(file.read_text().replace("\n", " \t\n"))
        self.assertIn("exact, reproduces", self.text("regress", "--from=files", code=1))


if __name__ == "__main__":
    unittest.main()
