"""check_results.py PARTITA [TEST...]: the stored results, their tables, and `tools/bench hunt`."""
import json
import os
import pathlib
import subprocess
import sys
import unittest

from case import PARTITA, ROOT, Case

sys.path[:0] = [str(ROOT / "bench/hunt"), str(ROOT / "bench")]
import main as hunt  # noqa: E402
import tables  # noqa: E402


class Stored(unittest.TestCase):
    def test_the_page_has_the_tables_of_the_stored_results(self):
        page = (ROOT / "bench/RESULTS.md").read_text()
        self.assertEqual(sorted(it[1] for it in tables.TABLE.findall(page)), sorted(tables.TABLES))
        self.assertEqual(tables.with_tables(page), page, "run tools/bench tables")

    def test_an_edited_table_is_replaced_and_the_text_stays(self):
        page = "before\n<!-- table hunt -->\n| old |\n| 1 |\n\nafter | this\n"
        self.assertEqual(tables.with_tables(page),
                         page.replace("| old |\n| 1 |\n", tables.format_table(tables.hunt())))

    def test_each_failure_of_the_hunt_has_one_cause(self):
        for name, system in hunt.SYSTEMS.items():
            causes = system.get("cause", [])
            self.assertCountEqual([each for it in causes for each in it["failures"]],
                                  [it["id"] for it in tables.stored(f"hunt/{name}")["failures"]])
            self.assertLessEqual({it["label"] for it in causes}, {"new", "known", "harness"})


@unittest.skipUnless(os.path.exists("/usr/sbin/ovsdb-server"), "no servers")
class Hunt(Case):
    def test_a_short_hunt_stores_its_result(self):
        run = subprocess.run([sys.executable, "-B", hunt.__file__, "ovsdb", "--seconds=2",
                              "--program", PARTITA, "--results=results", "--corpora=corpora"],
                             stdout=subprocess.PIPE, text=True)
        result = json.loads(pathlib.Path("results/ovsdb.json").read_text())
        self.assertEqual(result.keys(), tables.stored("hunt/ovsdb").keys())
        self.assertEqual(run.returncode, int(bool(hunt.failures_without_cause("ovsdb", result))))
        self.assertIn(f"ovsdb: {result['trials']} trials", run.stdout)

    def test_the_defects_of_ovsdb_show_in_its_example(self):
        run = subprocess.run([ROOT / "tools/servers", "ovsdb"], stdout=subprocess.PIPE, text=True,
                             env={**os.environ, "PARTITA": PARTITA})
        self.assertEqual((run.returncode, run.stdout.count("holds")), (0, 1), run.stdout)


if __name__ == "__main__":
    unittest.main()
