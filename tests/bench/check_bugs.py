"""check_bugs.py PARTITA [TEST...]: the rules of `tools/bench bugs`."""
import contextlib
import dataclasses
import hashlib
import io
import json
import pathlib
import sys
import unittest
from unittest import mock

from case import ROOT

sys.path[:0] = [str(ROOT / "bench/bugs"), str(ROOT / "bench")]
import changes  # noqa: E402
import contest  # noqa: E402
import scores  # noqa: E402
from damage import difference_in  # noqa: E402
from metering import run_metered  # noqa: E402
from mutating import BadInput, locate, mutated  # noqa: E402
from subjects import BUDGETS, Subject, read_subjects  # noqa: E402

SOURCE = "int f() {\n    return a && b;\n}\n"
BUGS = Subject("store", "", "mutants", [], bug_names=["lost", "stale", "torn"]).bugs


def edit(text, new):
    return dataclasses.replace(locate("f.c", SOURCE, 1, text), new=new, switch="on")


def results(*costs):
    return {bug.name: [contest.Result("missed" if it is None else "found", it) for it in costs]
            for bug in BUGS}


class Edits(unittest.TestCase):
    def test_they_wrap_the_text_and_each_other(self):
        self.assertEqual(mutated(SOURCE, [edit("b", "($on || $old)"), edit("b", "!$old")]),
                         SOURCE.replace("b", "!(on || b)"))

    def test_another_source_or_an_overlap_is_refused(self):
        self.assertRaises(BadInput, mutated, SOURCE.replace("&&", "||"), [edit("b", "")])
        self.assertRaises(BadInput, mutated, SOURCE, [edit("a && b", ""), edit("b", "")])


class Figures(unittest.TestCase):
    def test_a_find_counts_only_within_the_budget_and_if_it_needs_its_bug(self):
        def outcome(cost, control):
            contestant = mock.Mock()
            contestant.call.return_value.stdout = json.dumps({"schedule": {"MUTANTS": "lost"}})
            contestant.run = lambda _, text, folder: mock.Mock(
                returncode=1 if "lost" in text else control)
            report = {"verdict": "violated", "trials": 1, "inconclusive": 0, "tested": {"work": 1},
                      "counterexamples": ["a"],
                      "violation": dict.fromkeys(["property", "kind", "explanation"], "")}
            return contest.judge(contest.Search(contestant, BUGS[0], 1, 60), report, cost,
                                 pathlib.Path()).outcome
        self.assertEqual([outcome(0.5, 0), outcome(1.1, 0), outcome(0.5, 1), outcome(0.5, 2)],
                         ["found", "missed", "alarm", "error"])

    def test_shares_are_counted_at_three_parts_of_the_budget(self):
        row = scores.shares_of(BUGS, results(0.1, 0.4, 0.9, None))["all"]
        self.assertEqual([(it.found, it.searches) for it in row.values()],
                         [(3, 12), (6, 12), (9, 12)])
        self.assertTrue(row["half"].low < 0.5 < row["half"].high)

    def test_no_sealed_bug_is_named(self):
        names = scores.gained(BUGS, results(0.1, 0.1, None), results(0.1, None, None))
        self.assertEqual((len(names), names), (2, [it.name for it in BUGS if not it.is_sealed]))

    def test_the_time_of_an_orphan_counts(self):
        burn = f"{sys.executable} -c 'import time\nwhile time.process_time() < 0.5: pass'"
        process = run_metered(["sh", "-c", f"({burn} &) | cat"], ROOT, lambda _: False)
        self.assertGreater(process.samples[-1][1], 0.4)

    def test_the_subjects_and_budgets_are_those_of_the_release(self):
        digest = hashlib.sha256("".join(it.digest for it in read_subjects()).encode()).hexdigest()
        self.assertEqual((digest[:16], BUDGETS),
                         ("b233e25f54432916", {"mutants": 60, "actors": 10, "races": 10}))

    def test_each_bug_has_a_witness(self):
        self.assertEqual(sorted(bug.witness for it in read_subjects() for bug in it.bugs),
                         sorted(ROOT.glob("bench/bugs/subjects/*/witnesses/*")))


class Changes(unittest.TestCase):
    def test_half_of_the_pairs_have_equal_symptoms(self):
        finds = changes.read_finds()
        symptoms = {bug.name: symptom for bug, symptom in finds}
        drawn = changes.draw_changes(finds, 40, 1)
        pairs = {(it.open_bug.name, f"{it.open_bug.subject.name}/{it.edit}")
                 for it in drawn if it.sort != "innocent"}
        self.assertEqual((len(pairs), sum(symptoms[old] == symptoms[new] for old, new in pairs)),
                         (40, 20))
        edits = [it.edit for it in drawn if it.sort == "innocent"]
        self.assertEqual((len(edits), len(set(edits))), (40, 9))

    def test_the_json_counts_the_verdicts(self):
        verdicts = [changes.Verdict(*it, output="") for it in [(1, 9), (4, 2), (0, 3)]]
        with contextlib.redirect_stdout(io.StringIO()) as output:
            changes.print_verdicts({("base", "innocent"): verdicts}, is_json=True)
        self.assertEqual(json.loads(output.getvalue()), [
            {"judge": "base", "sort": "innocent", "changes": 3, "failing": 1, "inconclusive": 1,
             "seconds_median": 3, "seconds_max": 9}])


class Damage(unittest.TestCase):
    def test_a_difference_lasts_unless_the_replicas_agree_before_the_examination(self):
        differs = "a prints mark 1 x\nb prints mark 1 y\n"
        agrees = "a prints mark 2 z\nb prints mark 2 z\n"
        examine = "examine : ok\n"
        self.assertEqual(difference_in(agrees + examine), "")
        self.assertEqual(difference_in(differs + agrees + examine), "repaired")
        self.assertEqual(difference_in(differs + examine + agrees), "lasting")


if __name__ == "__main__":
    unittest.main()
