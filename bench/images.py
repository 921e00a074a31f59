"""What a machine from an image costs, next to the same programs of the computer; see tools/bench.

Needs root, for mmdebstrap, and 5 GB in the temporary directory.
"""

import argparse
import hashlib
import io
import json
import os
import resource
import statistics
import subprocess
import tarfile
import tempfile
import time
from pathlib import Path

from searching import executable

CLEAN_ROOT = Path(__file__).resolve().parents[1] / "deploy/clean_root"
PACKAGES = ("redis-server", "python3-redis")
ROUNDS = 9
LARGE_FILES = 100_000
LARGE_FILE_BYTES = 20_000
FAULTS = ("sleep 1", "fault kill db", "fault restart db", "sleep 1", "fault crash db",
          "fault restart db")
CLIENT = """import redis, time
for number in range(3000):
    try:
        redis.Redis("db", socket_timeout=1).incr("count")
    except redis.RedisError:
        pass
    time.sleep(0.001)
"""
# With a `ready` line, both kinds of machine have the same set-up.
WORKLOADS = {
    "Redis and a client in Python": (
        "node db: redis-server --protected-mode no --appendonly yes --dir /tmp",
        "ready db: redis-cli ping", "client c: /usr/bin/python3 -c '${CLIENT}'"),
    "300 short commands": (
        "node db: sh -c 'for it in $(seq 100); do ls -l /usr/share/doc/dpkg; done; sleep 1000'",
        "ready db: true", "client c: true"),
}


def add_blob(layout: Path, file: Path) -> dict[str, str]:
    with file.open("rb") as content:
        digits = hashlib.file_digest(content, "sha256").hexdigest()
    (layout / "blobs/sha256").mkdir(parents=True, exist_ok=True)
    (layout / "blobs/sha256" / digits).hardlink_to(file)
    return {"digest": "sha256:" + digits}


def add_document(layout: Path, document: object) -> dict[str, str]:
    file = Path("document")
    file.write_text(json.dumps(document))
    blob = add_blob(layout, file)
    file.unlink()
    return blob


def write_layout(name: str, *layers: Path) -> str:
    layout = Path(name)
    blobs = [add_blob(layout, it) for it in layers]
    settings = {"os": "linux", "architecture": "amd64",
                "rootfs": {"diff_ids": [it["digest"] for it in blobs]}}
    manifest = add_document(layout, {"config": add_document(layout, settings), "layers": blobs})
    (layout / "index.json").write_text(json.dumps({"manifests": [manifest]}))
    return "oci:" + name


def write_large_layer(path: Path) -> None:
    content = os.urandom(LARGE_FILE_BYTES)
    with tarfile.open(path, "w") as archive:
        for number in range(LARGE_FILES):
            entry = tarfile.TarInfo(f"opt/{number // 1000}/{number}")
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))


def processor_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def run(program: str, lines: tuple[str, ...], steps: tuple[str, ...]) -> tuple[float, float]:
    """Returns the seconds of the processor and those of the clock."""
    Path("a.cluster").write_text("\n".join(("app processes", "param CLIENT=none", *lines)))
    words = [program, "run", "a.cluster", f"--set=CLIENT=exec({json.dumps(CLIENT)})"]
    before = processor_seconds(), time.monotonic()
    subprocess.run(words + [f"--with={it}" for it in steps], check=True, stdout=subprocess.DEVNULL)
    return processor_seconds() - before[0], time.monotonic() - before[1]


def compare(program: str, lines: tuple[str, ...], image: str, steps: tuple[str, ...],
            measure: int) -> tuple[float, float]:
    """Returns the medians without and with the image, which take turns."""
    variants = (lines, ("image: " + image, *lines))
    rounds = [[run(program, it, steps)[measure] for it in variants] for _ in range(ROUNDS)]
    return statistics.median(it[0] for it in rounds), statistics.median(it[1] for it in rounds)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=executable)
    program = str(parser.parse_args().program)
    with tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        os.environ.update(PARTITA_CACHE=os.path.abspath("cache"), PATH="/usr/sbin:/usr/bin")
        subprocess.run([CLEAN_ROOT, "base.tar", *PACKAGES], check=True)
        write_large_layer(Path("large.tar"))
        small = write_layout("small", Path("base.tar"))
        large = write_layout("large", Path("base.tar"), Path("large.tar"))
        print("| | from the computer | from an image | |\n| --- | --- | --- | --- |")
        for name, lines in WORKLOADS.items():
            computer, image = compare(program, lines, small, FAULTS, 0)
            print(f"| {name}, processor | {computer:.2f} s | {image:.2f} s |",
                  f"{image / computer:.2f} times |")
        first = run(program, ("image: " + large, "client c: true"), ())[1]
        computer, image = compare(program, ("client c: true",), large, (), 1)
        print(f"| `true`, with 2 GB in 100,000 files | {computer:.3f} s | {image:.3f} s |",
              f"the first time {first:.0f} s |")


if __name__ == "__main__":
    main()
