"""Writes small images, and is the base class of the tests that run them."""
import gzip
import hashlib
import io
import json
import os
import pathlib
import re
import subprocess
import tarfile

from cluster_case import ClusterCase

BUSYBOX = "/bin/busybox"
KILL = ["sleep 1", "fault kill a", "sleep 1", "fault restart a", "sleep 1"]
POWER_LOSS = ["sleep 1", "fault crash a", "sleep 1", "fault restart a", "sleep 1"]
IDLE = "exec sleep 100000"

ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}[os.uname().machine]


def entry(name, kind=tarfile.REGTYPE, content=b"", **attributes):
    info = tarfile.TarInfo(name)
    info.type, info.size = kind, len(content)
    info.mode = 0o755 if kind == tarfile.DIRTYPE else 0o644
    for key, value in attributes.items():
        setattr(info, key, value)
    return info, content


def file(name, text="", **attributes):
    return entry(name, content=text.encode() if isinstance(text, str) else text, **attributes)


def script(name, text):
    return file(name, "#!/bin/sh\n" + text + "\n", mode=0o755)


def program(name, path):
    return file(name, pathlib.Path(path).read_bytes(), mode=0o755)


def compiled(source, *flags, compiler="gcc"):
    """The program /main."""
    pathlib.Path("main.c").write_text(source)
    subprocess.run([compiler, "-g", "-pthread", *flags, "main.c", "-o", "main"], check=True)
    return program("main", "main")


def directory(name, **attributes):
    return entry(name, tarfile.DIRTYPE, **attributes)


def link(name, target):
    return entry(name, tarfile.SYMTYPE, linkname=target)


def hard_link(name, target, **attributes):
    return entry(name, tarfile.LNKTYPE, linkname=target, **attributes)


def tar(entries):
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w", format=tarfile.PAX_FORMAT) as archive:
        for info, content in entries:
            archive.addfile(info, io.BytesIO(content) if content else None)
    return data.getvalue()


def busybox():
    """A layer with a shell, the usual commands and two users."""
    names = subprocess.check_output([BUSYBOX, "--list"], text=True).split()
    return [program("bin/busybox", BUSYBOX), directory("tmp", mode=0o1777),
            file("etc/passwd", "root:x:0:0::/root:/bin/sh\nshop:x:70:71::/home/shop:/bin/sh\n"),
            file("etc/group", "root:x:0:\nshop:x:71:\nstaff:x:50:shop\nmail:x:8:\n"),
            *(link("bin/" + it, "busybox") for it in names if it != "busybox")]


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def configuration(layers, created="2020-01-01T00:00:00Z", architecture=ARCHITECTURE, **settings):
    return json.dumps({
        "created": created, "architecture": architecture, "os": "linux", "config": settings,
        "history": [{"created": created}] * len(layers),
        "rootfs": {"type": "layers", "diff_ids": [digest(it) for it in layers]}}).encode()


class Layout:
    """A directory in the format of OCI."""

    def __init__(self, path):
        self.path = pathlib.Path(path)
        (self.path / "blobs/sha256").mkdir(parents=True, exist_ok=True)
        (self.path / "oci-layout").write_text('{"imageLayoutVersion": "1.0.0"}')

    def blob(self, data, kind):
        (self.path / "blobs" / digest(data).replace(":", "/")).write_bytes(data)
        return {"mediaType": "application/vnd.oci.image." + kind, "digest": digest(data),
                "size": len(data)}

    def document(self, kind, **members):
        return self.blob(json.dumps({"schemaVersion": 2, **members}).encode(), kind + ".v1+json")

    def manifest(self, layers, pack=lambda it: gzip.compress(it, 1, mtime=0), **settings):
        plain = [it if isinstance(it, bytes) else tar(it) for it in layers]
        return self.document(
            "manifest", config=self.blob(configuration(plain, **settings), "config.v1+json"),
            layers=[self.blob(pack(it), "layer.v1.tar+gzip") for it in plain])

    def tag(self, **manifests):
        named = [{**it, "annotations": {"org.opencontainers.image.ref.name": name}}
                 for name, it in manifests.items()]
        (self.path / "index.json").write_text(json.dumps({"schemaVersion": 2, "manifests": named}))
        return f"oci:{self.path}"


def write_image(name, *layers, **settings):
    """Returns its reference."""
    layout = Layout(name)
    return layout.tag(latest=layout.manifest(layers, **settings))


class ImageCase(ClusterCase):
    def setUp(self):
        super().setUp()
        os.environ["PARTITA_CACHE"] = os.path.abspath("cache")

    def image(self, *entries, name="image", **settings):
        """An image with busybox, and a second layer."""
        return write_image(name, busybox(), entries, **settings)

    def machines(self, *lines, entries=(), **settings):
        """A cluster in which all machines have that image."""
        return self.cluster("image: " + self.image(*entries, **settings), *lines)

    def lines(self, cluster, *steps, code=0):
        """What the machines print, each line after the name of its machine."""
        words = [it if it.startswith("--") else f"--with={it}" for it in steps]
        text = self.partita("run", cluster, "--set=logs=on", *words, code=code)
        return [" ".join(it) for it in re.findall(r"^(\S+) prints (.*)  \(", text, re.MULTILINE)]

    def output(self, text, *lines, steps=(), entries=(), **settings):
        """What the server `a` prints when it runs this script and then waits."""
        cluster = self.machines("node a: /main", *lines,
                                entries=[script("main", f"{text}\n{IDLE}"), *entries], **settings)
        return [it.removeprefix("a ") for it in self.lines(cluster, *steps)]

    def refusal(self, *words):
        """The one line that a command prints for bad input."""
        text = self.partita(*words, code=2)
        self.assertEqual(text.count("\n"), 1, text)
        return text
