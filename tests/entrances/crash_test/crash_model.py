"""The states that a crash of programs/file_steps.py can leave; see docs/programs/disks.md.

It tries every subset of unsynced sectors, sizes and names before each step and at the end, and
shares no code with Partita.
"""
import copy
import dataclasses
import itertools
import random
import sys
from collections.abc import Iterator

SECTOR, BLOCK = 512, 4096
NAMES = "a", "b", "c"
FIRST_FILES = {"a": b"o" * 5000}
# What has been printed, and the content of each of NAMES or None.
State = tuple[str, tuple[bytes | None, ...]]


@dataclasses.dataclass(frozen=True)
class Change:
    number: int
    verb: str  # name, write or truncate
    inode: int
    old: str | None = None
    new: str | None = None
    replaces: bool = False
    sectors: range = range(1)
    content: bytes = b""  # of the whole file afterwards
    old_size: int = 0

    def blocks(self) -> range:
        return range(self.sectors[0] * SECTOR // BLOCK, self.sectors[-1] * SECTOR // BLOCK + 1)


@dataclasses.dataclass
class Disk:
    names: dict[str, int]
    files: dict[int, bytes]

    def store(self, inode: int, content: bytes, start: int, end: int) -> None:
        piece = content[start:end]
        if piece:
            old = self.files.get(inode, b"").ljust(start, b"\0")
            rest = old[start + len(piece):]
            zeros = min(len(rest), end - start - len(piece))
            self.files[inode] = old[:start] + piece + bytes(zeros) + rest[zeros:]

    def apply(self, change: Change, unit: int = SECTOR) -> None:
        if change.verb == "name":
            if change.old and self.names.get(change.old) == change.inode:
                del self.names[change.old]
            if change.new:
                self.names[change.new] = change.inode
        elif change.verb == "write":
            start, end = change.sectors.start * SECTOR, change.sectors.stop * SECTOR
            self.store(change.inode, change.content, start - start % unit, end + -end % unit)
        else:
            size = len(change.content)
            self.files[change.inode] = self.files.get(change.inode, b"")[:size].ljust(size, b"\0")

    def contents(self) -> tuple[bytes | None, ...]:
        return tuple(self.files.get(self.names[it], b"") if it in self.names else None
                     for it in NAMES)


def has_block(disk: Disk, inode: int, block: int) -> bool:
    """No step writes zeros."""
    return any(disk.files.get(inode, b"")[block * BLOCK:(block + 1) * BLOCK])


def has_new_block(disk: Disk, write: Change) -> bool:
    return not all(has_block(disk, write.inode, block) for block in write.blocks())


def end_of(write: Change) -> int:
    return min(write.blocks().stop * BLOCK, len(write.content))


def extend(disk: Disk, inode: int, size: int) -> None:
    disk.files[inode] = disk.files.get(inode, b"").ljust(size, b"\0")


def commit(disk: Disk, pending: list[Change], last: int) -> list[Change]:
    """Returns the changes that are still pending. A file that replaces another gets its size."""
    names = [it for it in pending if it.verb == "name" and it.number <= last]
    for change in names:
        extend(disk, change.inode, max(
            (end_of(it) for it in pending
             if change.replaces and it.verb == "write" and it.inode == change.inode
             and it.number < change.number and has_new_block(disk, it)), default=0))
        disk.apply(change)
    return [it for it in pending if it not in names]


def subsets(items: list) -> Iterator[list]:
    for bits in itertools.product((False, True), repeat=len(items)):
        yield list(itertools.compress(items, bits))


def sizes_of(write: Change, writes: list[Change]) -> set[int]:
    """Writeback records the end of a block that it writes, or the size of the file."""
    ends = {(block + 1) * BLOCK for it in writes if it.inode == write.inode
            for block in it.blocks()}
    return {it for it in ends | {len(write.content)} if write.old_size < it <= len(write.content)}


def with_sizes_and_data(disk: Disk, writes: list[Change], first_lost: int,
                        rules: str) -> Iterator[Disk]:
    """Each file gets any of its sizes, and any sectors. On ext4, a size or a new block needs all
    earlier names, and such a block appears as a whole."""
    inodes = sorted({it.inode for it in writes})
    choices = [{0}.union(*(sizes_of(it, writes) for it in writes
                           if it.inode == inode and it.number < first_lost)) for inode in inodes]
    sectors = [(it, each) for it in writes for each in it.sectors]
    for sizes, parts in itertools.product(itertools.product(*choices), subsets(sectors)):
        state = Disk(disk.names, dict(disk.files))
        for inode, size in zip(inodes, sizes):
            extend(state, inode, size)
        for write, sector in parts:
            is_new = rules == "ext4" and not has_block(state, write.inode, sector * SECTOR // BLOCK)
            if is_new and write.number > first_lost:
                continue
            unit = BLOCK if is_new else SECTOR
            start = sector * SECTOR // unit * unit
            size = len(state.files[write.inode])
            state.store(write.inode, write.content[:size].ljust(size, b"\0"), start, start + unit)
        yield state


def ext4_losses(durable: Disk, pending: list[Change]) -> Iterator[Disk]:
    for first_lost in [it.number for it in pending if it.verb == "name"] + [sys.maxsize]:
        disk = copy.deepcopy(durable)
        writes = [it for it in commit(disk, pending, first_lost - 1) if it.verb == "write"]
        yield from with_sizes_and_data(disk, writes, first_lost, "ext4")


def posix_losses(durable: Disk, pending: list[Change]) -> Iterator[Disk]:
    for parts in subsets([(it, sector) for it in pending for sector in it.sectors]):
        disk = Disk(dict(durable.names), dict(durable.files))
        for change, sector in parts:
            disk.apply(dataclasses.replace(change, sectors=range(sector, sector + 1)))
        yield disk
        if all(change.verb != "write" for change, _ in parts):
            writes = [it for it in pending if it.verb == "write"]
            yield from with_sizes_and_data(disk, writes, sys.maxsize, "posix")


class Machine:
    def __init__(self, rules: str) -> None:
        self.rules = rules
        self.visible = Disk({name: index for index, name in enumerate(FIRST_FILES)},
                            dict(enumerate(FIRST_FILES.values())))
        self.durable = copy.deepcopy(self.visible)
        self.pending: list[Change] = []
        self.numbers = itertools.count(len(NAMES))
        self.printed = ""

    def parts(self) -> list[tuple[int, int]]:
        return [(it.number, sector) for it in self.pending for sector in it.sectors]

    def power_losses(self) -> Iterator[State]:
        losses = ext4_losses if self.rules == "ext4" else posix_losses
        return ((self.printed, it.contents()) for it in losses(self.durable, self.pending))

    def kill(self) -> State:
        return self.printed, self.visible.contents()

    def written(self, name: str, offset: int, size: int, letter: str) -> bytes:
        old = self.visible.files.get(self.visible.names[name], b"").ljust(offset, b"\0")
        return old[:offset] + letter.encode() * size + old[offset + size:]

    def cut_writes(self, name: str, offset: int, size: int, letter: str) -> Iterator[State]:
        for end in range(offset - offset % BLOCK + BLOCK, offset + size, BLOCK):
            disk = copy.deepcopy(self.visible)
            disk.files[disk.names[name]] = self.written(name, offset, end - offset, letter)
            yield self.printed, disk.contents()

    def sync(self, name: str) -> None:
        inode = self.visible.names.get(name)
        own = [it for it in self.pending
               if (it.verb == "name" if name == "." else it.verb != "name" and it.inode == inode)]
        if self.rules == "ext4":
            # The journal is certain only up to the last change that the file needs.
            needed = [it.number for it in self.pending if name == "." or (it.inode == inode and (
                it.verb == "name" or has_new_block(self.durable, it)
                or end_of(it) > len(self.durable.files.get(inode, b""))))]
            self.pending = commit(self.durable, self.pending, max(needed, default=0))
        for change in own:
            if change in self.pending:
                self.durable.apply(change, BLOCK if self.rules == "ext4" else SECTOR)
                self.pending.remove(change)

    def perform(self, verb: str, name: str, *words) -> None:
        if verb == "print":
            self.printed += name
            return
        if verb == "fsync":
            return self.sync(name)
        number = next(self.numbers)
        inode = self.visible.names.get(name, number)
        if verb == "write":
            offset, size, _ = words
            sectors = range(offset // SECTOR, (offset + size - 1) // SECTOR + 1)
            change = Change(number, verb, inode, sectors=sectors,
                            content=self.written(name, *words),
                            old_size=len(self.visible.files.get(inode, b"")))
        elif verb == "truncate":
            change = Change(number, verb, inode, content=bytes(words[0]))
        else:
            old, new = {"create": (None, name), "remove": (name, None)}.get(verb, (name, *words))
            change = Change(number, "name", inode, old, new, new in self.visible.names)
        self.visible.apply(change)
        self.pending.append(change)


def states_of(steps: list[list], rules: str) -> tuple[set[State], set[State]]:
    """Returns all states, and those of kills."""
    machine = Machine(rules)
    losses, kills = set(), set()
    for verb, *words in steps:
        losses.update(machine.power_losses())
        kills.add(machine.kill())
        if verb == "write":
            kills.update(machine.cut_writes(*words))
        machine.perform(verb, *words)
        kills.add(machine.kill())
    return losses | kills | set(machine.power_losses()), kills


def random_steps(seed: int, rules: str, count: int = 7, parts_max: int = 5) -> list[list]:
    """Writes overwrite, append, leave holes and cross blocks. Letters repeat, so states do."""
    draw = random.Random(seed)
    machine = Machine(rules)
    steps: list[list] = []
    while len(steps) < count:
        present = sorted(machine.visible.names)
        name, other = draw.choice(present or NAMES), draw.choice(NAMES)
        size = len(machine.visible.files.get(machine.visible.names.get(name, -1), b""))
        write = ["write", name, draw.choice([0, 500, 4000, size, size, 9000]),
                 draw.choice([10, 200, 600]), draw.choice("oxy")]
        step = draw.choice([write] * 5 + [["create", other]] * 2 + [
            ["rename", name, other], ["remove", name], ["fsync", name], ["fsync", "."],
            ["print", f"{len(steps)}\n"]])
        if step[0] == "create":
            is_valid = other not in present
        else:
            is_valid = bool(present) and step[1:] != [name, name]
        if is_valid and step[0] != "fsync" and len(machine.parts()) >= parts_max:
            step = ["fsync", draw.choice([*present, "."])]
        if is_valid:
            machine.perform(*step)
            steps.append(step)
    return steps
