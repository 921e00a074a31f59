"""Counterexamples of programs that are edited. tools/edits has more bugs, edits and trials."""
import json
import pathlib
import shutil
import sys
import unittest
from typing import Any

from case import Case

STORE = sys.argv.pop(1)
FEW = ("--neighbours", "12")


class EditCase(Case):
    def store(self, bug: str, *lines: str, command: tuple[str, ...] = ("shrink", "--save"),
              parameters: str = "") -> None:
        """Saves a counterexample of a bug in edited_store.cpp."""
        shutil.copy(STORE, "store")
        servers = ["primary", "backup"] if bug == "gives-up" else ["primary"]
        self.cluster(*(f"node {it}: ./store {bug} {it}" for it in servers),
                     f"client: ./store {bug} client", f"final: ./store {bug} final",
                     "check: set-full")
        pathlib.Path("edit").write_text("none 0")
        pathlib.Path("a.schedule").write_text(
            "\n".join([f"app processes cluster=a.cluster {parameters}", *lines]))
        self.partita(*command, "a.schedule", code=int(command[0] == "shrink"))

    def export(self) -> pathlib.Path:
        self.partita("corpus", "export", "--all", "--out", "stored")
        return next(pathlib.Path("stored").iterdir())

    def stored_lines(self) -> list[str]:
        lines = self.export().read_text().splitlines()
        return [it for it in lines if not it.startswith(("#", "partita", "app"))]

    def regress(self, edit: str, *options: str, code: int) -> dict[str, Any]:
        pathlib.Path("edit").write_text(edit)
        entry, = json.loads(self.partita("regress", "--json", *options, code=code))
        return dict(entry)

    def expect_failure_after(self, *edits: str, options: tuple[str, ...] = FEW) -> None:
        for edit in edits:
            with self.subTest(edit):
                self.assertEqual(self.regress(edit, *options, code=1)["status"], "reproduces")


class Shrinking(EditCase):
    def test_a_timed_fault_is_anchored_at_an_event(self) -> None:
        self.store("early-ack", "wait 2300ms", "fault kill n1", "wait 1s")
        self.assertEqual(self.stored_lines(), ["kill n1 after c1 -> n1 tcp_close #1 for 1ms"])
        self.expect_failure_after("sleep 1", "log 1", "request 4", "buffer 1", "start 9000")

    def test_a_wait_ends_in_the_middle_of_its_window(self) -> None:
        self.store("gives-up", "fault partition { n1 } { n2 }", "wait 20s")
        self.assertEqual(self.stored_lines(), ["fault partition { n1 } { n2 }", "wait 4s"])
        self.expect_failure_after("sleep 700", "start 9000")


class Neighbours(EditCase):
    def store_at_edge(self) -> None:
        """The first write is acknowledged at 1503 ms, and durable 200 ms later."""
        self.store("early-ack", "wait 1504ms", "fault crash n1", command=("corpus", "add"))

    def test_a_timed_fault_follows_the_events_that_preceded_it(self) -> None:
        self.store_at_edge()
        entry = self.regress("sleep 40", *FEW, code=1)
        self.assertEqual(entry["replay"], "repaired")
        self.assertRegex(entry["edits"][0], r"^waited 1544\d*[mu]s instead of 1504ms before fault")
        self.expect_failure_after("sleep 1", "request 4", "start 1700", "start 9000")

    def test_a_counterexample_without_landmarks_is_searched_too(self) -> None:
        self.store_at_edge()
        file = self.export()
        lines = file.read_text().splitlines()
        for landmarks in "", "# input landmarks: 7 x":
            file.write_text("\n".join([it for it in lines if "landmarks" not in it] + [landmarks]))
            self.expect_failure_after("sleep 1", "start 9000", options=("--from", "stored"))

    def test_faults_that_depend_on_each_other_move_together(self) -> None:
        self.store("trusts-cache", "stop n1 after c1 -> n1 tcp_data #1 for 1ms",
                   "restart n1 after c1 -> n1 tcp_close #2", command=("corpus", "add"))
        self.expect_failure_after("sleep 40", "request 4", "buffer 1")

    def test_fixed_says_that_the_trace_changed_and_how_much_was_tried(self) -> None:
        self.store_at_edge()
        name = self.regress("fix 1", *FEW, code=0)["name"]
        self.assertEqual(self.partita("regress", *FEW).splitlines()[:3], [
            f"{name}  trace changed, fixed  (was history: lost element)",
            "    the file edit is not as it was when the counterexample was stored",
            "    tried 12 similar schedules: the failure does not occur"])

    def test_a_fix_may_remove_the_site_of_a_fault(self) -> None:
        self.store("early-ack", "restart n1 at timer program_timeout #1", command=("corpus", "add"),
                   parameters="sync-time=0s")
        entry = self.regress("fix 1", *FEW, code=0)
        self.assertEqual((entry["replay"], entry["status"]), ("repaired", "fixed"))

    def test_a_corpus_works_from_another_directory(self) -> None:
        self.store_at_edge()
        pathlib.Path("b").mkdir()
        for name in "a.cluster", "a.schedule", "store", "edit", "partita.db":
            shutil.move(name, "b")
        self.partita("run", "b/a.schedule", code=1)
        self.assertIn("exact, reproduces", self.partita("regress", "--corpus=b/partita.db", code=1))
        pathlib.Path("b/edit").write_text("sleep 40")
        self.partita("regress", "--corpus=b/partita.db", code=1)


if __name__ == "__main__":
    unittest.main()
