"""check_alarms.py PARTITA [TEST...]: when `tools/bench alarms --quick` fails."""
import contextlib
import io
import sys
import unittest
from unittest import mock

from case import PARTITA, ROOT

sys.path.insert(0, str(ROOT / "bench/alarms"))
import main  # noqa: E402
from searches import Failure, Result  # noqa: E402

KNOWN = "patterns/death.by_abort"


def exit_code(violations):
    """The tests with these names raise an alarm, but only with all their trials."""
    def result_of(search, _):
        if search.test.name not in violations or search.percent < 100:
            return Result("holds")
        return Result("violated", failures=[Failure(violations[search.test.name], None, True, {})])

    with mock.patch.multiple(main, prepare=lambda *_: "", result_of=result_of), \
            mock.patch.object(sys, "argv", ["main.py", "--quick", "--program", PARTITA]), \
            contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO()):
        return main.main()


class Rules(unittest.TestCase):
    def test_a_known_alarm_gets_all_trials(self):
        self.assertEqual(exit_code({KNOWN: "children: child crashed"}), 0)

    def test_a_known_alarm_must_appear(self):
        self.assertEqual(exit_code({}), 1)

    def test_a_known_alarm_excuses_no_other(self):
        self.assertEqual(exit_code({KNOWN: "another failure"}), 1)


if __name__ == "__main__":
    unittest.main()
