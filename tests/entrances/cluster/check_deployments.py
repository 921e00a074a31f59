"""Upgrades and replacements of machines that have an image; see docs/programs/operations.md."""
import json
import unittest

from cluster_case import write
from image_case import IDLE, POWER_LOSS, ImageCase, file, script

# Prints its version, its arguments, a file of its image, and what earlier runs have left.
MAIN = """echo {version} $@ $(cat /data/runs /opt/runs /opt/changed 2>/dev/null)
echo volume{version} >> /data/runs; echo layer{version} >> /opt/runs; echo edit > /opt/changed; sync
trap 'exit 0' TERM; nc -ll -p 7 -e echo hello & wait"""


class Deployments(ImageCase):
    def version(self, number):
        return self.image(script("main", MAIN.format(version=number)),
                          file("opt/changed", f"image{number}"), name=f"version{number}",
                          Entrypoint=["/main"], Volumes={"/data": {}})

    def test_a_new_image_keeps_only_the_volumes(self):
        cluster = self.cluster(f"image a: {self.version(1)}", "node a: word",
                               f"upgrade a: --image={self.version(2)}", "downgrade: on")
        self.assertEqual(self.lines(cluster, "upgrade a", *POWER_LOSS, "downgrade a"), [
            "a 1 word image1", "a 2 word volume1 image2", "a 2 word volume1 volume2 layer2 edit",
            "a 1 word volume1 volume2 volume2 image1"])

    def test_a_replacement_loses_its_volumes_and_its_old_address_is_dead(self):
        probe = "for it in 10.0.0.1 a; do timeout 2 nc $it 7 </dev/null || echo silent; done"
        cluster = self.cluster(f"image a: {self.version(1)}", "node a:", "replace: a",
                               f"image b: {self.image()}", f"node b: sh -c '{IDLE}'",
                               f"admin probe: --local sh -c '{probe}'")
        lines = self.lines(cluster, "admin probe server=b", "replace a", "admin probe server=b")
        # The recovery runs the command once more.
        self.assertEqual([it for it in lines if "Terminated" not in it], [
            "a 1 image1", "b hello", "b hello", "a 1 image1", *["b silent", "b hello"] * 2])

    def test_a_compose_file_has_the_same_words(self):
        project = write("project.json", json.dumps({
            "name": "shop", "services": {"a": {"image": "one"}, "b": {"image": "one"}},
            "x-partita": {"upgrade": {"a": "--image=two"}, "downgrade": True, "replace": ["a", "b"],
                          "admin": {"flush": "--local sync"},
                          "post-join": "ctl $${server} $${node}"}}))
        lines = self.partita("doctor", "--print", project).splitlines()
        for each in ("upgrade a: --image=two", "downgrade: on", "replace: a", "replace: b",
                     "admin flush: --local sync", "post-join: ctl ${server} ${node}"):
            self.assertIn(each, lines)


if __name__ == "__main__":
    unittest.main()
