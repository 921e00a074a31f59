"""Builds the systems under test in a folder."""

import hashlib
import io
import json
import re
import shutil
import subprocess
import tarfile
from pathlib import Path

from variants import PROGRAMS, Variant

# Distributions differ in the last two by default, and these decide how an overflow ends.
FLAGS = ("-g", "-O1", "-pthread", "-fstack-protector-strong", "-U_FORTIFY_SOURCE")
BATCH_SOURCES = ("jobs.c", "charges.c", "helper.c")
LINK_COMMANDS = {
    "batch": ("cc", "batch.c", *BATCH_SOURCES),
    "suite": ("cc", "suite.cpp", *BATCH_SOURCES, "-lgtest_main", "-lgtest", "-lstdc++", "-lm"),
    "tool": ("cc", "tool.c", "store.c"),
    "server": ("cc", "server.c", "protocol.c", "store.c"),
    "client": ("cc", "client.c", "protocol.c"),
    "node": ("cc", "node.c", "store.c"),
}
PROGRAMS_OF_ENTRANCE = {
    "command": ("batch",),
    "suite": ("suite",),
    "crash-test": ("tool",),
    "cluster": ("server", "client"),
    "workload": ("tool", "server", "client"),
    "compose": ("server", "client"),
    "maelstrom": ("node",),
}
PACKAGES = ("libgtest-dev", "golang-go", "nodejs", "python3-pytest-rerunfailures")


class BuildError(Exception):
    pass


def output_of(command: list[str], folder: Path) -> str:
    process = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    if process.returncode != 0:
        raise BuildError(f"{' '.join(command)} failed:\n{process.stderr}")
    return process.stdout


def archive_of(files: dict[str, bytes]) -> bytes:
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as archive:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(data), 0o755
            archive.addfile(entry, io.BytesIO(data))
    return content.getvalue()


def write_image(folder: Path) -> None:
    """Packs the server, the client and their libraries as `docker save` would."""
    programs = PROGRAMS_OF_ENTRANCE["compose"]
    libraries = sorted(set(re.findall(r"\s/(\S+) \(", output_of(["ldd", *programs], folder))))
    layer = archive_of({it: (folder / it).read_bytes() for it in programs}
                       | {it: Path("/", it).read_bytes() for it in libraries})
    configuration = {"os": "linux", "architecture": "amd64",
                     "rootfs": {"diff_ids": ["sha256:" + hashlib.sha256(layer).hexdigest()]}}
    manifest = [{"Config": "config.json", "Layers": ["layer.tar"]}]
    (folder / "image.tar").write_bytes(archive_of({
        "manifest.json": json.dumps(manifest).encode(),
        "config.json": json.dumps(configuration).encode(), "layer.tar": layer}))


def write_compose_file(variant: Variant, folder: Path) -> None:
    project = json.loads((PROGRAMS / "compose.json").read_text(encoding="utf-8"))
    services = project["services"]
    for name, keys in variant.services.items():
        services[name] = services.get(name, {}) | keys
    for service in services.values():
        service["environment"] = {"BUG": variant.name}
    (folder / f"{variant.name}.json").write_text(json.dumps(project, indent=2), encoding="utf-8")


def build(variants: list[Variant], folder: Path) -> None:
    """Compiles a program again only if a source or this script is newer."""
    shutil.copytree(PROGRAMS, folder, dirs_exist_ok=True)
    change_time = max(path.stat().st_mtime for path in [*PROGRAMS.iterdir(), Path(__file__)])
    for name in sorted({name for it in variants for name in PROGRAMS_OF_ENTRANCE[it.entrance]}):
        if not (folder / name).exists() or (folder / name).stat().st_mtime < change_time:
            output_of([*LINK_COMMANDS[name], *FLAGS, "-o", name], folder)
    projects = [it for it in variants if it.entrance == "compose"]
    if projects:
        write_image(folder)
    for variant in projects:
        write_compose_file(variant, folder)
