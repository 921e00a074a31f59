"""check_whole_commands.py PARTITA [TEST...]: `partita test` agrees with the user's command."""
import datetime
import os
import unittest
import unittest.mock

from cluster_case import write
from suite_case import SuiteCase

GO_TEST = ("go", "test", "./...")


class GoCase(SuiteCase):
    def package(self, *lines, directory=".", imports=()):
        write("go.mod", "module shop", "go 1.19")
        write(f"{directory}/shop_test.go", "package shop",
              *(f'import "{it}"' for it in ("testing", *imports)), "var isDirty bool", *lines)


class Failures(GoCase):
    def test_each_victim_has_a_row_and_can_be_known(self):
        victims = [f"TestV{it}" for it in range(7)]
        self.package("func TestA(*testing.T) { isDirty = true }",
                     *(f"func {it}(t *testing.T) {{ if isDirty {{ t.Fail() }} }}"
                       for it in victims))
        self.assert_statuses(self.search("--", *GO_TEST, code=1, trials=5),
                             {"TestA": "stable", **dict.fromkeys(victims, "always failing")})
        self.search("--skip-known", "--", *GO_TEST, code=0, trials=5)
        self.assertIn("known-failure", [it["name"] for it in self.result["excuses"]])

    def test_a_failure_after_the_tests_depends_on_their_order_and_is_fixed(self):
        main = "func TestMain(m *testing.M) { m.Run(); if isDirty { os.Exit(%d) } }"
        tests = ("func TestA(*testing.T) { isDirty = true }",
                 "func TestB(*testing.T) { isDirty = false }")
        self.package(main % 1, *tests, imports=["os"])
        self.assertEqual(self.search("--", *GO_TEST, code=0, trials=30)["*"]["status"],
                         "depends on order")
        self.search("--", *GO_TEST, "-shuffle=on", code=1, trials=30)
        self.package(main % 0, *tests, imports=["os"])
        self.search("--", *GO_TEST, "-shuffle=on", code=0, trials=30)
        self.assertIn("*", self.result["fixed"])

    def test_the_command_decides_what_is_skipped(self):
        self.package("func TestA(*testing.T) { isDirty = true }",
                     "func TestB(t *testing.T) { if !isDirty { t.Skip() } }",
                     "func TestC(t *testing.T) { if isDirty { t.Skip() }; t.Fail() }")
        self.assert_statuses(self.search("--", *GO_TEST, code=0, trials=5),
                             {"TestA": "stable", "TestB": "stable", "TestC": "skipped"})

    def test_a_benchmark_counts(self):
        self.package("func TestA(*testing.T) {}", "func BenchmarkB(b *testing.B) { b.Fail() }")
        self.search("--once", "--", *GO_TEST, code=0)
        self.search("--once", "--", *GO_TEST, "-bench=.", code=1)


class Surroundings(GoCase):
    def test_packages_share_ports_unless_they_run_in_turn(self):
        for each in "a", "b", "c":
            self.package("func TestServe(t *testing.T) {",
                         f'    _, err := net.Listen("tcp", ":{8000 + (each == "b")}")',
                         "    if err != nil { t.Fatal(err) }", "    time.Sleep(time.Second) }",
                         directory=each, imports=["net", "time"])
        row = self.search("--once", "--", *GO_TEST, code=1)["*::*"]
        self.assertEqual((row["status"], row["failures"][0]["other_tests"]), ("flaky", ["a", "c"]))
        self.assert_replays(row)
        self.search("--once", "--", *GO_TEST, "-p", "1", code=0)
        with unittest.mock.patch.dict(os.environ, GOFLAGS="-p=1"):
            self.search("--once", "--", *GO_TEST, "-p", "2", code=1)

    def test_a_test_starts_after_today(self):
        now = int(datetime.datetime.now().timestamp())
        self.package(*(f"func Test{name}(t *testing.T) {{ if time.Now().Unix() {sign} {now} "
                       "{ t.Fail() } }" for name, sign in (("Valid", "<"), ("Expired", ">"))),
                     imports=["time"])
        self.assert_statuses(self.search("--", *GO_TEST, code=1, trials=40),
                             {"TestValid": "stable", "TestExpired": "always failing"})


if __name__ == "__main__":
    unittest.main()
