"""check_actor_searches.py PARTITA [TEST...]: the inventory and the end of a search of actors."""
import json
import subprocess
import sys
import unittest
from typing import Any

PARTITA = sys.argv.pop(1)
# Its trials are among the cheapest, and have few behaviours.
SMALL = ("payments", "--nodes=2", "--kinds=omission", "--omissions=1", "--latency=1ms",
         "--set=seed=1", "--with=n1 pay n2")


def explore(*words: str) -> dict[str, Any]:
    command = [PARTITA, "explore", *words, "--seed=1", "--no-save", "--json"]
    return json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)


def not_reached(report: dict[str, Any]) -> set[str]:
    return {f"{row['fault']}: {name}"
            for row in report["tested"]["inventory"] for name in row["not_reached"]}


class Inventory(unittest.TestCase):
    def test_the_undisturbed_trial_shows_points_and_tries_none(self) -> None:
        rows = explore("payments", "--kinds=omission,crash", "--trials=1")["tested"]["inventory"]
        self.assertEqual([(it["fault"], it["sites"], it["tried"]) for it in rows],
                         [("crash", "kinds of disk operation", 0), ("crash", "kinds of event", 0),
                          ("omission", "message types", 0)])

    def test_the_sites_of_a_recovery_join_and_are_tried(self) -> None:
        early, late = (not_reached(explore("payments", "--kinds=crash", f"--trials={it}"))
                       for it in (50, 3000))
        self.assertTrue(any(it.endswith("(restarted node)") for it in early))
        self.assertEqual(late, set())

    def test_a_restart_between_steps_begins_a_recovery(self) -> None:
        report = explore("payments", "--trials=1", "--with=fault crash n1",
                         "--with=fault restart n1", "--with=n1 pay n2")
        self.assertLessEqual({"duplication: credit (restarted node)",
                              "crash: receive credit (peer of a restarted node)"},
                             not_reached(report))

    def test_partitions_reach_the_work_after_the_last_step(self) -> None:
        report = explore("payments", "--kinds=partition", "--trials=3000")
        self.assertNotEqual(report["tested"]["inventory"], [])
        self.assertEqual(not_reached(report), set())

    def test_jobs_change_nothing(self) -> None:
        one, two = (explore("payments", "--trials=3000", f"--jobs={it}") for it in (1, 2))
        self.assertIn("sweep", one["tested"]["shapes"])
        self.assertEqual((one["digest"], one["tested"]), (two["digest"], two["tested"]))


class Limits(unittest.TestCase):
    def test_a_search_without_a_number_of_trials_ends_when_saturated(self) -> None:
        report = explore(*SMALL)
        self.assertTrue(report["tested"]["saturated"])

    def test_a_number_of_trials_is_exact(self) -> None:
        report = explore(*SMALL, "--trials=10010")
        self.assertEqual((report["trials"], report["tested"]["saturated"]), (10_010, False))


if __name__ == "__main__":
    unittest.main()
