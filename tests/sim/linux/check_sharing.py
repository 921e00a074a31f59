"""Trials share their set-up, and that changes nothing but their cost."""
import ctypes
import os
import struct
import unittest

from cluster_case import ClusterCase, write

IN_CLOSE_NOWRITE = 0x10
IN_OPEN = 0x20
ONE_WORLD = "--jobs=1", "--set=seed=1"

# Changes large files that it had read before the end of the set-up, and compares them with copies.
EDITOR = """import mmap, os, random, time
dice = random.Random(1)
files = []
for name in 'abc':
    file, copy = os.open(name, os.O_RDWR | os.O_CREAT), bytearray(dice.randbytes(1_300_001))
    os.write(file, copy)
    os.pread(file, 1, 0)
    files.append((file, copy))
mapped, _ = files.pop()
for turn in range(12):
    time.sleep(0.2)
    for file, copy in files:
        if dice.random() < 0.4:
            size = len(copy) + dice.randrange(-200_000, 200_000)
            os.ftruncate(file, size)
            copy[:] = copy[:size].ljust(size, b'\\0')
        start, data = dice.randrange(len(copy)), dice.randbytes(dice.choice([9, 5000, 140_000]))
        os.pwrite(file, data, start)
        copy[start:start + len(data)] = data
        assert os.pread(file, len(copy) + 1, 0) == copy
for file, copy in files:
    assert mmap.mmap(file, 0)[:] == copy
view = mmap.mmap(mapped, 0, access=mmap.ACCESS_COPY)
os.pwrite(mapped, b'later', 0)
assert view[:5] == b'later'
time.sleep(1000)
"""


class SharedSetup(ClusterCase):
    def opens_of(self, name: str, *words: str) -> int:
        """How often real processes open the file during a command."""
        libc = ctypes.CDLL(None)
        queue = libc.inotify_init1(os.O_NONBLOCK)
        self.addCleanup(os.close, queue)
        # Linux merges equal events that follow each other.
        libc.inotify_add_watch(queue, name.encode(), IN_OPEN | IN_CLOSE_NOWRITE)
        self.partita(*words)
        return sum(it[1] == IN_OPEN for it in struct.iter_unpack("iIII", os.read(queue, 1 << 16)))

    def test_further_trials_do_not_repeat_a_large_setup(self) -> None:
        write("fixture", "1")
        file = self.cluster(
            "setup db: sh -c 'dd if=/dev/zero of=big bs=1M count=70; cksum big; cat fixture'",
            "node db: sleep 1000", "client: sleep 2")
        few, many = (self.opens_of("fixture", "explore", file, "--kinds=kill,crash", *ONE_WORLD,
                                   f"--trials={it}") for it in (4, 16))
        self.assertEqual(few, many)

    def test_neither_more_jobs_nor_neighbours_repeat_the_setup(self) -> None:
        write("fixture", "1")
        lines = ["setup db: cat fixture", "node db: python3 server.py", "ready db: sleep 3"]
        file = self.cluster(*lines, "client: sleep 2")
        one, many = (self.opens_of("fixture", "explore", file, "--kinds=kill,freeze", "--trials=16",
                                   "--set=seed=1", f"--jobs={it}") for it in (1, 8))
        self.assertEqual(one, many)

        file = self.cluster(*lines, "client: sh -c 'sleep 1; python3 fetch.py db'")
        self.report("explore", file, "--kinds=kill", "--set=seed=1", code=1)
        self.cluster(*lines, "client: sh -c 'sleep 1; python3 fetch.py db; true'")
        few, many = (self.opens_of("fixture", "regress", f"--neighbours={it}") for it in (2, 12))
        self.assertLessEqual(many, few + 2)  # a neighbour with another seed is another world

    def test_a_trial_sees_only_its_own_changes_to_large_files(self) -> None:
        write("editor.py", EDITOR)
        file = self.cluster("setup db: true", "node db: python3 editor.py", "client: sleep 4")
        report = self.report("explore", file, "--kinds=freeze", "--trials=8", *ONE_WORLD)
        self.assertEqual(report["trials"], 8)

    def test_files_of_the_setup_are_intact_after_a_power_loss(self) -> None:
        file = self.cluster(
            "setup db: sh -c 'seq 90000 > a; dd if=a of=b bs=4099; cksum a b > sums; cp a log'",
            "node db: sh -ec 'cksum a b | cmp - sums; date >> log; sleep 1000'", "client: sleep 2")
        report = self.report("explore", file, "--kinds=crash", "--trials=8", "--jobs=1")
        self.assertEqual(report["trials"], 8)

    def test_a_search_reports_a_setup_that_it_cannot_share(self) -> None:
        reason = "db cannot be copied while it runs or privately maps a file that it has written"
        for program, expected in ("sleep", None), ("./copy", reason):
            file = self.cluster("setup db: cp /bin/sleep copy",
                                f"node db: sh -c '{program} 1000'", "ready db: sleep 1",
                                "client: sleep 2")
            report = self.report("explore", file, "--kinds=freeze", "--trials=4", *ONE_WORLD)
            self.assertEqual(report.get("unshared_setup"), expected)


if __name__ == "__main__":
    unittest.main()
