"""The states that a crash of programs/file_steps.py can leave, by the rules of docs/disks.md.

It tries every subset of unsynced sectors and names before each step and at the end, and
shares no code with Partita.
"""
import copy
import dataclasses
import itertools
import random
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


def posix_loss(disk: Disk, pending: list[Change], kept: set[tuple[int, int]]) -> None:
    for change in pending:
        for sector in change.sectors:
            if (change.number, sector) in kept:
                disk.apply(dataclasses.replace(change, sectors=range(sector, sector + 1)))


def commit(disk: Disk, pending: list[Change], last: int) -> list[Change]:
    """Returns the changes that are still pending."""
    for change in [it for it in pending if it.verb == "name" and it.number <= last]:
        data = [it for it in pending if change.replaces and it.verb == "write"
                and it.inode == change.inode and it.number < change.number]
        for each in [*data, change]:
            disk.apply(each, BLOCK)
        pending = [it for it in pending if it not in [*data, change]]
    return pending


def has_block(disk: Disk, inode: int, block: int) -> bool:
    """No step writes zeros."""
    return any(disk.files.get(inode, b"")[block * BLOCK:(block + 1) * BLOCK])


def ext4_loss(disk: Disk, pending: list[Change], kept: set[tuple[int, int]]) -> None:
    def is_overwrite(it: Change) -> bool:
        end = min(it.blocks().stop * BLOCK, len(it.content))
        return (end <= len(disk.files.get(it.inode, b""))
                and all(has_block(disk, it.inode, block) for block in it.blocks()))

    numbers = {number for number, _ in kept}
    committed = [it.number for it in pending
                 if it.number in numbers and (it.verb == "name" or not is_overwrite(it))]
    writes = [it for it in commit(disk, pending, max(committed, default=0)) if it.verb == "write"]
    sizes = {it.inode: len(disk.files.get(it.inode, b"")) for it in writes}
    for write in writes:
        size = sizes[write.inode]
        # A kept append brings all earlier writes from the last old block up to its own.
        last_appended = max((sector * SECTOR // BLOCK for it in writes for sector in it.sectors
                             if it.inode == write.inode and it.number >= write.number
                             and (it.number, sector) in kept
                             and min((sector + 1) * SECTOR, len(it.content)) > size), default=-1)
        for block in write.blocks():
            sectors = [it for it in write.sectors
                       if it * SECTOR // BLOCK == block and (write.number, it) in kept]
            if size // BLOCK <= block <= last_appended or (
                    sectors and not has_block(disk, write.inode, block)):
                disk.store(write.inode, write.content, block * BLOCK, (block + 1) * BLOCK)
            for sector in sectors:
                disk.store(write.inode, write.content, sector * SECTOR, (sector + 1) * SECTOR)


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
        parts = self.parts()
        for bits in itertools.product((False, True), repeat=len(parts)):
            disk = Disk(dict(self.durable.names), dict(self.durable.files))
            lose = ext4_loss if self.rules == "ext4" else posix_loss
            lose(disk, self.pending, set(itertools.compress(parts, bits)))
            yield self.printed, disk.contents()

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
        if self.rules == "ext4" and (name == "." or any(it.inode == inode for it in self.pending)):
            self.pending = commit(self.durable, self.pending, next(self.numbers))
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
                            content=self.written(name, *words))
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


def random_steps(seed: int, rules: str, count: int = 7, parts_max: int = 7) -> list[list]:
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
