"""Machines from images (docs/programs/images.md). check_podman.py compares some with Linux."""
import json
import os
import pathlib
import shutil
import subprocess
import unittest

from case import PARTITA
from cluster_case import write
from image_case import (IDLE, KILL, POWER_LOSS, ImageCase, busybox, compiled, directory, file,
                        link, program, script, write_image)


class Settings(ImageCase):
    def test_the_image_gives_variables_user_directory_and_command(self):
        cluster = self.machines(
            "node a:", "env a: B=own dotted.name=1", "node b: other", "entrypoint c: /show new",
            "node c:", "user c: 5:mail", "container c: --workdir=/made/here --group-add=staff",
            entries=[script("show", f'echo $* $A $B $HOME $PWD $(id -u) $(id -G) $TZ\n{IDLE}')],
            Entrypoint=["/show"], Cmd=["usual"], Env=["A=1", "B=2"], User="shop", WorkingDir="/tmp")
        self.assertEqual(self.lines(cluster), [
            "a usual 1 own /home/shop /tmp 70 71 50", "b other 1 2 /home/shop /tmp 70 71 50",
            "c new 1 2 / /made/here 5 8 50"])

    def test_no_file_of_the_computer_is_visible_and_owners_count(self):
        self.assertEqual(self.output(
            "ls -d /usr /simulated server.py 2>/dev/null; cat /secret; touch /etc/new; cat /own",
            entries=[file("secret", mode=0o600), file("own", "mine\n", mode=0o400, uid=70)],
            User="shop"),
            ["cat: can't open '/secret': Permission denied", "touch: /etc/new: Permission denied",
             "mine"])

    def test_limits_and_capabilities(self):
        self.assertEqual(
            self.output("ulimit -n; ulimit -Hn; chown 5 /tmp",
                        "container a: --ulimit=nofile=100:200 --cap-drop=CHOWN"),
            ["100", "200", "chown: /tmp: Operation not permitted"])

    def test_the_date_follows_that_of_the_image_unless_it_is_set(self):
        for lines, date in ([], "2031-05-06"), (["date: 2025-01-01"], "2025-01-01"):
            self.assertEqual(self.output("date +%F", *lines, created="2031-05-06T07:08:09.1Z"),
                             [date])

    def test_one_static_program_needs_nothing_else(self):
        main = compiled('#include <stdio.h>\nint main() { fputs("alone\\n", stderr); }', "-static")
        cluster = self.cluster("image: " + write_image("image", [main], Cmd=["/main"]), "client c:")
        self.assertEqual(self.lines(cluster), ["c alone"])

    def test_a_program_for_musl_finds_its_loader_and_other_machines(self):
        main = compiled("""#include <netdb.h>
            #include <arpa/inet.h>
            #include <stdio.h>
            int main() { fprintf(stderr, "%s\\n", inet_ntoa(
                *(struct in_addr*)gethostbyname("a")->h_addr_list[0])); }""", compiler="musl-gcc")
        loader = program("lib/ld-musl-x86_64.so.1", "/lib/ld-musl-x86_64.so.1")
        cluster = self.machines("node a: sleep 1000", "client c: /main", entries=[main, loader])
        self.assertEqual(self.lines(cluster), ["c 10.0.0.1"])

    def test_mistakes_name_their_lines(self):
        for lines, reason in [
                (["node a: python3"], ':3: no program "python3" in PATH in the image'),
                (["node a:"], ":3: expected a command, because the image has none"),
                (["node a: sh", "user a: daemon"], 'no user "daemon" in the image'),
                (["node a: sh", "tmpfs b: /x"], ':4: unknown host "b"'),
                (["node a: sh", "tmpfs a: /proc/x"], ":4: found \"/proc/x\", expected an absolute"),
                (["node a: sh", "mount a: absent /x"], ':4: no file or directory "absent"'),
                (["node a: sh", "tmpfs a: /x", "volume a: /x/"], ":5: line 4 has a mount at"),
                (["node a: sh", "volume a: v /x", "volume a: v /y"], ":5: the volume v is mounted"),
                (["node a: sh", "container a: --init=1"], ':4: found "--init=1", expected --init')]:
            self.assertIn(reason, self.refusal("run", self.machines(*lines)))
        self.assertIn("needs a line `image a: REFERENCE`",
                      self.refusal("run", self.cluster("node a: sh", "tmpfs a: /x")))


class ProcessOne(ImageCase):
    def test_each_start_has_the_same_ids_and_finds_its_old_files_in_run(self):
        text = "sh -c 'echo $PPID $$' & wait; cat /run/pid 2>/dev/null; echo $$ > /run/pid; sync"
        for steps in KILL, POWER_LOSS:
            self.assertEqual(self.output(text, steps=steps), ["1 7", "1 7", "1"])

    def test_signals_without_a_handler_do_nothing_to_it(self):
        text = "kill 1; kill -9 1; kill -STOP 1; echo alive > /proc/1/fd/2"
        self.assertEqual(self.output(text), ["alive"])
        account = self.account(self.machines("node a: sleep 1000"), "fault stop a", "sleep 20")
        killed = next(times for line, times in account.items() if "SIGKILL" in line)
        self.assertAlmostEqual(killed[0] - account["fault stop a"][0], 10, places=1)

    def test_it_becomes_the_parent_of_orphans(self):
        text = "(sleep 9 & echo $! > /tmp/pid); cut -d' ' -f4 /proc/$(cat /tmp/pid)/stat"
        self.assertEqual(self.output(text), ["1"])

    def test_behind_an_init_it_is_an_ordinary_process(self):
        cluster = self.machines("node a: sleep 1000", "container a: --init")
        self.assertIn("a was killed by SIGTERM", self.account(cluster, "fault stop a", "sleep 1"))

    def test_stop_sends_the_signal_of_the_image(self):
        text = ("trap 'echo quit; exit' QUIT; trap 'echo usr1' USR1; "
                "while :; do sleep 1 & wait; done")
        steps = ["fault stop a", "sleep 3"]
        self.assertEqual(self.output(text, steps=steps, StopSignal="SIGQUIT"), ["quit"])
        self.assertEqual(self.output(text, "container a: --stop-signal=USR1", steps=steps),
                         ["usr1"])

    def test_abort_is_not_taken_for_a_memory_error(self):
        main = compiled("#include <stdlib.h>\nint main() { abort(); }", "-static")
        self.assertIn("killed by SIGABRT",
                      self.text("run", self.machines("client: /main", entries=[main]), code=1))

    def test_a_new_start_has_no_ports_in_time_wait(self):
        main = compiled("""#include <netinet/in.h>
            #include <unistd.h>
            int main() {
                struct sockaddr_in address = {AF_INET, htons(7)};
                int server = socket(AF_INET, SOCK_STREAM, 0);
                if (bind(server, (void*)&address, sizeof address) || listen(server, 1)) return 1;
                for (;;) close(accept(server, 0, 0));
            }""", "-static")
        cluster = self.machines("node a: /main", "client: sh -c 'sleep 0.5 | nc a 7'",
                                entries=[main])
        self.lines(cluster, *KILL)


class Names(ImageCase):
    def test_aliases_and_addresses(self):
        text = ("hostname; tail -n 2 /etc/hosts\nfor name in b other both; do\n"
                "echo $(nslookup -type=a $name 127.0.0.11 | sed -n 's/^Address: //p'); done\n"
                "sleep 1; nc 172.20.5.9 7")
        self.assertEqual(self.output(
            text, "node b: sh -c 'while :; do echo hello | nc -l -p 7; done'", "alias a: both",
            "alias b: Other both", "address b: 172.20.5.9",
            "container a: --hostname=own --add-host=mail=10.1.1.1"),
            ["own", "10.1.1.1\\tmail", "172.20.5.2\\town", "172.20.5.9", "172.20.5.9",
             "172.20.5.2 172.20.5.9", "hello"])


class Mounts(ImageCase):
    def test_changes_never_reach_the_real_files(self):
        write("data/a", "real")
        write("data/b", "real")
        write("single", "real")
        text = ("echo $(cat /d/* /etc/single); echo new | tee /d/a /d/c > /etc/single; "
                "rm -f /d/b; sync")
        self.assertEqual(
            self.output(text, "mount a: data /d", "mount a: single /etc/single", steps=POWER_LOSS),
            ["real real real", "new new new"])
        self.assertEqual({it.read_text() for it in [*pathlib.Path("data").iterdir(),
                                                    pathlib.Path("single")]}, {"real\n"})
        self.assertEqual(sorted(os.listdir("data")), ["a", "b"])

    def test_a_mount_is_a_file_system_of_its_own_after_a_power_loss_too(self):
        write("data/a", "real")
        text = ("touch /v/a /ro/a /new; sync; ln /v/a /tmp/a; rm -f /v/a; rmdir /v; "
                "grep -q ' /v ' /proc/mounts && cat /run/secrets/key")
        self.assertEqual(self.output(
            text, "volume a: /v", "mount a: data /ro --read-only", "container a: --read-only",
            "tmpfs a: /tmp", "file a: /var/run/secrets/key $'two\\nlines\\n'",
            entries=[directory("run"), link("var/run", "/run")], steps=POWER_LOSS), [
            "touch: /ro/a: Read-only file system", "touch: /new: Read-only file system",
            "ln: /tmp/a: Invalid cross-device link", "rmdir: '/v': Read-only file system",
            "two", "lines"] * 2)

    def test_a_volume_starts_with_the_files_of_the_image_and_loses_what_is_not_synced(self):
        text = "echo $(stat -c %u /v) $(ls /v /e); echo 1 > /v/new"
        lines = self.output(
            text, "volume a: data /v", "volume a: /e --empty",
            entries=[directory("v", uid=70), file("v/old"), file("e/old")],
            steps=["fault kill a", "fault restart a", "sleep 1"])
        self.assertEqual(lines, ["70 /e: /v: old", "70 /e: /v: new old"])

    def test_memory_is_empty_at_each_start(self):
        text = "echo $(ls /t /dev/shm /t/v); mkdir /t/d; touch /t/d/a /dev/shm/b /t/v/stays"
        for steps in KILL, POWER_LOSS:
            self.assertEqual(self.output(text, "tmpfs a: /t", "volume a: /t/v", steps=steps),
                             ["/dev/shm: /t: v /t/v:", "/dev/shm: /t: v /t/v: stays"])


STORE = """set -e; if test -e /data/done; then test -s /data/value || exit 3; fi
sleep 35; if ! test -e /data/done; then echo 1 > /data/value; {sync}touch /data/done; fi; sync /data
""" + IDLE
RACE = """#include <pthread.h>
#include <assert.h>
volatile int count;
void* add_one(void* unused) { count = count + 1; return unused; }
int main() {
    pthread_t other;
    pthread_create(&other, 0, add_one, 0);
    add_one(0);
    pthread_join(other, 0);
    assert(count == 2);
}"""


class Counterexamples(ImageCase):
    def store(self, sync=""):
        return self.machines("node a: /main", "volume a: /data", "mount a: settings /settings",
                             entries=[script("main", "cat /settings\n" + STORE.format(sync=sync))])

    def test_a_bug_is_found_replayed_anywhere_and_fixed_by_a_rebuild(self):
        write("settings", "a")
        report = self.report("explore", self.store(), code=1)
        self.assertIn("no data was checked", report["notes"][0])
        identity = report["counterexamples"][0]
        stored = self.partita("corpus", "show", identity)
        self.assertRegex(stored, r"images: a sha256:\w{64}")
        self.assertNotIn("/bin/", "".join(it for it in stored.splitlines() if "input files" in it))

        shutil.copytree(".", "copy/deeper", ignore=shutil.ignore_patterns("cache", "copy"),
                        copy_function=shutil.copy)
        shutil.copy(PARTITA, "partita")
        # Root replays it as another user.
        user = 65534 if os.getuid() == 0 else None
        os.chmod(".", 0o755)
        subprocess.run(["chown", "-R", str(user or os.getuid()), "copy"], check=True)
        replay = subprocess.run(
            [os.path.abspath("partita"), "replay", identity, "--json"], cwd="copy/deeper",
            user=user,
            env={"HOME": os.path.abspath("copy")}, capture_output=True, text=True)
        self.assertTrue(json.loads(replay.stdout)["same_trace"], replay)

        self.store(sync="sync /data/value; ")
        self.assertRegex(self.text("replay", identity), "the image of a was sha256:.* and is now")
        self.assertIn("fixed", self.text("regress"))
        self.partita("explore", "a.cluster", "--trials=100")

    def test_a_shard_names_its_images_and_merges_only_with_the_same(self):
        write("settings", "a")
        write("a.campaign", f"explore {self.store()} --seeds 1..2 --trials 2")
        first = self.report("campaign", "shard", "a.campaign", "--shard=1/2")
        self.assertRegex(first["images"]["a"], r"^sha256:\w{64}$")
        self.assertTrue(self.report("campaign", "shard", "a.campaign", "--shard=1/2")["up_to_date"])
        self.store(sync="sync; ")
        self.partita("campaign", "shard", "a.campaign", "--shard=2/2")
        self.assertIn("tested a different image of a", self.refusal(
            "campaign", "merge", "a-1-of-2.db", "a-2-of-2.db", "--out=all.db"))


class Symbols(ImageCase):
    def test_stalls_why_gdb_and_coverage_read_the_files_of_the_image(self):
        main = compiled(RACE)
        libraries = [program(it, "/" + it) for it in
                     ("lib/x86_64-linux-gnu/libc.so.6",
                      "lib/x86_64-linux-gnu/ld-linux-x86-64.so.2")]
        loader = link("lib64/ld-linux-x86-64.so.2", "/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2")
        os.remove("main")
        write_image("image", busybox(), [main, *libraries, loader])
        cluster = self.cluster("image: oci:image", "client c: /main", "faulty: c", "faults: stall")
        identity = self.report("explore", cluster, code=1)["counterexamples"][0]
        self.assertIn("add_one (main.c:4)", self.text("why", identity, code=1))
        self.assertRegex(self.text("debug", identity, "--batch", "--ex=bt"),
                         r"abort.* main \(\) at main.c:10")
        coverage = self.text("explore", cluster, "--trials=1", "--coverage", "--no-save")
        self.assertRegex(coverage, r"code main: \d+ of \d+ blocks")
        self.assertIn("leaves out libraries of the system: ld-linux-x86-64.so.2, libc.so.6",
                      coverage)


if __name__ == "__main__":
    unittest.main()
