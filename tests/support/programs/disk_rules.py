"""disk_rules.py CASE changes files in the working directory; `disk_rules.py show` lists them."""
import ctypes
import itertools
import mmap
import os
import pathlib
import sys
import time
from typing import Callable

LIBC = ctypes.CDLL(None)
PUNCH_HOLE_AND_KEEP_SIZE = 3
WAIT_BEFORE, WRITE, WAIT_AFTER = 1, 2, 4  # the flags of sync_file_range
BLOCK = 4096
# Each case, and what `show` prints after a power loss.
CASES: dict[str, tuple[Callable[[], None], str]] = {}


def leaves(files: str) -> Callable[[Callable[[], None]], None]:
    def register(case: Callable[[], None]) -> None:
        CASES[case.__name__] = case, files
    return register


def write(path: str, data: bytes, flags: int = 0) -> int:
    file = os.open(path, os.O_CREAT | os.O_RDWR | flags, 0o644)
    os.write(file, data)
    return file


def old_file(size: int = 3) -> None:
    file = write("f", b"o" * size)
    LIBC.syncfs(file)
    os.close(file)


def write_directly(path: str, letter: bytes) -> int:
    block = mmap.mmap(-1, BLOCK)  # is aligned
    block.write(letter * BLOCK)
    file = os.open(path, os.O_CREAT | os.O_RDWR | os.O_DIRECT, 0o644)
    os.write(file, block)
    return file


def sync_range(file: int, offset: int, size: int, flags: int) -> None:
    assert LIBC.sync_file_range(file, ctypes.c_long(offset), ctypes.c_long(size), flags) == 0


def commit() -> None:
    time.sleep(0.3)  # a real commit can overtake writeback that has only just started
    os.fsync(os.open(".", os.O_RDONLY))


@leaves("d/ d/f=a1 e=")
def fsync_commits_all_names() -> None:
    os.mkdir("d")
    write("e", b"e")
    os.fsync(write("d/f", b"a"))


@leaves("f=a1")
def fdatasync_commits_a_new_file() -> None:
    os.fdatasync(write("f", b"a"))


@leaves("f=n3")
def fdatasync_commits_no_overwrite_or_rename() -> None:
    old_file()
    os.rename("f", "g")
    os.fdatasync(write("g", b"nnn"))


@leaves("g=o3")
def fsync_commits_a_rename() -> None:
    old_file()
    os.rename("f", "g")
    os.fsync(os.open("g", os.O_RDONLY))


@leaves("f=o3")
def fsync_of_an_unchanged_file_commits_nothing() -> None:
    old_file()
    write("e", b"")
    os.fsync(os.open("f", os.O_RDONLY))


@leaves("d/ e=")
def fsync_of_any_directory_commits() -> None:
    os.mkdir("d")
    commit()
    write("e", b"e")
    os.fsync(os.open("d", os.O_RDONLY))


@leaves("")
def a_young_name_is_lost() -> None:
    write("f", b"a")
    time.sleep(2)


@leaves("f=")
def a_name_is_durable_after_5_seconds() -> None:
    write("f", b"a")
    time.sleep(8)  # the real timer can be more than a second late


@leaves("f=n3")
def a_replacing_rename_waits_for_the_data() -> None:
    old_file()
    os.close(write("new", b"nnn"))
    os.rename("new", "f")
    commit()


@leaves("f=")
def another_rename_does_not() -> None:
    os.close(write("new", b"nnn"))
    os.rename("new", "f")
    commit()


@leaves("f=n2")
def closing_a_truncated_file_writes_it() -> None:
    old_file()
    os.close(write("f", b"nn", os.O_TRUNC))
    commit()


@leaves("f=")
def a_truncated_file_that_is_open_is_empty() -> None:
    old_file()
    write("f", b"nn", os.O_TRUNC)
    commit()


@leaves("f=_10000 g=_10000")
def a_new_size_is_committed_without_the_data() -> None:
    os.posix_fallocate(write("f", b""), 0, 10000)
    os.ftruncate(write("g", b"a"), 10000)
    commit()


@leaves("f=_4096o1904")
def a_hole_is_committed() -> None:
    old_file(6000)
    LIBC.fallocate(write("f", b""), PUNCH_HOLE_AND_KEEP_SIZE, ctypes.c_long(0), ctypes.c_long(4096))
    commit()


@leaves("f=n2o1")
def msync_writes_a_mapping() -> None:
    old_file()
    view = mmap.mmap(write("f", b""), 3)
    view[:2] = b"nn"
    view.flush()


@leaves("f=o3 g=o3 l->f")
def links_are_committed() -> None:
    old_file()
    os.link("f", "g")
    os.symlink("f", "l")
    commit()


@leaves("e=n4096 f=n4096")
def a_commit_includes_direct_writes() -> None:
    old_file(BLOCK)
    write_directly("e", b"n")
    write_directly("f", b"n")
    commit()


@leaves("f=")
def a_direct_append_needs_the_commit() -> None:
    old_file(0)
    write_directly("f", b"n")


@leaves("f=n4096 g=o1")
def any_sync_flushes_a_direct_overwrite() -> None:
    other = write("g", b"o")
    old_file(BLOCK)
    write_directly("f", b"n")
    os.fdatasync(other)


@leaves("e=n2 f=n3 g=n1")
def a_commit_includes_awaited_ranges() -> None:
    old_file()
    sync_range(write("e", b"nn"), 0, 0, WRITE | WAIT_AFTER)
    sync_range(write("f", b"nnn"), 0, 0, WAIT_BEFORE | WRITE | WAIT_AFTER)
    later = write("g", b"n")
    sync_range(later, 0, 0, WRITE)
    sync_range(later, 0, 0, WAIT_BEFORE)
    commit()


@leaves("e= f=")
def a_wait_covers_only_its_range_and_starts_nothing() -> None:
    sync_range(write("e", b"n"), 0, 0, WAIT_BEFORE | WAIT_AFTER)
    sync_range(write("f", b"n"), 1 << 24, BLOCK, WRITE | WAIT_AFTER)
    commit()


def describe(path: pathlib.Path) -> str:
    """Content is shown as runs of equal bytes, with `_` for zero."""
    if path.is_symlink():
        return f"{path}->{path.readlink()}"
    if path.is_dir():
        return f"{path}/"
    runs = itertools.groupby(path.read_text().replace("\0", "_"))
    return f"{path}=" + "".join(f"{byte}{len(list(run))}" for byte, run in runs)


def show() -> None:
    print("files:", *map(describe, sorted(pathlib.Path().rglob("*"))))


if __name__ == "__main__":
    (show if sys.argv[1] == "show" else CASES[sys.argv[1]][0])()
