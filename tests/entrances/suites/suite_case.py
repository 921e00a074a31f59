"""What the tests of `partita test` share."""
import json
import os
import subprocess

from case import PARTITA
from cluster_case import ClusterCase
from seeds import with_seed


class SuiteCase(ClusterCase):
    def setUp(self):
        super().setUp()
        # It is meant for the ctest that runs these tests, and not for those that they start.
        os.environ.pop("CTEST_PARALLEL_LEVEL", None)

    def search(self, *words, code, trials=200):
        """The tests by name. The search of each ends at its first failure, or after its trials."""
        options = [] if "--once" in words else [f"--trials={trials}"]
        command = with_seed(["test", "--json", "--jobs=1", *options, *words])
        result = subprocess.run([PARTITA, *command], capture_output=True, text=True)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        self.result = json.loads(result.stdout)
        return {it["name"]: it for it in self.result["tests"]}

    def assert_statuses(self, tests, expected):
        self.assertEqual({name: it["status"] for name, it in tests.items()}, expected)

    def assert_replays(self, test):
        command = test["failures"][0]["replay"].replace("partita", PARTITA, 1)
        result = subprocess.run(command, shell=True, capture_output=True, text=True)
        self.assertEqual(result.returncode, 1, result.stdout + result.stderr)
