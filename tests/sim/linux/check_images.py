"""Unpacking images, and their cache; see docs/programs/images.md."""
import gzip
import json
import os
import pathlib
import signal
import subprocess
import tarfile
import time
import unittest.mock

from case import PARTITA
from image_case import (ImageCase, Layout, busybox, configuration, digest, directory, entry, file,
                        hard_link, link, tar, write_image)


class UnpackingCase(ImageCase):
    def files(self, reference):
        return self.partita("images", reference, "--files").splitlines()

    def cached(self):
        return json.loads(self.partita("images", "--json"))


class Layers(UnpackingCase):
    def test_later_layers_remove_and_replace_the_files_of_earlier_ones(self):
        first = [file("removed/a"), file("opaque/old"), file("opaque/sub/old"), file("was-dir/a"),
                 file("was-file"), directory("stays"), file("stays/a"), file("again", mode=0o600)]
        second = [file(".wh.removed"), file("opaque/new"), file("opaque/sub/new"),
                  file("opaque/.wh..wh..opq"), file("was-dir"), directory("was-file"),
                  directory("./stays", mode=0o3700, uid=3000000, gid=9), file("again"),
                  file(".wh.again"), file("absent/.wh.a"), file("caf\u00e9", mode=0)]
        self.assertEqual(self.files(write_image("image", first, [], second)), [
            "/again f 644 0:0", "/caf\u00e9 f 0 0:0", "/opaque d 755 0:0", "/opaque/new f 644 0:0",
            "/opaque/sub d 755 0:0", "/opaque/sub/new f 644 0:0", "/stays d 3700 3000000:9",
            "/stays/a f 644 0:0", "/was-dir f 644 0:0", "/was-file d 755 0:0"])

    def test_hard_links_share_an_inode_until_one_is_replaced_or_changed(self):
        first = [file("a", "1"), hard_link("b", "a"), hard_link("c", "a")]
        write_image("image", busybox(), first, [file("a", "2")])
        cluster = self.cluster("image: oci:image", "node a: sh -c '" + "; ".join([
            "echo $(cat a b c) $(stat -c %h a b c)", "test b -ef c && echo same",
            "echo 3 >> b; test b -ef c || cat c; echo; exec sleep 1000"]) + "'")
        self.assertEqual(self.lines(cluster), ["a 211 1 2 2", "a same", "a 1"])

    def test_layers_are_plain_or_have_gzip_or_zstd(self):
        def zstd(data):
            return subprocess.check_output(["zstd", "-c"], input=data)
        for name, pack in ("plain", bytes), ("gzip", gzip.compress), ("zstd", zstd):
            reference = write_image(name, [file(name, "x")], b"", pack=pack)
            self.assertEqual(self.files(reference), [f"/{name} f 644 0:0"])

    def test_no_link_leads_an_entry_or_a_tool_out_of_the_cache(self):
        outside = pathlib.Path("outside").absolute()
        outside.mkdir()
        (outside / "old").write_text("real")
        reference = write_image("image", [
            link("absolute", str(outside)), link("up", "../" * 30 + str(outside)),
            file("absolute/a"), file("up/b"), file("absolute/.wh.old"), link("cycle", "cycle")])
        self.assertIn(f"{outside}/b f 644 0:0", self.files(reference))
        self.assertEqual(os.listdir(outside), ["old"])
        cache = pathlib.Path("cache").resolve()
        for each in "absolute", "up":
            self.assertTrue(next(cache.glob("*/images/*/root/" + each)).resolve()
                            .is_relative_to(cache))


class References(UnpackingCase):
    def test_a_tag_selects_one_of_several_images(self):
        layout = Layout("image")
        layout.tag(one=layout.manifest([[file("1")]]), two=layout.manifest([[file("2")]]))
        self.assertEqual(self.files("oci:image:two"), ["/2 f 644 0:0"])
        self.assertIn('it has "one", "two"', self.refusal("images", "oci:image"))
        self.assertIn('no image "three"', self.refusal("images", "oci:image:three"))

    def test_nested_indexes_lead_to_the_image_for_this_platform(self):
        layout = Layout("image")

        def platform(system, architecture):
            return {**layout.manifest([[file(architecture)]], architecture=architecture),
                    "platform": {"os": system, "architecture": architecture}}
        others = [platform("unknown", "unknown"), platform("linux", "arm64")]
        inner = layout.document("index", manifests=[*others, platform("linux", "amd64")])
        layout.tag(all=layout.document("index", manifests=[inner]),
                   arm=layout.document("index", manifests=others))
        self.assertEqual(self.files("oci:image:all"), ["/amd64 f 644 0:0"])
        self.assertIn('"linux/arm64", expected linux/amd64',
                      self.refusal("images", "oci:image:arm"))

    def test_an_archive_of_docker_may_be_compressed_and_link_its_layers(self):
        layer = tar([file("a")])
        settings = configuration([layer, layer])
        name = digest(settings).removeprefix("sha256:") + ".json"
        manifest = [{"Config": name, "RepoTags": ["docker.io/library/shop:latest"],
                     "Layers": ["1/layer.tar", "2/layer.tar"]}]
        archive = tar([file("manifest.json", json.dumps(manifest)), file(name, settings),
                       link("1/layer.tar", "../blob"), file("blob", layer),
                       hard_link("2/layer.tar", "blob"), file("index.json", "wrong")])
        pathlib.Path("a.tar").write_bytes(archive)
        pathlib.Path("a.tgz").write_bytes(gzip.compress(archive))
        for each in "a.tar", "a.tgz", "a.tar:shop":
            self.assertEqual(self.files("docker-archive:" + each), ["/a f 644 0:0"])
        self.assertEqual([it["digest"] for it in self.cached()], [digest(settings)])
        self.assertEqual(self.files(digest(settings)[:19]), ["/a f 644 0:0"])

    def test_a_name_needs_a_tool_and_never_becomes_its_option(self):
        self.enterContext(unittest.mock.patch.dict(os.environ, PATH="/nonexistent"))
        self.assertIn("install Docker or podman", self.refusal("images", "localhost/absent:1"))
        self.assertIn("expected a name",
                      self.refusal("run", self.cluster("image: --help", "node:")))


class BadImages(UnpackingCase):
    def assert_refused(self, reference, reason):
        self.assertIn(reason, self.refusal("images", reference))
        self.assertEqual(self.cached(), [])
        partial = pathlib.Path("cache").glob("*/partial/*")
        self.assertEqual([it for it in partial if it.is_dir()], [])

    def test_each_blob_must_have_its_digest(self):
        write_image("image", [file("a", "right")], pack=bytes)
        for blob in pathlib.Path("image/blobs/sha256").iterdir():
            content = blob.read_bytes()
            blob.write_bytes(content.replace(b"right", b"wrong") + b" ")
            self.assert_refused("oci:image", "digest")
            blob.write_bytes(content)

    def test_a_layer_must_be_the_one_that_the_configuration_names(self):
        reference = write_image("image", [file("a")], pack=lambda it: tar([file("b")]))
        self.assert_refused(reference, "layer 1 does not have the digest that the configuration")

    def test_bad_layers(self):
        huge, _ = entry("huge", size=33 << 30)
        for layer, reason in [
                ([file("../a")], "leads out of the image"),
                ([hard_link("a", "/etc/passwd")], "which is no file of the image"),
                ([directory("a"), hard_link("a/b", "a")], "which is no file of the image"),
                ([file("a" * 256)], "at most 255 bytes"),
                ([file("a/" * 2000 + "b")], "at most 3,500 bytes"),
                ([file("a/" * 300 + "b")], "more than 256 levels"),
                (huge.tobuf(tarfile.PAX_FORMAT) + bytes(2048), "at most 32 GiB"),
                (tar([file("a", "x" * 5000)])[:2000], "expected a whole tar file"),
                (b"no tar file" * 100, "expected a whole tar file")]:
            self.assert_refused(write_image("image", layer), reason)

    def test_bad_layouts(self):
        self.assert_refused("oci:absent", "index.json: No such file")
        self.assert_refused("docker-archive:.", "expected a regular file")
        self.assert_refused(write_image("arm", architecture="arm64"), "expected linux/amd64")
        Layout("image").tag(latest={"digest": "sha256:../../../../etc/passwd"})
        self.assert_refused("oci:image", "expected sha256: and 64 digits")
        pathlib.Path("image/index.json").write_text("{")
        self.assert_refused("oci:image", "not JSON")


class Cache(UnpackingCase):
    def start(self, *words):
        process = subprocess.Popen([PARTITA, *words], stdout=subprocess.PIPE, text=True)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def test_commands_at_the_same_time_share_one_image(self):
        reference = self.image()
        processes = [self.start("images", reference, "--files") for _ in range(4)]
        outputs = {it.stdout.read() for it in processes}
        self.assertEqual([it.wait() for it in processes], [0] * 4)
        self.assertEqual(len(outputs), 1)
        self.assertEqual([it["names"] for it in self.cached()], [[reference]])

    def test_an_interrupted_unpacking_leaves_no_image(self):
        reference = write_image("image", [file(f"{it // 100}/{it}", "x") for it in range(20000)])
        process = self.start("images", reference)
        while not any(pathlib.Path("cache").glob("*/partial/*/image/content/*")):
            self.assertIsNone(process.poll())
            time.sleep(0.001)
        process.send_signal(signal.SIGKILL)
        process.wait()
        self.assertEqual(self.cached(), [])
        self.assertEqual(len(self.files(reference)), 20200)

    def test_pruning_keeps_what_is_in_use_or_was_used_recently(self):
        cluster = self.machines("node a: sleep 1000")
        self.files(write_image("other", [file("a")]))
        search = self.start("explore", cluster, "--seed=1", "--trials=100000000", "--jobs=1",
                            "--no-save", "--trial-log=trials")
        # A search that has run a trial has locked its image.
        while not os.path.exists("trials") or os.path.getsize("trials") == 0:
            self.assertIsNone(search.poll())
            time.sleep(0.01)
        self.assertIn("0 images removed", self.partita("images", "--prune", "--unused-for=1h"))
        self.assertIn("oci:other\n1 image removed", self.partita("images", "--prune"))
        self.assertEqual([it["names"] for it in self.cached()], [["oci:image"]])


if __name__ == "__main__":
    unittest.main()
