"""Old and new failures: `check_base.py PARTITA BUGGY FIXED [TEST...]`.

BUGGY and FIXED are the builds of support/tickets_program.cpp.
"""
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import unittest
import unittest.mock

from cluster_case import SERVER, ClusterCase, write
from seeds import ENOUGH_TRIALS, trials_for

BUGGY, FIXED = (os.path.abspath(sys.argv.pop(1)) for _ in range(2))
FEW = "--neighbours=40"
RACE = "{0} = {0} + 1;"
ATOMIC = "{0}++;"


def build(directory: str, visitors: str = ATOMIC, income: str = ATOMIC, *, first: str = "",
          checks: tuple[str, ...] = ("visitors", "income")) -> None:
    """`first` comes before both updates, and so moves their instructions."""
    source = write(
        f"{directory}/shop.c", "#include <assert.h>", "#include <pthread.h>",
        "_Atomic int visitors, income, other;", "void *visit(void *unused) {", first,
        visitors.format("visitors"), income.format("income"), "return 0; }",
        "int main(void) { pthread_t thread;", "pthread_create(&thread, 0, visit, 0);",
        "visit(0);", "pthread_join(thread, 0);", *(f"assert({it} == 2);" for it in checks), "}")
    subprocess.run(["cc", "-g", "-pthread", os.path.basename(source), "-o", "shop"], cwd=directory,
                   check=True)


class BaseCase(ClusterCase):
    def setUp(self) -> None:
        super().setUp()
        os.mkdir("base")
        os.mkdir("head")
        os.chdir("head")

    def search(self, command: str = "./shop") -> None:
        self.partita("explore", "--trials=60", "--keep-going", "--", command, code=1)

    def compare(self, code: int, neighbours: str = FEW) -> dict[str, bool]:
        """Whether the base has each failure, by the first word of its assertion."""
        entries = json.loads(
            self.partita("regress", "--base=../base", neighbours, "--json",
                         code=code).splitlines()[0])
        return {it["violation"]["explanation"].split("`")[1].split()[0]: it["in_base"]
                for it in entries if it["verdict"] == "violated"}


class Programs(BaseCase):
    def test_an_old_bug_whose_code_has_moved_does_not_count(self) -> None:
        build("../base", RACE)
        build(".", RACE, first="other += 5;")
        self.search()
        self.assertEqual(self.compare(0), {"visitors": True})
        text = self.text("regress", "--base=../base", FEW, "--junit=a.xml")
        self.assertIn("reproduces, as in the base", text)
        self.assertIn("excused a failure was in the base too", text)
        self.assertIn("0 reproduce, 1 as in the base, 0 fixed", text)
        self.assertNotIn("<failure", pathlib.Path("a.xml").read_text())
        self.partita("regress", FEW, code=1)

    def test_an_old_bug_does_not_hide_a_new_one(self) -> None:
        build("../base", RACE)
        build(".", RACE, RACE)
        self.search()
        with contextlib.chdir("../base"):
            self.search()
        self.assertEqual(self.compare(1), {"visitors": True, "income": False})
        self.assertIn("reproduces, NEW", self.text("regress", "--base=../base", FEW, code=1))

    def test_an_absolute_path_leads_into_the_base(self) -> None:
        build("../base")
        build(".", RACE)
        self.search(os.path.abspath("shop"))
        self.assertEqual(self.compare(1), {"visitors": False})

    def test_a_base_without_a_build_excuses_nothing(self) -> None:
        build(".", RACE)
        self.search()
        self.assertEqual(self.compare(1), {"visitors": False})

    def test_a_fixed_bug_that_returns_is_new_although_the_base_has_its_counterexample(self) -> None:
        build(".", RACE)
        self.search()
        build("../base")
        shutil.copy("partita.db", "../base")
        self.assertEqual(self.compare(1), {"visitors": False})

    def test_an_old_bug_does_not_hide_a_deleted_assertion(self) -> None:
        build(".", RACE)
        self.search()
        build("../base", ATOMIC, RACE)
        build(".", ATOMIC, RACE)
        self.assertEqual(self.compare(0), {})
        build(".", ATOMIC, RACE, checks=("income",))
        self.assertIn("0 fixed, 1 stale", self.text("regress", "--base=../base", FEW, code=4))

    def test_an_old_bug_does_not_hide_that_a_fixed_one_is_back(self) -> None:
        build(".", ATOMIC, RACE)
        self.search()
        build("../base", RACE)
        build(".", RACE, RACE, first="other += 5;")
        self.assertEqual(self.compare(1), {"income": False})

    def test_a_cluster_file_is_that_of_the_base(self) -> None:
        build(".", RACE)
        self.cluster("client: ./shop", "node idle: sleep infinity")
        self.partita("explore", "a.cluster", "--kinds=stall", code=1)
        self.partita("corpus", "export", "--all", "--out=regressions")
        shutil.copy("a.cluster", "../base")
        for update, code in (ATOMIC, 1), (RACE, 0):
            build("../base", update)
            self.partita("regress", "--from=regressions", "--base=../base", FEW, code=code)
        self.assertIn("1 of 1", self.text("corpus", "import", "regressions", "--corpus=new.db"))

    def test_an_old_bug_does_not_hide_a_third_one(self) -> None:
        build(".", first=RACE.format("other"), checks=("other",))
        self.search()
        build("../base", RACE, first="other++;", checks=("other", "visitors", "income"))
        build(".", RACE, RACE, first="other++;", checks=("other", "visitors", "income"))
        self.assertEqual(self.compare(1, "--neighbours=300"), {"income": False})

    def test_a_failure_that_no_longer_needs_a_power_loss_is_new(self) -> None:
        write("../base/save", "seq 100 > next; mv next data")
        write("save", "seq 100 > data")
        self.partita("crash-test", "--setup=seq 100 > data", "--check=grep -qx 100 data", "--",
                     "sh", "save", code=1)
        self.assertIn("NEW", self.text("regress", "--base=../base", code=1))
        shutil.copy("save", "../base")
        self.assertIn("as in the base", self.text("regress", "--base=../base"))

    def test_the_failure_of_another_program_excuses_nothing(self) -> None:
        build("../base")
        build(".", RACE)
        self.search()
        shutil.copy("shop", "../base/other")
        with contextlib.chdir("../base"):
            self.search("./other")
        self.assertEqual(self.compare(1), {"visitors": False})

    def test_a_copied_corpus_does_not_lead_back_into_the_change(self) -> None:
        build("../base")
        build(".", RACE)
        self.search(os.path.abspath("shop"))
        shutil.copy("partita.db", "../base")
        self.assertEqual(self.compare(1), {"visitors": False})

    def test_a_variable_and_a_link_lead_into_the_base(self) -> None:
        build("../base")
        build(".", RACE)
        os.symlink("head", "../link")
        link = os.path.abspath("../link")
        with unittest.mock.patch.dict(os.environ, PWD=link):
            self.partita("explore", f"--env=TOP={link}", "--", "sh", "-c",
                         "exec $TOP/shop", code=1)
            self.assertEqual(self.compare(1), {"visitors": False})

    def test_the_path_of_the_checkout_in_a_message_does_not_make_it_new(self) -> None:
        for directory in "../base", ".":
            source = os.path.abspath(f"{directory}/a.c")
            write(f"{directory}/fail", f"echo 'error: {source} is wrong' >&2", "exit 1")
        self.partita("explore", "--", "sh", "fail", code=1)
        self.assertIn("as in the base", self.text("regress", "--base=../base"))

    def test_a_test_that_the_base_lacks_is_new(self) -> None:
        search = "test", "--trials=2", "--list=ls tests", "--run=sh -c 'sh tests/$0 2>&-' {}"
        os.mkdir("tests")
        write("tests/sum", "exit 2")  # as the shell does if the file is missing
        self.partita(*search, code=1)
        self.assertIn("NEW", self.text("regress", "--base=../base", code=1))
        shutil.copytree("tests", "../base/tests")
        with contextlib.chdir("../base"):
            self.partita(*search, code=1)
        self.assertIn("as in the base", self.text("regress", "--base=../base"))

    def test_a_test_of_another_suite_excuses_nothing(self) -> None:
        for checkout, suite in ("../base", "client"), (".", "server"):
            with contextlib.chdir(checkout):
                write(f"{suite}/CTestTestfile.cmake", "add_test(smoke /bin/false)")
                self.partita("test", "--once", "--", "ctest", "--test-dir", suite, code=1)
        self.assertIn("NEW", self.text("regress", "--base=../base", code=1))

    def test_the_search_path_does_not_lead_back_if_the_base_lacks_its_directory(self) -> None:
        build(".", RACE)
        os.renames("shop", "bin/shop")
        with unittest.mock.patch.dict(os.environ, PATH=f"{os.getcwd()}/bin:/usr/bin:/bin"):
            self.search("shop")
            self.assertEqual(self.compare(1), {"visitors": False})
            shutil.copytree("bin", "../base/bin")
            self.assertEqual(self.compare(0), {"visitors": True})

    def test_bad_input(self) -> None:
        for words, reason in ((["--base=."], "another checkout"), (["--base=none"], "directory"),
                              (["--base=../base", "--set=a=b"], "one of the two")):
            self.assertIn(reason, self.text("regress", *words, code=2))


class Searches(BaseCase):
    def change(self, code: int, *options: str) -> str:
        return self.text("explore", f"--trials={trials_for(code, 40)}", "--base=../base", *options,
                         "--", "./shop", code=code)

    def test_a_search_goes_on_past_an_old_race_to_a_new_one(self) -> None:
        build("../base", RACE)
        build(".", RACE, first="other += 5;")
        self.assertIn("no new failure", self.change(0))
        self.assertFalse(os.path.exists("partita.db"))
        build(".", RACE, RACE)
        self.assertIn("income == 2", self.change(1))

    def test_a_renamed_variable_is_no_new_bug(self) -> None:
        build("../base", RACE)
        build(".", RACE.format("other"), checks=("other", "income"))
        self.change(0)

    def test_a_new_race_at_the_place_of_an_old_one_is_no_renaming(self) -> None:
        build("../base", RACE)
        build(".", RACE, first=RACE.format("other"), checks=("other", "visitors"))
        self.assertIn("other == 2", self.change(1))

    def test_a_race_that_breaks_another_assertion_is_no_renaming(self) -> None:
        build("../base", RACE)
        build(".", RACE.format("income"), "visitors++;")
        self.assertIn("income == 2", self.change(1))

    def test_a_race_in_another_function_is_new_although_it_breaks_the_same_assertion(self) -> None:
        for directory, update in ("../base", ATOMIC), (".", RACE):
            build(directory, RACE, "void pay(void) {{ " + update + " }} pay();",
                  checks=("visitors + income - 2",))
        self.assertIn("at pay", self.change(1))

    def test_a_race_that_has_moved_into_accessors_is_old(self) -> None:
        accessors = ("int load(_Atomic int *it) { return *it; } "
                     "void save(_Atomic int *it, int value) { *it = value; }")
        build("../base", RACE, "", checks=("visitors",))
        build(".", "save(&{0}, load(&{0}) + 1);", "", first=accessors, checks=("visitors",))
        self.assertIn("no new failure", self.change(0))

    def test_a_fix_through_an_accessor_excuses_no_other_race(self) -> None:
        checks = ("visitors + income - 2",)
        for directory, greet, pay in ("../base", RACE, ATOMIC), (".", "add(&{0});", RACE):
            build(directory, "void greet(void) {{ " + greet + " }} greet();",
                  "void pay(void) {{ " + pay + " }} pay();",
                  first="void add(_Atomic int *it) { ++*it; }", checks=checks)
        self.assertIn("at pay", self.change(1))

    def test_nor_does_it_if_that_race_is_in_a_function_with_a_longer_name(self) -> None:
        checks = ("visitors + income - 2",)
        for directory, pay, repay in ("../base", RACE, ATOMIC), (".", "add(&{0});", RACE):
            build(directory, "void pay(void) {{ " + pay + " }} pay();",
                  "void repay(void) {{ " + repay + " }} repay();",
                  first="void add(_Atomic int *it) { ++*it; }", checks=checks)
        self.assertIn("at repay", self.change(1))

    def test_a_test_that_always_fails_on_the_base_excuses_no_race(self) -> None:
        build("../base", checks=("other",))
        build(".", RACE)
        self.text("test", f"--trials={ENOUGH_TRIALS}", "--list=echo shop", "--run=./shop {}",
                  "--base=../base", code=1)

    def test_a_trial_that_only_the_change_makes_inconclusive_blocks_it(self) -> None:
        spin = "for (volatile int n = 0;;) n++;"
        build("../base")
        build(".", first=spin)
        options = "--watchdog=200ms", "--base=../base"
        write("a.campaign", "explore --trials=1 -- ./shop")
        for search in [("explore", "--trials=1", *options, "--", "./shop"),
                       ("exhaust", "--trials=1", *options, "--", "./shop"),
                       ("crash-test", "--check=true", *options, "--", "./shop"),
                       ("test", "--once", *options, "--list=echo a", "--run=./shop {}"),
                       ("campaign", "run", "a.campaign", *options)]:
            with self.subTest(search[0]):
                self.assertIn("holds on the base", self.text(*search, code=1))
        build("../base", first=spin)
        self.text("explore", "--trials=1", *options, "--", "./shop", code=4)

    def test_the_committed_counterexamples_are_replayed(self) -> None:
        write("regressions/a.schedule", "partita schedule 1", 'app program command="sh other"')
        for directory in ".", "../base":
            build(directory)
            write(f"{directory}/other", "true")
        self.assertIn("1 fixed", self.change(0))
        write("other", "false")
        self.assertIn("NEW", self.change(1))
        self.assertIn('"committed"', self.change(1, "--json"))

    def test_a_committed_counterexample_that_only_the_change_makes_hang_blocks_it(self) -> None:
        write("regressions/a.schedule", "partita schedule 1", "app program command=./shop")
        build("../base")
        build(".", first="extern unsigned sleep(unsigned); for (;;) sleep(1000);")
        write("a.campaign", "explore --trials=1 -- true")
        for command in [("regress", "--from=regressions", "--base=../base"),
                        ("explore", "--trials=1", "--base=../base", "--", "true"),
                        ("campaign", "run", "a.campaign", "--base=../base")]:
            with self.subTest(command[0]):
                self.assertIn("holds on the base", self.text(*command, code=1))

    def test_a_campaign_blocks_a_change_whose_check_fails_without_a_crash(self) -> None:
        write("a.campaign", "crash-test --check 'grep -q new file' -- sh save")
        write("../base/save", "echo new > file")
        write("save", "echo other > file")
        self.assertIn("holds on the base",
                      self.text("campaign", "run", "a.campaign", "--base=../base", code=1))

    def test_a_crash_test_fails_only_if_a_milder_fault_does_harm(self) -> None:
        write("../base/save", "seq 100 > next; mv next data")
        for line, code in ("seq 100 > draft; mv draft data", 0), ("seq 100 > data", 1):
            write("save", line)
            self.text("crash-test", "--setup=seq 100 > data", "--check=grep -qx 100 data",
                      "--set=disk=posix", "--base=../base", "--", "sh", "save", code=code)

    def test_a_crash_test_tells_the_damage_of_two_files_apart(self) -> None:
        write("../base/save", "seq 9 > part1")
        write("save", "seq 9 > part1; sync; seq 9 > part2")
        check = "for it in part1 part2; do grep -q 9 $it || { echo $it is cut; exit 1; }; done"
        self.assertIn("part2 is cut", self.text(
            "crash-test", "--setup=seq 9 | tee part1 > part2", f"--check={check}",
            "--base=../base", "--", "sh", "save", code=1))

    def test_so_it_does_if_the_check_does_not_name_them(self) -> None:
        search = ("crash-test", "--setup=seq 9 | tee part1 > part2", "--base=../base",
                  "--check=grep -q 9 part1 && grep -q 9 part2", "--", "sh", "save")
        write("../base/save", "seq 9 > part1")
        write("save", "seq 9 > part1; sync; seq 9 > part2")
        self.text(*search, code=1)
        write("../base/save", "seq 9 > part1; sync; seq 9 > part2")
        for rest in "echo >> part2; seq 9 > part2", "seq 9 > part2; sync part2":
            write("save", f"seq 9 > part1; sync; {rest}")
            self.text(*search)

    def test_a_race_that_now_fails_without_a_stall_is_new(self) -> None:
        for directory in ".", "../base":
            build(directory, RACE)
        self.search()
        build(".", "{0} = {0} + 2;")
        self.assertEqual(self.compare(1), {"visitors": False})

    def test_a_suite_fails_only_for_a_test_that_the_change_has_broken_or_added(self) -> None:
        search = ("test", "--once", "--list=ls tests", "--run=sh -c 'sh tests/$0 2>&-' {}",
                  "--base=../base")
        for directory in ".", "../base":
            write(f"{directory}/tests/old", "exit 2")
            write(f"{directory}/tests/good", "true")
        self.assertIn("in the base too", self.text(*search))
        write("tests/added", "exit 2")
        self.text(*search, code=1)


class Causes(BaseCase):
    """An illegal history has the same words, whichever bug has caused it."""

    def store_loss(self, forgetful: str, other: str) -> None:
        """Stores a counterexample of two servers, of which one drops its data at a restart."""
        hosts = sorted((forgetful, other))
        write("server.py", SERVER)
        write("read.py", "import json, socket, sys",
              "print(json.dumps(dict(process=0, type='invoke', f='read', value=None)))",
              "answers = [socket.create_connection((it, 7)).recv(99) for it in sys.argv[1:]]",
              "kept = answers.count(b'kept')",
              "print(json.dumps(dict(process=0, type='ok', f='read', value=kept)))")
        write("serve", f"if [ -e started ] && [ $1 = {forgetful} ]; then rm data; fi",
              "touch started; sync", "exec python3 server.py")
        self.cluster(*(f"setup {it}: sh -c 'printf kept > data; sync'" for it in hosts),
                     *(f"node {it}: sh serve {it}" for it in hosts), "client: sleep 9",
                     f"final: sh -c 'sleep 5; python3 read.py {' '.join(hosts)}'",
                     "check: register initial=2")
        self.stored(write("a.schedule", "partita schedule 1", "app processes cluster=a.cluster",
                          "sleep 3", f"fault kill {forgetful}", f"fault restart {forgetful}"))

    def compare_losses(self, in_base: str, in_change: str, code: int) -> str:
        with contextlib.chdir("../base"):
            self.store_loss(in_base, in_change)
        self.store_loss(in_change, in_base)
        return self.text("regress", "--base=../base", FEW, code=code)

    def test_a_loss_on_another_kind_of_server_excuses_nothing(self) -> None:
        self.assertIn("reproduces, NEW", self.compare_losses("cache", "db", code=1))

    def test_a_loss_that_the_base_has_only_on_another_replica_is_new(self) -> None:
        self.assertIn("reproduces, NEW", self.compare_losses("db1", "db2", code=1))


class Secrets(BaseCase):
    def test_a_secret_is_masked_and_does_not_make_a_failure_new(self) -> None:
        value = "Kq7wz9Xv2pLm4Rt8"
        self.enterContext(unittest.mock.patch.dict(os.environ, TOKEN=value))
        for directory in "../base", ".":
            write(f"{directory}/fail", 'echo "error: $TOKEN was refused" >&2', "exit 1")
        self.partita("explore", "--env=secret:TOKEN", "--", "sh", "fail", code=1)
        text = self.partita("regress", "--base=../base", "--json")
        self.assertNotIn(value, text)
        entry, = json.loads(text)
        self.assertTrue(entry["in_base"])
        self.assertIn("{secret:TOKEN}", entry["failing_schedule"])


class Actors(BaseCase):
    def tickets(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["./tickets", *words], capture_output=True, text=True)

    def test_the_base_replays_with_its_own_build(self) -> None:
        shutil.copy(BUGGY, "tickets")
        self.assertEqual(self.tickets("explore", "tickets", "--seed=1").returncode, 1)
        missing = self.tickets("regress", "--base=../base")
        self.assertEqual(missing.returncode, 2)
        self.assertIn("tickets is missing; build it first", missing.stderr)
        for program, code in (BUGGY, 0), (FIXED, 1):
            shutil.copy(program, "../base/tickets")
            self.assertEqual(self.tickets("regress", "--base=../base").returncode, code)
            for search in (("explore", "--seed=1", "--trials=50"),
                           ("exhaust", "--kinds=all", "--deviations=1")):
                result = self.tickets(*search, "tickets", "--base=../base", "--no-save")
                self.assertEqual(result.returncode, code, result)


class Gate(BaseCase):
    def test_a_stall_that_has_moved_within_its_function_is_no_new_bug(self) -> None:
        write("a.campaign", "explore --trials 60 --keep-going -- ./shop")
        build(".", RACE)
        self.partita("campaign", "run", "a.campaign", "--out=old.db", code=1)
        for income, code in (ATOMIC, 0), (RACE, 1):
            build(".", RACE, income, first="other += 5;")
            self.partita("campaign", "run", "a.campaign", f"--out={code}.db", code=1)
            self.partita("campaign", "gate", f"{code}.db", "--baseline=old.db", code=code)

    def test_a_race_has_two_sides_and_another_race_has_others(self) -> None:
        def build_with(visitors: str, income: str, name: str = "one") -> None:
            sides = "".join(f"void {it}(void) {{{{ {visitors} }}}}" for it in (name, "two"))
            build(".", f"{sides} if (other++) {name}(); else two();",
                  "void pay(void) {{ " + income + " }} pay();", checks=("visitors + income - 2",))

        write("a.campaign", f"explore --seed 2 --trials {ENOUGH_TRIALS} -- ./shop")
        build_with(RACE, ATOMIC)
        self.search()
        for code, *parts in (0, RACE, ATOMIC, "renamed"), (1, RACE, RACE), (1, ATOMIC, RACE):
            build_with(*parts)
            self.text("campaign", "run", "a.campaign", code=1)
            self.text("campaign", "gate", "a.db", "--baseline=partita.db", code=code)
            text = self.text("explore", f"--trials={trials_for(code, 40)}", "--skip-known",
                             "--no-save", "--seed=2", "--", "./shop", code=code)
            self.assertIn("at pay" if code else "no new failure", text)

    def test_a_campaign_asks_the_base_and_replays_the_committed_files(self) -> None:
        for directory in ".", "../base":
            build(directory, RACE)
            write(f"{directory}/ci/a.campaign", "explore --trials 40 -- ../shop")
            write(f"{directory}/ci/other", "false")
        write("ci/regressions/a.schedule", "partita schedule 1", 'app program command="sh other"')
        command = "campaign", "run", "ci/a.campaign", "--base=../base"
        self.assertIn("nothing new found", self.text(*command))
        write("../base/ci/other", "true")
        self.assertIn("exited with code 1", self.text(*command, code=1))
        build(".", RACE, RACE)
        self.assertIn("income == 2", self.text(*command, code=1))


if __name__ == "__main__":
    unittest.main()
