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


def exit_code(violations):
    """The tests with these names raise an alarm."""
    def result_of(search, _):
        if search.test.name not in violations:
            return Result("holds")
        return Result("violated", failures=[Failure(violations[search.test.name], None, True, {})])

    with mock.patch.multiple(main, prepare=lambda *_: "", result_of=result_of), \
            mock.patch.object(sys, "argv", ["main.py", "--quick", "--program", PARTITA]), \
            contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO()):
        return main.main()


class Rules(unittest.TestCase):
    def test_the_short_form_allows_no_alarm(self):
        self.assertEqual(exit_code({}), 0)
        self.assertEqual(exit_code({"patterns/death.by_abort": "children: child crashed"}), 1)


if __name__ == "__main__":
    unittest.main()
