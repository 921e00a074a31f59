"""check_certificates.py PARTITA [TEST...]: exhaust and campaigns claim only what they have done."""
import unittest

from cluster_case import ClusterCase, write

PAUSES = "exhaust", "lampson-2pc", "--nodes=3", "--kinds=pause", "--space=static", "--no-save"
LOSSES = "exhaust", "skeen-3pc", "--space=static", "--no-save"


class Counts(ClusterCase):
    def test_a_space_beyond_64_bits_has_no_exact_size(self) -> None:
        self.assertIn("violated: 20 of at least 10^19 schedules, ",
                      self.text(*PAUSES, "--trials=20", code=1))
        report = self.report(*PAUSES, "--trials=20", code=1)
        self.assertEqual((report["schedules"], report["schedules_total"]), (20, None))

    def test_a_stopped_search_does_not_count_the_schedules_that_it_has_left(self) -> None:
        self.assertIn("inconclusive: 5 of 262,144 schedules, ",
                      self.text(*LOSSES, "--trials=5", code=4))
        report = self.report(*LOSSES, "--trials=5", code=4)
        self.assertEqual((report["schedules"], report["schedules_total"]), (5, 262_144))

    def test_the_counts_of_a_reduced_search_are_bounds_and_stay_apart(self) -> None:
        words = "exhaust", "gossip", "--nodes=30", "--space=static", "--reduce", "--trials=30"
        text = self.partita(*words, "--no-save", code=4)
        self.assertIn(", at least 10^19 pruned\n", text)
        self.assertRegex(text, r"\n +19 +at least 10\^19 +0 +0\n")
        self.assertNotIn("18,446,744", text)
        self.assertNotIn("18446744", self.partita(*words, "--no-save", "--json", code=4))


class Verdicts(ClusterCase):
    def test_named_faults_that_cannot_act_prove_nothing(self) -> None:
        file = self.cluster("node: cat")
        for space in "dynamic", "static", "sampled":
            with self.subTest(space=space):
                self.assertRegex(
                    self.text("exhaust", file, "--kinds=reset", f"--space={space}", code=4),
                    "^inconclusive: .*NOTHING TO EXPLORE")
        report = self.report("exhaust", self.cluster("node: cat", "faults: reset"), code=4)
        self.assertIs(report["nothing_to_explore"], True)

    def test_a_search_may_ask_for_no_fault(self) -> None:
        self.assertRegex(
            self.text("exhaust", self.cluster("node: cat"), "--kinds=reset", "--deviations=0"),
            "^holds: 1 schedule")

    def test_a_campaign_whose_faults_cannot_act_proves_nothing(self) -> None:
        file = self.cluster("node: cat")
        for line in f"exhaust {file} --parts 2", f"explore {file} --trials 10":
            with self.subTest(line=line):
                campaign = write("a.campaign", f"{line} --kinds reset")
                self.assertIn("proves nothing", self.text("campaign", "run", campaign, code=4))

    def test_a_budget_ends_a_long_trial(self) -> None:
        # Only the restarted node works, for far longer than the test waits.
        file = self.servers("if os.path.exists('started'):\n"
                            "    while True: sum(range(3_000_000)), os.getppid()\n"
                            "open('started', 'w')")
        text = self.text("exhaust", file, "--kinds=kill=1:1ms", "--budget=3s", "--watchdog=1h",
                         "--jobs=1", code=4)
        self.assertIn("stopped: out of time", text)


if __name__ == "__main__":
    unittest.main()
