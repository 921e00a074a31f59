"""check_cut_writes.py PARTITA [TEST...]: SIGKILL during a write of several pages."""
import unittest

from case import Case

PAGE = 4096
MEBIBYTE = 1 << 20


class CutWriteCase(Case):
    def writer(self, write: str) -> str:
        """Prints the number of bytes that its first start has written to the file `f`."""
        return self.servers(f"""
if os.path.exists('f'): print(open('f', 'rb').read().count(b'a'))
else:
    file = os.open('f', os.O_CREAT | os.O_RDWR)
    {write}""")

    def written(self, write: str, line: str) -> int:
        count, = self.printed(self.writer(write), line, "sleep 1")
        return int(count)


class Schedules(CutWriteCase):
    def test_a_write_ends_at_a_page_of_the_file(self) -> None:
        write = f"os.pwrite(file, b'a' * {4 * PAGE - 100}, 100)"
        for pages, count in (("0", 0), ("1", PAGE - 100), ("half", 2 * PAGE - 100),
                             ("4", 4 * PAGE - 100)):
            line = f"kill n1 at write f #1 pages {pages} for 1ms"
            self.assertEqual(self.written(write, line), count, pages)

    def test_only_pages_ends_a_call_that_has_several_sites(self) -> None:
        write = f"os.write(file, b'a' * {3 * MEBIBYTE})"
        self.assertEqual(self.written(write, "kill n1 at write f #2 for 1ms"), 3 * MEBIBYTE)
        self.assertEqual(self.written(write, "kill n1 at write f #2 pages 1 for 1ms"),
                         MEBIBYTE + PAGE)

    def test_a_copy_that_is_cut_does_not_go_on(self) -> None:
        source = f"source = os.memfd_create('a'); os.pwrite(source, b'a' * {4 * PAGE}, 0); "
        line = "kill n1 at write f #1 pages 1 for 1ms"
        self.assertEqual(self.written(source + f"os.sendfile(file, source, 0, {4 * PAGE})", line),
                         PAGE)

    def test_stores_through_a_mapping_and_direct_writes_stay_whole(self) -> None:
        size = 4 * PAGE
        for write in (f"os.ftruncate(file, {size}); view = mmap.mmap(file, {size}); "
                      f"view.write(b'a' * {size}); view.flush()",
                      f"view = mmap.mmap(-1, {size}); view.write(b'a' * {size}); "
                      "os.write(os.open('f', os.O_RDWR | os.O_DIRECT), view)"):
            line = "kill n1 at write f #1 pages 1 for 1ms"
            self.assertEqual(self.written("import mmap; " + write, line), size)

    def test_bad_lines_are_refused(self) -> None:
        file = self.writer("pass")
        for words in "pages", "pages some", "pages 1 for", "pages 1 by 1s", "pages 1 for 0s":
            self.partita("run", file, f"--with=kill n1 at write f #1 {words}", code=2)
        self.partita("run", file, "--with=kill n1 at sync f #1 pages 1", code=2)


class Searches(CutWriteCase):
    def store(self) -> str:
        return self.servers(f"""
file = os.open('f', os.O_CREAT | os.O_RDWR)
if len(set(os.read(file, {8 * PAGE}))) > 1: sys.exit('torn')
for letter in b'ab': os.pwrite(file, bytes([letter]) * {8 * PAGE}, 0), os.fsync(file)""")

    def test_both_searches_find_the_torn_write(self) -> None:
        for words in (("exhaust", "--with=sleep 1", "--kinds=kill=1:100ms"),
                      ("explore", "--kinds=kill")):
            text = self.partita(words[0], self.store(), *words[1:], "--jobs=1", code=1)
            self.assertRegex(text, r"kill n1 at write f #\d pages ")

    def test_such_a_failure_needs_no_power_loss(self) -> None:
        text = self.partita("explore", self.store(), "--kinds=crash,writeback", "--jobs=1", code=1)
        self.assertIn("needs no power loss", text)


if __name__ == "__main__":
    unittest.main()
