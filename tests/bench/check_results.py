"""check_results.py PARTITA [TEST...]: the stored results, the hunt and the blind test."""
import dataclasses
import json
import os
import pathlib
import subprocess
import sys
import unittest
from unittest import mock

from case import PARTITA, ROOT, Case

sys.path[:0] = [str(ROOT / "bench/hunt"), str(ROOT / "bench")]
import blind_reports  # noqa: E402
import main as hunt  # noqa: E402
import search_tables  # noqa: E402
import speed_tables  # noqa: E402
import tables  # noqa: E402
from stored_results import rounded, stored  # noqa: E402


class Stored(unittest.TestCase):
    def test_the_page_has_the_tables_of_the_stored_results(self):
        page = (ROOT / "bench/RESULTS.md").read_text()
        self.assertEqual(sorted(it[1] for it in tables.TABLE.findall(page)), sorted(tables.TABLES))
        self.assertEqual(tables.with_tables(page), page, "run tools/bench tables")

    def test_an_edited_table_is_replaced_and_the_text_stays(self):
        page = "before\n<!-- table hunt -->\n| old |\n| 1 |\n\nafter | this\n"
        table = tables.format_table(search_tables.hunt())
        self.assertEqual(tables.with_tables(page), page.replace("| old |\n| 1 |\n", table))

    def test_the_table_of_growth_marks_a_large_factor_and_a_failed_trial(self):
        row = {"size": 100, "seconds": [0.1, 1.6], "mebibytes": [9, 20], "factor": 16}
        figures = {"a": row | {"factor": 15}, "b": row, "c": {"size": 5, "problem": "stopped"}}
        with mock.patch.object(speed_tables, "figures_of", lambda _: figures):
            self.assertEqual([it[-1] for it in speed_tables.growth()],
                             ["factor", "15", "**16**", "**stopped**"])

    def test_a_figure_has_two_or_three_digits(self):
        self.assertEqual([rounded(it) for it in (0.0294, 1.26, 99.7, 123.4, 1_712_345)],
                         ["0.029", "1.3", "100", "123", "1,710,000"])

    def test_each_blind_search_has_had_its_time(self):
        for bug in search_tables.searched_bugs():
            for contestant in blind_reports.CONTESTANTS:
                result = stored(f"blind/{bug.version}-{contestant}")
                self.assertGreaterEqual(result["processor_seconds"], blind_reports.SECONDS, bug)

    def test_each_failure_of_the_hunt_has_one_cause(self):
        for name, system in hunt.SYSTEMS.items():
            causes = system.get("cause", [])
            self.assertCountEqual([each for it in causes for each in it["failures"]],
                                  [it["id"] for it in stored(f"hunt/{name}")["failures"]])
            self.assertLessEqual({it["label"] for it in causes}, {"new", "known", "harness"})


class Reports(unittest.TestCase):
    def test_exactly_the_shown_bugs_have_a_schedule_for_their_file(self):
        self.assertLessEqual({it["status"] for it in blind_reports.reports().values()},
                             set(blind_reports.STATUSES))
        schedules = {it.stem: it.read_text() for it in blind_reports.FOLDER.glob("schedules/*")}
        self.assertCountEqual(schedules, [it.name for it in blind_reports.shown_bugs()])
        for bug in blind_reports.shown_bugs():
            file = ROOT / "examples/servers" / bug.file
            self.assertTrue(file.exists(), file)
            self.assertIn(f" cluster={file.name}", schedules[bug.name])
            self.assertTrue(bug.has_its_needs_in(schedules[bug.name]), bug.name)

    def test_the_bugs_of_one_version_have_one_file(self):
        pairs = {(it.version, it.file) for it in blind_reports.shown_bugs()}
        self.assertEqual(len(dict(pairs)), len(pairs))

    def test_a_counterexample_must_match_all_expressions(self):
        bug = dataclasses.replace(blind_reports.shown_bugs()[0], symptom="^exits: .*SIGSEGV",
                                  needs="kill", log=["no ", "key"])
        crash = {"property": "exits", "kind": "server exited", "explanation": "by SIGSEGV"}
        self.assertTrue(bug.is_shown_by(crash, "fault kill db", "db | no key"))
        self.assertFalse(bug.is_shown_by(crash | {"explanation": "1"}, "fault kill db", "no key"))
        self.assertFalse(bug.is_shown_by(crash, "# no kill\nfault pause db", "no key"))
        self.assertFalse(bug.is_shown_by(crash, "fault kill db", "no term"))


@unittest.skipUnless(os.path.exists("/usr/sbin/ovsdb-server"), "no servers")
class Hunt(Case):
    def test_a_short_hunt_stores_its_result(self):
        run = subprocess.run([sys.executable, "-B", hunt.__file__, "ovsdb", "--seconds=2",
                              "--program", PARTITA, "--results=results", "--corpora=corpora"],
                             stdout=subprocess.PIPE, text=True)
        result = json.loads(pathlib.Path("results/ovsdb.json").read_text())
        self.assertEqual(result.keys(), stored("hunt/ovsdb").keys())
        self.assertEqual(run.returncode, int(bool(hunt.failures_without_cause("ovsdb", result))))
        self.assertIn(f"ovsdb: {result['trials']} trials", run.stdout)

    def test_a_short_blind_test_stores_a_result_of_the_search_and_of_the_floor(self):
        command = [sys.executable, "-B", blind_reports.FOLDER / "main.py", "ovsdb-3.1.0",
                   "--seconds=1", "--program", PARTITA, "--versions=.", "--results=results",
                   "--corpora=corpora"]
        os.makedirs("ovsdb-3.1.0/bin")
        self.assertEqual(subprocess.run(command, stderr=subprocess.DEVNULL).returncode, 2)
        os.symlink("/usr/sbin/ovsdb-server", "ovsdb-3.1.0/bin/ovsdb-server")
        self.assertRegex(subprocess.check_output(command, text=True),
                         r"search: \d+ trials; . of 1 bugs.*\n.*floor: \d+ trials")
        self.assertCountEqual(os.listdir("results"),
                              ["ovsdb-3.1.0-search.json", "ovsdb-3.1.0-floor.json"])

    def test_the_defects_of_ovsdb_show_in_its_example(self):
        run = subprocess.run([ROOT / "tools/servers", "ovsdb"], stdout=subprocess.PIPE, text=True,
                             env={**os.environ, "PARTITA": PARTITA})
        self.assertEqual((run.returncode, run.stdout.count("holds")), (0, 1), run.stdout)


if __name__ == "__main__":
    unittest.main()
