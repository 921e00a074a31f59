"""Searches that get deeper, use several jobs, and continue each other."""
import os
import pathlib
import shutil
import sqlite3
import subprocess
import sys
import time
import unittest
from contextlib import closing

from case import PARTITA
from cluster_case import ClusterCase, write
from seeds import ENOUGH_TRIALS, until_failure, with_seed

PROGRAMS = pathlib.Path(sys.argv.pop(1))


def tried(report):
    return sum(it["tried"] for it in report["tested"]["inventory"])


def stored(file, query):
    with closing(sqlite3.connect(file)) as store:
        return store.execute(query).fetchall()


def stored_points(file):
    return {it for it, in stored(file, "SELECT point FROM search_points WHERE turns > 0")}


class DepthCase(ClusterCase):
    def chain(self, stages="Xd", mark="none", pause=400):
        """Without `stages`, it never fails."""
        shutil.copy(PROGRAMS / "chain", ".")
        return self.cluster(f"env STAGES={stages} MARK={mark}", "node front: ./chain front",
                            "node back: ./chain back", f"client: ./chain client 12 {pause}")


class Chains(DepthCase):
    def test_four_faults_in_order_are_found_with_either_mark(self):
        for stages, mark, pause in ("PdDbMdSb", "sometimes", 100), ("DbMdPbSd", "log", 400):
            with self.subTest(stages):
                self.report("explore", self.chain(stages, mark, pause), "--no-shrink", code=1)


class RaceInFault(DepthCase):
    def takeover(self, variant):
        shutil.copy(PROGRAMS / "takeover", ".")
        return self.cluster(f"node left: ./takeover 10.0.0.2 {variant}",
                            f"node right: ./takeover 10.0.0.1 {variant}", "client: sleep 3")

    def test_a_default_search_finds_it_and_the_fix_holds(self):
        report = self.report("explore", self.takeover("racy"), code=1)
        self.assertIn("stall", [it["action"] for it in report["schedule"]["deviations"]])
        self.report("explore", self.takeover("fixed"), "--trials=300")

    def test_it_needs_both_kinds(self):
        for kinds in "stall", "partition":
            self.report("explore", self.takeover("racy"), f"--kinds={kinds}", "--trials=100")


class Jobs(DepthCase):
    def test_the_search_and_its_shrink_do_not_depend_on_them(self):
        file = self.chain("PdDb", "log")
        results = [self.report("explore", file, "--no-save", f"--jobs={it}", code=1)
                   for it in (1, 2, 9)]
        for key in "digest", "trials", "schedule", "shrink_trials":
            self.assertEqual([it[key] for it in results], [results[0][key]] * 3)

    def test_a_failure_is_shrunk_to_round_durations(self):
        words = with_seed(until_failure(["explore", self.chain("Pd")]))
        result = subprocess.run([PARTITA, *words], text=True, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT)
        self.assertRegex(result.stdout, "verdict: violated")
        self.assertNotRegex(result.stdout.partition("verdict:")[2], r"\d(ns|us)\b")


class ContinuedSearches(DepthCase):
    def test_each_tries_further_points_also_after_a_new_build_elsewhere(self):
        # Ambushes have no memory, so with them the gain is 1.4 to 1.9 times, by the seed.
        search = ("explore", self.chain(), "--trials=60", "--without=ambushes",
                  "--continue=searches.db")
        first = self.report(*search)
        self.assertEqual(first["digest"], self.report(*search[:-1])["digest"])
        os.mkdir("elsewhere")
        for name in "a.cluster", "chain", "searches.db":
            shutil.move(name, "elsewhere")
        os.chdir("elsewhere")
        subprocess.run(["strip", "chain"], check=True)
        second = self.report(*search)
        self.assertGreater(tried(second), 1.5 * tried(first))
        self.assertGreater(second["tested"]["earlier_points"], 0)
        self.assertIn(f"which have tried {tried(second)} fault points", self.text(*search))
        self.assertIn("has no earlier search", self.text(*search, "--kinds=kill"))

    def test_a_chain_is_finished_by_searches_that_are_too_short_for_it(self):
        file = self.chain("PdDbMdSb", "sometimes")
        command = [PARTITA, *with_seed(["explore", file, "--trials=40", "--no-shrink",
                                        "--continue=searches.db"])]
        codes = []
        while len(codes) < ENOUGH_TRIALS / 40 and 1 not in codes:
            codes.append(subprocess.run(command, capture_output=True).returncode)
        self.assertEqual((codes[0], codes[-1]), (0, 1))

    def test_a_failure_comes_again_until_it_is_fixed(self):
        options = "--no-shrink", "--continue=searches.db"
        self.report("explore", self.chain("PdDb", "log"), *options, code=1)
        self.report("explore", "a.cluster", "--trials=3", *options, code=1)
        report = self.report("explore", self.chain(), "--trials=3", *options)
        self.assertLess(tried(report), sum(it["total"] for it in report["tested"]["inventory"]))

    def test_a_search_of_actors_continues_too(self):
        search = "explore", "payments", "--trials=100", "--continue=searches.db"
        first, second = self.report(*search), self.report(*search)
        self.assertGreater(second["tested"]["earlier_points"], 0)
        self.assertGreater(tried(second), tried(first))

    def test_what_cannot_be_continued_is_refused(self):
        self.assertIn("not a database",
                      self.text("explore", self.chain(), "--continue=server.py", code=2))
        self.text("explore", self.chain(), "--trial-log=server.py", code=2)
        self.text("explore", self.chain(), "--trial-log=new.db", "--corpus=new.db", code=2)
        self.assertIn("create_server", pathlib.Path("server.py").read_text())


class ContinuedCampaigns(DepthCase):
    def test_shards_divide_the_points_and_merge_what_they_have_learned(self):
        file = write("n.campaign", f"explore {self.chain()} --seeds 1..2 --trials 50")
        self.assertIn("does not exist", self.text("campaign", "run", file, "--continue=none.db",
                                                  "--out=first.db"))
        for number in 1, 2:
            self.text("campaign", "shard", file, f"--shard={number}/2", "--continue=first.db")
        self.text("campaign", "merge", "n-1-of-2.db", "n-2-of-2.db", "--out=merged.db")
        first = stored_points("first.db")
        one, two = (stored_points(f"n-{it}-of-2.db") - first for it in (1, 2))
        self.assertLess(len(one & two), len(one | two) / 3)
        self.assertEqual(stored_points("merged.db"), first | one | two)
        self.text("campaign", "run", file, "--continue=first.db", "--out=whole.db")
        self.assertEqual(*(pathlib.Path(it).read_bytes() for it in ("merged.db", "whole.db")))
        self.text("campaign", "run", file, "--continue=whole.db", "--out=whole.db", code=2)

    def test_it_goes_on_past_a_bug_that_only_a_baseline_accepts(self):
        file = write("n.campaign", f"explore {self.chain('Pd')} --seeds 1..3 --trials 100")
        self.text("campaign", "run", file, "--out=first.db", code=1)
        self.text("campaign", "run", file, "--continue=first.db", "--out=second.db", code=1)
        first, second = (stored(it, "SELECT sum(trials) FROM campaign_units")[0][0]
                         for it in ("first.db", "second.db"))
        self.assertGreater(second, first)
        self.assertIn(("known-failure",), stored("second.db", "SELECT name FROM campaign_excuses"))
        self.text("campaign", "gate", "second.db", code=1)
        self.text("corpus", "export", "--all", "--corpus=second.db", "--out=known")
        self.text("campaign", "gate", "second.db", "--baseline=known")

    def test_a_bug_stays_in_the_results_until_it_is_fixed(self):
        file = write("n.campaign", f"explore {self.chain('PdDb', 'log')} --trials {ENOUGH_TRIALS}")
        self.text("campaign", "run", file, "--out=1.db", code=1)
        write(file, "explore a.cluster --trials 3 --kinds pause")
        self.text("campaign", "run", file, "--continue=1.db", "--out=2.db", code=1)
        self.assertEqual(*(stored(it, "SELECT id FROM counterexamples") for it in ("1.db", "2.db")))
        self.chain("PdDbXd", "log")
        self.assertIn("fixed: ", self.text("campaign", "run", file, "--continue=2.db"))


class KilledShards(DepthCase):
    def kill_after_progress(self, *words):
        progress = pathlib.Path("n.db.progress")
        with subprocess.Popen([PARTITA, *words]) as shard:
            while shard.poll() is None and (not progress.exists() or progress.stat().st_size < 999):
                time.sleep(0.05)
            shard.kill()
        self.assertTrue(progress.exists())

    def test_finished_units_are_not_lost(self):
        file = write("n.campaign", f"explore {self.chain()} --seeds 1..4 --trials 30")
        shard = "campaign", "shard", file, "--shard=1/1"
        self.kill_after_progress(*shard)
        self.text(*shard)
        self.text(*shard, "--out=whole.db")
        self.assertEqual(*(pathlib.Path(it).read_bytes() for it in ("n.db", "whole.db")))
        self.assertFalse(os.path.exists("n.db.progress"))

    def test_a_long_unit_continues_from_its_last_minute(self):
        file = write("n.campaign", f"explore {self.chain()} --trials 1000000000")
        self.kill_after_progress("campaign", "shard", file, "--shard=1/1", "--jobs=1")
        counts = []
        for budget in "1ms", "70s":
            self.text("campaign", "run", file, f"--budget={budget}", code=4)
            counts.append(stored("n.db", "SELECT trials, note FROM campaign_units")[0])
        self.assertGreater(counts[0][0], 0)
        self.assertGreater(counts[1][0], counts[0][0])
        self.assertIn(f"stopped after {counts[0][0]:,} trials", counts[1][1])


if __name__ == "__main__":
    unittest.main()
