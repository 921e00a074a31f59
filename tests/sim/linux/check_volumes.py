"""Volumes that several machines have; see docs/programs/images.md."""
import os
import pathlib
import unittest

from cluster_case import write
from image_case import IDLE, POWER_LOSS, ImageCase, compiled, directory, file, script
from seeds import trials_for

# Prints each new state of the volume.
WATCH = """while sleep 0.25; do
    state=$(echo $(cd /v; for it in $(find . ! -type d | sort); do echo $it=$(cat $it); done))
    test "$state" = "$last" || echo "$state"; last=$state
done"""
LOCK = """#include <sys/file.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
int main(int count, char** words) {
    int file = open("/v/lock", O_RDWR | O_CREAT, 0666);
    if (words[1][0] == 'f' ? flock(file, LOCK_EX) : lockf(file, F_LOCK, 0)) return 1;
    fputs("locked\\n", stderr);
    sleep(atoi(words[2]));
    if (count > 3) unlink("/v/lock");
}"""


class VolumeCase(ImageCase):
    def pair(self, first, second, *lines, options="", entries=()):
        """The servers a and b run these scripts. Their set-up ends after a second."""
        return self.machines(
            "node a: /a", "node b: /b", "volume a: data /v", f"volume b: data /v {options}",
            "ready a: true", "ready b: sleep 1", *lines,
            entries=[script("a", f"{first}\n{IDLE}"), script("b", f"{second}\n{IDLE}"), *entries])


class Changes(VolumeCase):
    def test_each_kind_of_change_reaches_the_other_machine(self):
        changes = ["mkdir -p d/e; echo 1 > d/e/f", "echo 2 >> d/e/f; ln d/e/f g; ln -s g h",
                   "mv d x; echo 3 > new; mv new old", "truncate -s 1 g; rm -r x h"]
        for options in "", "--read-only":
            script = "cd /v; sleep 0.1; " + "; ".join("sleep 1; " + it for it in changes)
            cluster = self.pair(script, WATCH, options=options, entries=[file("v/old", "0")])
            self.assertEqual(self.lines(cluster), [
                "b ./old=0", "b ./d/e/f=1 ./old=0", "b ./d/e/f=1 2 ./g=1 2 ./h=1 2 ./old=0",
                "b ./g=1 2 ./h=1 2 ./old=3 ./x/e/f=1 2", "b ./g=1 ./old=3"])

    def test_a_task_prepares_the_volume_of_a_server_with_another_image(self):
        other = self.image(directory("w", uid=5), name="other")
        cluster = self.machines(
            f"image fill: {other}", "volume fill: data /w", "volume a: data /v", "after a: fill",
            "task fill: sh -c 'cp /bin/busybox /w/sh; chown 70 /w; "
            "head -c 3000000 /dev/zero > /w/z'",
            "node a: /v/sh -c 'stat -c %u /v; wc -c < /v/z; touch /v/own; sleep 1000'",
            "user a: shop")
        self.assertEqual(self.lines(cluster, *POWER_LOSS), ["a 70", "a 3000000"] * 2)

    def test_machines_that_mount_one_directory_share_it_but_the_real_one_stays(self):
        write("data/a", "real")
        cluster = self.machines(
            "node a: sh -c 'echo new > /v/a; sleep 1000'", "mount a: data /v",
            "mount f: ./data/ /w",
            "final f: sh -c 'cat /w/a >&2'")
        self.assertEqual(self.lines(cluster), ["f new"])
        self.assertEqual(os.listdir("data"), ["a"])
        self.assertEqual(pathlib.Path("data/a").read_text(), "real\n")

    def test_a_watch_sees_the_change_at_once(self):
        main = compiled("""#include <sys/inotify.h>
            #include <unistd.h>
            int main() {
                char event[999];
                int watch = inotify_init();
                inotify_add_watch(watch, "/v", IN_CLOSE_WRITE);
                return read(watch, event, sizeof event) < 0;
            }""", "-static")
        times = self.account(self.pair("sleep 3; echo 1 > /v/a", "/main; cat /v/a", entries=[main]))
        self.assertEqual([round(it, 1) for it in times["b prints 1"]], [3])


class PowerLosses(VolumeCase):
    ONCE = "test -e /once || { touch /once; sync; sleep 1.1; %s; }"
    CHANGES = ONCE % "cd /v; echo 1 > safe; sync; echo 2 > lost; mv old moved"

    def test_with_one_writer_all_machines_see_what_its_disk_has_lost(self):
        cluster = self.pair(self.CHANGES, WATCH, options="--read-only",
                            entries=[file("v/old", "0")])
        self.assertEqual(self.lines(cluster, *POWER_LOSS), [
            "b ./old=0", "b ./lost=2 ./moved=0 ./safe=1", "b ./old=0 ./safe=1"])
        self.assertNotIn("note:", self.text("run", cluster).replace("note: no data", ""))

    def test_a_reader_that_could_write_does_not_save_unsynced_data(self):
        cluster = self.pair(self.CHANGES, WATCH, entries=[file("v/old", "0")])
        self.assertEqual(self.lines(cluster, *POWER_LOSS), [
            "b ./old=0", "b ./lost=2 ./moved=0 ./safe=1", "b ./old=0 ./safe=1"])
        self.assertIn("no disk fault reaches the volume data, and any sync there covers all",
                      self.text("run", cluster))

    def test_a_change_of_a_machine_that_keeps_its_power_saves_those_before_it(self):
        cluster = self.pair(self.CHANGES + "\necho $(ls /v)", "sleep 2.5; touch /v/while-down",
                            entries=[file("v/old")])
        self.assertEqual(self.lines(cluster, *POWER_LOSS),
                         ["a lost moved safe", "a lost moved safe while-down"])

    def test_a_loss_of_the_changes_of_a_client_is_not_blamed_on_the_programs(self):
        cluster = self.machines(
            "node a: sleep 1000", "volume a: data /v", "volume c: data /v",
            "client c: sh -c 'echo 1 > /v/a; sync; sleep 4; test -s /v/a'")
        self.assertIn("shared volume",
                      self.text("run", cluster, *(f"--with={it}" for it in POWER_LOSS), code=4))

    def test_a_search_finds_a_missing_sync_through_a_reader(self):
        for sync, code in ("", 1), ("sync /v/new; ", 0):
            writer = self.ONCE % f"echo 1 > /v/new; {sync}mv /v/new /v/a; sync /v"
            cluster = self.machines(
                f"node a: sh -c '{writer}; sleep 1000'", "ready a: test -e /once",
                "volume a: data /v", "volume f: data /v",
                "final f: sh -c 'test ! -e /v/a || test -s /v/a'", "faults: crash")
            self.partita("explore", cluster, f"--trials={trials_for(code, 200)}", "--no-save",
                         code=code)


class Locks(VolumeCase):
    def test_a_lock_excludes_the_other_machine_until_it_ends(self):
        main = compiled(LOCK, "-static")
        for words in "flock 3", "range 3", "flock 3 unlink":
            times = self.account(self.pair(f"/main {words}", f"sleep 1; /main {words}",
                                           entries=[main]))
            self.assertEqual([round(times[f"{it} prints locked"][0]) for it in "ab"], [0, 3])

    def test_a_power_loss_ends_the_locks_of_a_machine(self):
        cluster = self.pair("test -e /v/lock || /main flock 1000", "sleep 1; /main flock 1",
                            entries=[compiled(LOCK, "-static")])
        self.assertEqual(self.lines(cluster, *POWER_LOSS), ["a locked", "b locked"])

    def test_a_fifo_of_another_machine_makes_the_trial_inconclusive(self):
        text = self.text("run", self.pair("mkfifo /v/f; cat /v/f", "sleep 2; echo > /v/f"), code=4)
        self.assertIn("/v/f is a socket or a FIFO of another machine", text)


if __name__ == "__main__":
    unittest.main()
