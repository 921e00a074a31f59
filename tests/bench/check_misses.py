"""check_misses.py PARTITA [TEST...]: when `tools/bench misses` fails."""
import contextlib
import io
import json
import sys
import unittest
from unittest import mock

from case import PARTITA, ROOT

sys.path.insert(0, str(ROOT / "bench/misses"))
import main  # noqa: E402
import searches  # noqa: E402
from variants import ENTRANCES, Variant, select_variants  # noqa: E402


def exit_code(later, verdict, *violations, options=(), output=None):
    variant = Variant("command", "lost", "batch", "explore", symptom="lost", later=later)
    report = searches.Report(verdict, list(violations), {})
    with mock.patch.multiple(main, build=mock.DEFAULT, select_variants=lambda *_: [variant]), \
            mock.patch.multiple(searches, run=mock.DEFAULT, report_in=lambda _: report), \
            mock.patch.object(sys, "argv", ["main.py", "--program", PARTITA, *options]), \
            contextlib.redirect_stdout(output or io.StringIO()):
        return main.main()


class Rules(unittest.TestCase):
    def test_a_variant_must_be_found(self):
        self.assertEqual([exit_code("", "violated", "lost"), exit_code("", "holds")], [0, 1])

    def test_a_later_variant_fails_once_it_passes(self):
        self.assertEqual([exit_code("x", "violated", "lost"), exit_code("x", "holds")], [1, 0])

    def test_a_later_variant_hides_no_error(self):
        self.assertEqual([exit_code("x", "error"), exit_code("x", "violated", "other")], [1, 1])

    def test_the_json_has_the_outcome_of_each_variant(self):
        output = io.StringIO()
        self.assertEqual(exit_code("", "holds", options=["--json"], output=output), 1)
        self.assertEqual(json.loads(output.getvalue()), {"command/lost": "missed"})

    def test_the_short_form_has_each_later_variant(self):
        self.assertEqual([it for it in select_variants(ENTRANCES, "", True) if it.later],
                         [it for it in select_variants(ENTRANCES, "", False) if it.later])


if __name__ == "__main__":
    unittest.main()
