"""Deployments and reboots of containers; see docs/programs/compose.md."""
import unittest

from image_case import IDLE, ImageCase, script
from seeds import trials_for

RECREATE = ["sleep 1", "fault recreate a", "sleep 11", "fault restart a", "sleep 1"]
REBOOT = ["sleep 1", "fault reboot b", "sleep 1", "fault restart b", "sleep 30"]


class Deployments(ImageCase):
    def test_a_new_container_keeps_only_its_volumes(self):
        lines = self.output("echo $(cat /own /v/kept 2> /dev/null) .; echo own > /own; "
                            "echo kept > /v/kept",
                            "volume a: data /v", "restart a: always", steps=RECREATE)
        self.assertEqual(lines, [".", "kept ."])

    def test_a_new_container_has_another_name_and_address(self):
        old, new = (it.split() for it in self.output(
            "echo $(hostname) $(hostname -i)", "restart a: always", steps=RECREATE))
        self.assertNotEqual(old[0], new[0])
        self.assertNotEqual(old[1], new[1])

    def test_an_option_keeps_the_address(self):
        old, new = self.output("hostname -i", "restart a: always",
                               steps=[*RECREATE, "--set=new-addresses=off"])
        self.assertEqual(old, new)

    def test_a_default_search_finds_data_outside_a_volume(self):
        for directory, code in ("/tmp", 1), ("/v", 0):
            cluster = self.machines(
                f"node a: sh -c 'exec httpd -f -h {directory}'", "restart a: always",
                "volume a: data /v", f"setup a: sh -c 'echo 1 > {directory}/n; sync'",
                "client c: sleep 1", "final f: wget -q -O /dev/null a/n")
            text = self.text("explore", cluster, f"--trials={trials_for(code, 60)}", "--no-save",
                             code=code)
            self.assertEqual("fault recreate a" in text or "recreate a at" in text, code == 1)


class Reboots(ImageCase):
    def starts(self, policy):
        """The times at which `a`, and `b` that depends on it, start again."""
        cluster = self.machines(
            "node a: /main", "node b: /main", "after b: a", f"restart a: {policy}",
            f"restart b: {policy}", entries=[script("main", f"echo up\n{IDLE}")])
        times = self.account(cluster, *REBOOT)
        return [times[f"{it} prints up"][1] for it in "ab"]

    def test_services_with_a_policy_start_at_once_in_any_order(self):
        a, b = self.starts("always")
        self.assertLessEqual(b, a)
        self.assertLess(a - b, 1)

    def test_an_operator_starts_the_others_in_their_order(self):
        a, b = self.starts("no")
        self.assertGreater(b - a, 5)


if __name__ == "__main__":
    unittest.main()
