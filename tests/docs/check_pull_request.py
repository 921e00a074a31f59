"""check_pull_request.py PARTITA [TEST...]: the script of docs/guide/ci.md, next to an old bug."""
import os
import pathlib
import re
import subprocess
import unittest

from case import PARTITA, ROOT
from cluster_case import ClusterCase, write

GUIDE = pathlib.Path(ROOT, "docs/guide/ci.md").read_text()
SCRIPT, = re.findall(r"^```sh ci/pull-request.sh\n(.*?)^```", GUIDE, re.MULTILINE | re.DOTALL)
CRASH_TEST = ("partita crash-test --setup 'echo old > data' --check 'grep -q . data' \"$@\" "
              "-- sh save")
SAFE_SAVE = "echo new > draft; sync draft; mv draft data"
# Has an old race on `tickets`. If a thread runs WAIT after the race on `count`, it may never end.
SHOP = """#include <pthread.h>
_Atomic int tickets, count, done;
void *add(void *unused) {
    tickets = tickets + 1;
    count = count + 1;
    if (++done == 2) { WAIT; }
    return 0;
}
int main(void) {
    pthread_t thread;
    pthread_create(&thread, 0, add, 0);
    add(0);
    pthread_join(thread, 0);
    return tickets != 2;
}"""


class TwoSearches(ClusterCase):
    """The base's first search finds an old bug, and its second one holds."""

    def setUp(self) -> None:
        super().setUp()
        write("ci/pull-request.sh", SCRIPT)
        write("ci/build.sh", "true")
        write("ci/search.sh", 'partita explore --seed 1 --trials 3 "$@" -- sh run')
        write("ci/search-data.sh", CRASH_TEST)
        write("run", "echo 'error: old' >&2; exit 1")
        write("save", SAFE_SAVE)
        self.commit()

    def commit(self) -> None:
        subprocess.run("git init -q && git add . && git -c user.name=a -c user.email=a@localhost "
                       "commit -qm a", shell=True, check=True)

    def check(self, code: int) -> str:
        path = f"{os.path.dirname(PARTITA)}:/usr/bin:/bin"
        result = subprocess.run(["sh", "ci/pull-request.sh", "HEAD"], text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                env=os.environ | {"PATH": path})
        self.assertEqual(result.returncode, code, result.stdout)
        return result.stdout

    def test_an_innocent_change_passes(self) -> None:
        self.assertIn("as in the base", self.check(0))

    def test_a_bug_that_only_the_second_search_sees_is_new(self) -> None:
        write("save", "echo new > data")
        self.assertIn("NEW", self.check(1))

    def test_a_search_that_never_ran_is_no_pass(self) -> None:
        write("ci/search-data.sh", "test -x missing", CRASH_TEST)
        self.assertIn("this failure does not replay", self.check(4))

    def test_a_trial_that_cannot_be_judged_is_no_pass(self) -> None:
        write("ci/build.sh", "cc -g -pthread shop.c -o shop")
        write("ci/search.sh",
              'partita explore --seed 1 --trials 20 --watchdog 400ms "$@" -- ./shop')
        write("shop.c", SHOP.replace("WAIT", ""))
        self.commit()
        write("shop.c", SHOP.replace("WAIT", "for (volatile int n = 0; count != 2;) n++"))
        self.assertIn("verdict: inconclusive", self.check(4))

    def test_a_schedule_that_was_written_by_hand_counts_only_if_it_fails(self) -> None:
        write("regressions/a.schedule", "partita schedule 1", 'app program command="sh other"')
        write("other", "true")
        self.commit()
        self.check(0)
        write("other", "false")
        self.assertIn("NEW", self.check(1))


if __name__ == "__main__":
    unittest.main()
