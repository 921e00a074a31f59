#!/usr/bin/env python3
"""Runs a campaign through deploy/campaign/on_kubernetes with a fake kubectl, and compares the
result with that of a single run.

    check_kubernetes.py ROOT PROGRAM      exit 77: the test cannot run here
"""

import importlib.util
import os
import pathlib
import subprocess
import sys
import tempfile

CAMPAIGN = """explore lampson-2pc --kinds omission --seeds 1..4 --trials 30
exhaust lampson-2pc --schedule files/one.schedule
"""
SCHEDULE = "app lampson-2pc nodes=3\nn1 broadcast 1\n"


def call(folder, environment, *words):
    done = subprocess.run(words, cwd=folder, env=environment, text=True, check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if done.returncode != 0:
        sys.exit(f"{' '.join(map(str, words))}: exit {done.returncode}\n{done.stdout}")
    return done.stdout


def main():
    root, program = map(pathlib.Path, sys.argv[1:])
    if importlib.util.find_spec("yaml") is None:
        print(f"skipped: {sys.executable} has no module yaml")
        sys.exit(77)
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "bin").mkdir()
        (folder / "bin/kubectl").symlink_to(root / "tests/deploy/kubectl")
        (folder / "bin/partita").symlink_to(program)
        (folder / "asked/files").mkdir(parents=True)
        (folder / "asked/Nightly_1.campaign").write_text(CAMPAIGN)
        (folder / "asked/files/one.schedule").write_text(SCHEDULE)
        environment = {**os.environ, "PATH": f"{folder}/bin:{os.environ['PATH']}",
                       "POLL_SECONDS": "0.1", "CLUSTER": str(folder / "cluster"),
                       "LOG_BYTES": "1800", "PART_BYTES": "1000"}
        (folder / "home").mkdir()
        told = call(folder / "home", environment, root / "deploy/campaign/on_kubernetes",
                    "my/image:1", "3", folder / "asked/Nightly_1.campaign", "files")
        call(folder, environment, "partita", "campaign", "shard", "asked/Nightly_1.campaign",
             "--shard", "1/1", "--out", "whole.db")
        home = sorted(each.name for each in (folder / "home").iterdir())
        if home != ["Nightly_1.db"]:
            sys.exit(f"expected only the results, found {home}\n{told}")
        if (folder / "home/Nightly_1.db").read_bytes() != (folder / "whole.db").read_bytes():
            sys.exit(f"what came home is not what one run makes\n{told}")
        left = [str(each) for each in (folder / "cluster").rglob("*") if each.is_file()]
        if left:
            sys.exit(f"left in the cluster: {left}")


if __name__ == "__main__":
    main()
