"""check_tree.py PARTITA [TEST...]. What the tree of files does that calls/ cannot run on Linux."""
import os
import pathlib
import unittest

from case import Case

POWER_LOSS = "sleep 1", "fault crash n1", "fault restart n1", "sleep 1"


class TreeCase(Case):
    def incarnations(self, first: str, second: str,
                     steps: tuple[str, ...] = POWER_LOSS) -> list[str]:
        """Runs `first`, which must sync what it needs, and after a restart runs `second`."""
        pathlib.Path("first.py").write_text(first)
        pathlib.Path("second.py").write_text(second)
        return self.printed(self.servers("""
import mmap, stat
is_first = not os.path.exists('started')
if is_first: os.mkdir('started'), os.sync()
exec(open('first.py' if is_first else 'second.py').read())"""), *steps)


class MachineFiles(TreeCase):
    def test_a_file_keeps_its_identity_when_it_is_first_changed(self) -> None:
        pathlib.Path("a").write_text("old")
        file = self.servers("""
import fcntl
early = os.open('a', os.O_RDONLY)
inode = os.fstat(early).st_ino
fcntl.flock(early, fcntl.LOCK_EX)
late = os.open('a', os.O_WRONLY)
os.write(late, b'newer')
print(os.read(early, 9), os.stat('a').st_ino == inode)
try: fcntl.flock(late, fcntl.LOCK_EX | fcntl.LOCK_NB)
except BlockingIOError: print('locked')""")
        self.assertEqual(self.printed(file), ["b'newer' True", "locked"])
        self.assertEqual(pathlib.Path("a").read_text(), "old")

    def test_removals_and_renames_survive_a_power_loss_and_spare_the_machine(self) -> None:
        os.makedirs("d/inner")
        for name in "d/inner/kept", "d/removed", "d/moved", "d/replaced":
            pathlib.Path(name).write_text(name)
        os.symlink("inner/kept", "d/link")
        show = """
print(*sorted(os.listdir('e')), open('e/alias').read(), open('e/replaced').read())
print(os.path.exists('d'))"""
        lines = self.incarnations(f"""
os.unlink('d/removed'), os.rename('d/moved', 'd/replaced'), os.rename('d/link', 'd/alias')
os.rename('d', 'e'), os.sync()
{show}""", show)
        self.assertEqual(lines, ["alias inner replaced d/inner/kept d/moved", "False"] * 2)
        self.assertEqual(sorted(os.listdir("d")), ["inner", "link", "moved", "removed", "replaced"])

    def test_a_read_only_directory_accepts_the_files_of_the_node(self) -> None:
        os.mkdir("d", 0o555)
        file = self.servers("os.mkdir('d/own'), print(*os.listdir('d'))")
        self.assertEqual(self.printed(file), ["own"])

    def test_a_link_of_the_machine_leads_to_the_simulated_proc(self) -> None:
        os.symlink("/proc/self/stat", "link")
        file = self.servers("print(open('link').read().split()[0] == str(os.getpid()))")
        self.assertEqual(self.printed(file), ["True"])

    def test_the_status_does_not_show_what_changes_on_the_machine(self) -> None:
        os.mkdir("d")
        file = self.servers("print(*os.stat('d'), *os.stat('0.py'), sep='\\n')")
        before = self.printed(file)
        os.rename("d", "other")
        os.makedirs("d/inner")
        os.link("0.py", "d/link")
        self.assertEqual(self.printed(file), before)

    def test_scratch_directories_list_only_the_files_of_the_node(self) -> None:
        os.mkdir("partita.db-extra")
        file = self.servers("""
for directory in '/var/tmp', '/dev/shm':
    os.mkdir(directory + '/own')
    print(*(it for it in os.listdir(directory) if not os.getcwd().startswith(f'{directory}/{it}')))
print(*sorted(os.listdir()))""")
        self.assertEqual(self.printed(file), ["own", "own", "0.py a.cluster"])


class OwnFiles(TreeCase):
    def test_types_links_and_attributes_survive_a_power_loss(self) -> None:
        lines = self.incarnations("""
os.mkdir('d', 0o710), os.mkfifo('d/fifo'), os.symlink('file', 'd/symbolic')
socket.socket(socket.AF_UNIX).bind('d/socket')
file = os.open('d/file', os.O_CREAT | os.O_WRONLY, 0o640)
os.pwrite(file, b'x', 1 << 40), os.link('d/file', 'd/hard'), os.setxattr(file, 'user.a', b'\\0b')
os.utime(file, (1, 2)), os.sync()""", """
print(*(stat.filemode(os.lstat('d/' + it).st_mode) for it in ('.', 'fifo', 'socket', 'hard')))
status = os.stat('d/symbolic')
print(status.st_nlink, status.st_atime, status.st_mtime, os.getxattr('d/hard', 'user.a'))
file = os.open('d/file', os.O_RDONLY)
print(os.lseek(file, 0, os.SEEK_DATA) >> 40, os.read(file, 9), os.fstat(file).st_blocks)""")
        self.assertEqual(lines, ["drwx--x--- prw-r--r-- srwxr-xr-x -rw-r-----",
                                 "2 1.0 2.0 b'\\x00b'", "1 b'x' 8"])

    def test_memory_file_systems_survive_a_kill_but_not_a_power_loss(self) -> None:
        steps = "sleep 1", "fault kill n1", "fault restart n1", *POWER_LOSS
        lines = self.incarnations(
            "os.mkdir('/dev/shm/own'), os.mkdir('/run/own'), os.sync()",
            "print(os.path.exists('/dev/shm/own'), os.path.exists('/run/own'))", steps)
        self.assertEqual(lines, ["True True", "False False"])

    def test_more_files_can_be_open_than_are_kept_in_memory(self) -> None:
        file = self.servers("""
files = [os.open(f'f{it}', os.O_CREAT | os.O_RDWR) for it in range(600)]
for text in b'a', b'ab':
    for it in files: os.write(it, text[-1:]), os.pread(it, 1, 0)
    print({os.pread(it, 9, 0) for it in files})""")
        self.assertEqual(self.printed(file, "sleep 10"), ["{b'a'}", "{b'ab'}"])

    def test_the_order_of_a_listing_follows_the_seed(self) -> None:
        file = self.servers("os.mkdir('d')\nfor it in 'abcdefghij': os.mkdir('d/' + it)\n"
                            "print(*os.listdir('d'))")
        first, again, other = (self.printed(file, seed=it) for it in (1, 1, 2))
        self.assertEqual(first, again)
        self.assertNotEqual(first, other)


class SharedMappings(TreeCase):
    def survivor(self, action: str, steps: tuple[str, ...] = POWER_LOSS) -> list[str]:
        """What a power loss leaves of a durable file `old`, which is mapped as `view`."""
        return self.incarnations(f"""
file = os.open('map', os.O_CREAT | os.O_RDWR)
os.write(file, b'old'), os.fsync(file)
view = mmap.mmap(file, 3)
{action}""", "print(open('map').read())", steps)

    def test_a_store_is_durable_after_any_sync(self) -> None:
        for sync in "view.flush()", "os.fdatasync(file)", "os.sync()", "view.close(), os.sync()":
            with self.subTest(sync):
                self.assertEqual(self.survivor(f"view[:] = b'new'\n{sync}"), ["new"])

    def test_a_store_without_a_sync_is_lost_until_it_is_written_back(self) -> None:
        self.assertEqual(self.survivor("view[:] = b'new'"), ["old"])
        self.assertEqual(self.survivor("view[:] = b'new'", ("sleep 60", *POWER_LOSS)), ["new"])

    def test_a_write_does_not_hide_a_store_to_its_page(self) -> None:
        action = "view[:1] = b'a'\nos.pwrite(file, b'n', 1), os.fsync(file)"
        self.assertEqual(self.survivor(action), ["and"])

    def test_the_stores_of_a_killed_process_reach_the_disk(self) -> None:
        action = """
view.close()
if os.fork() == 0:
    view = mmap.mmap(file, 3)
    view[:] = b'new'
    os.kill(os.getpid(), 9)"""
        self.assertEqual(self.survivor(action, ("sleep 60", *POWER_LOSS)), ["new"])

    def test_stores_count_after_mprotect_has_allowed_them(self) -> None:
        action = """
view.close(), time.sleep(0.1)
libc = ctypes.CDLL(None)
libc.mmap.restype = ctypes.c_void_p
address = ctypes.c_void_p(libc.mmap(None, 3, mmap.PROT_READ, mmap.MAP_SHARED, file, 0))
libc.mprotect(address, 3, mmap.PROT_WRITE), ctypes.memmove(address, b'new', 3), os.fsync(file)"""
        self.assertEqual(self.survivor(action), ["new"])


if __name__ == "__main__":
    unittest.main()
