"""What a state of `partita crash-test` costs, next to its check on Linux; see tools/bench."""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from dataclasses import asdict, dataclass
from pathlib import Path

from searching import executable

NATIVE_RUNS = 30
GROWTH = 10
OPEN = "import os\nfile = os.open('log', os.O_WRONLY)\n"


@dataclass(frozen=True)
class Workload:
    name: str
    count: int  # the usual one
    setup: str
    command: str  # in Python; `count` is the number of writes or commits
    check: str


WORKLOADS = (
    Workload("synced appends", 100, "touch log",
             OPEN + "for it in range(count):\n"
             "    os.write(file, b'%99d\\n' % it), os.fsync(file), print(it, flush=True)",
             'test "$(wc -l < log)" -ge "$(wc -l)"'),
    Workload("unsynced appends", 100, "touch log",
             OPEN + "for it in range(count): os.write(file, b'%99d\\n' % it)", "cksum log"),
    Workload("SQLite", 8, "sqlite3 db 'PRAGMA journal_mode=WAL' 'CREATE TABLE t (n)'",
             "import sqlite3\nstore = sqlite3.connect('db', isolation_level=None)\n"
             "for it in range(count):\n"
             "    store.execute('INSERT INTO t VALUES (?)', [it]), print(it, flush=True)",
             'test "$(sqlite3 db "SELECT count(*) FROM t")" -ge "$(wc -l)"'),
    Workload("check in Python", 20, "touch log",
             OPEN + "for it in range(count): os.write(file, b'%d\\n' % it), os.fsync(file)",
             # The last append can leave zeros.
             "python3 -c 'import json, sys; list(map(json.loads, sys.argv[1:]))'"
             " $(tr -d '\\0' < log)"),
)


@dataclass(frozen=True)
class Row:
    workload: str
    writes: int
    states: int
    seconds: float
    state_ms: float
    linux_ms: float
    megabytes: int


def measured(words: list[str], folder: str, text: bytes = b"") -> tuple[bytes, float, int]:
    """Returns the output, the processor time with all children, and the largest process in MB."""
    with tempfile.TemporaryFile() as source:
        source.write(text)
        source.seek(0)
        with subprocess.Popen(words, cwd=folder, stdin=source, stdout=subprocess.PIPE) as process:
            assert process.stdout is not None
            output = process.stdout.read()
            _, status, usage = os.wait4(process.pid, 0)
    if status != 0:
        sys.exit(f"{words[0]} failed: {output.decode()}")
    return output, usage.ru_utime + usage.ru_stime, usage.ru_maxrss // 1024


def row_of(program: Path, workload: Workload, count: int) -> Row:
    command = ["python3", "-c", f"count = {count}\n{workload.command}"]
    with tempfile.TemporaryDirectory() as folder:
        output, seconds, megabytes = measured(
            [str(program), "crash-test", "--json", "--no-save", "--jobs=1", "--budget=1h",
             "--setup", workload.setup, "--check", workload.check, "--", *command], folder)
        measured(["sh", "-c", workload.setup], folder)
        printed = measured(command, folder)[0]
        native = sum(measured(["sh", "-c", workload.check], folder, printed)[1]
                     for _ in range(NATIVE_RUNS))
    states = json.loads(output)["states"]["tried"]
    return Row(workload.name, count, states, round(seconds, 2), round(seconds / states * 1000, 1),
               round(native / NATIVE_RUNS * 1000, 1), megabytes)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=executable)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    os.environ["PATH"] = "/usr/bin:/bin"
    rows = [row_of(options.program, workload, count) for workload in WORKLOADS
            for count in (workload.count, GROWTH * workload.count)]
    if options.json:
        print(json.dumps([asdict(it) for it in rows]))
        return
    print("| workload | writes | states | seconds | ms per state | check on Linux, ms | MB |")
    print("| --- | --- | --- | --- | --- | --- | --- |")
    for row in rows:
        print("| " + " | ".join(str(it) for it in asdict(row).values()) + " |")


if __name__ == "__main__":
    main()
