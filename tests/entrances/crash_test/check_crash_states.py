"""check_crash_states.py PARTITA [TEST...]: which states `crash-test` tries."""
import hashlib
import json
import os
import pathlib
import unittest
from collections.abc import Iterable
from typing import Any

from case import PROGRAMS, Case
from crash_model import FIRST_FILES, NAMES, State, random_steps, states_of

STEPS = PROGRAMS / "file_steps.py"
SETUP = f"head -c {len(FIRST_FILES['a'])} /dev/zero | tr '\\0' o > a"
PROGRAMS: dict[str, list[list]] = {
    "replace": [["create", "b"], ["write", "b", 0, 600, "n"], ["rename", "b", "a"],
                ["print", "saved\n"]],
    "replace with syncs": [["create", "b"], ["write", "b", 0, 600, "n"], ["fsync", "b"],
                           ["rename", "b", "a"], ["fsync", "."], ["print", "saved\n"]],
    "overwrite two blocks": [["write", "a", 3500, 1200, "n"], ["print", "half a line"],
                             ["write", "a", 3600, 10, "o"], ["fsync", "a"]],
    "log": [["write", "a", 5000, 10, "p"], ["print", "1\n"], ["write", "a", 8000, 300, "q"],
            ["print", "2\n"], ["create", "c"]],
    "two files": [["create", "b"], ["write", "a", 0, 10, "x"], ["write", "b", 4000, 200, "y"],
                  ["print", "1\n"], ["rename", "b", "c"], ["fsync", "c"], ["remove", "a"]],
}


def digest_of(state: State, with_output: bool = True) -> str:
    """As the check of search() computes it."""
    printed, contents = state
    files = [("-", printed.encode())] * with_output + list(zip(NAMES, contents))
    lines = [f"{hashlib.md5(data).hexdigest()}  {name}\n" for name, data in files
             if data is not None]
    return hashlib.md5("".join(lines).encode()).hexdigest()


class StatesCase(Case):
    def search(self, steps: list[list], rules: str, states: Iterable[State], *,
               are_bad: bool = False, with_output: bool = True, code: int = 0) -> dict[str, Any]:
        """The check passes in the given states and no others, or the other way around."""
        digests = sorted(digest_of(it, with_output) for it in states)
        pathlib.Path("digests").write_text("".join(it + "\n" for it in digests))
        check = (f"md5sum {'-' * with_output} {' '.join(NAMES)} 2>/dev/null | md5sum | "
                 f"grep -q{'v' * are_bad}Ff digests")
        return json.loads(self.partita(
            "crash-test", "--json", "--no-save", "--jobs=1", "--budget=5m", f"--set=disk={rules}",
            "--setup", SETUP, "--check", check, "--", "python3", "-SI", str(STEPS),
            json.dumps(steps), code=code))

    def compare(self, steps: list[list], rules: str) -> None:
        states, _ = states_of(steps, rules)
        counts = self.search(steps, rules, states)["states"]
        self.assertEqual((counts["tried"], counts["total"]), (len(states), len(states)))


class Enumeration(StatesCase):
    def test_written_programs_have_the_states_of_the_model(self) -> None:
        for rules in "ext4", "posix":
            for name, steps in PROGRAMS.items():
                with self.subTest(name, rules=rules):
                    self.compare(steps[:2] if (name, rules) == ("log", "posix") else steps, rules)

    def test_random_programs_have_the_states_of_the_model(self) -> None:
        for rules in "ext4", "posix":
            for seed in range(int(os.environ.get("PARTITA_CRASH_PROGRAMS", 5))):
                steps = [["write", "a", 0, 1, "f"], *random_steps(seed, rules)]
                with self.subTest(steps=steps, rules=rules):
                    self.compare(steps, rules)

    def test_a_lost_resize_leaves_the_old_bytes_on_posix(self) -> None:
        self.compare([["truncate", "a", 0], ["write", "a", 0, 512, "n"], ["truncate", "a", 2048],
                      ["write", "a", 1024, 512, "n"]], "posix")

    def test_output_makes_no_difference_to_a_check_that_does_not_read_it(self) -> None:
        states, _ = states_of(PROGRAMS["log"], "ext4")
        files = {contents for _, contents in states}
        self.assertLess(len(files), len(states))
        report = self.search(PROGRAMS["log"], "ext4", states, with_output=False)
        self.assertEqual((report["states"]["total"], report["reads_input"]), (len(files), False))


class Schedules(StatesCase):
    def test_each_state_has_a_schedule_which_is_a_kill_if_that_is_enough(self) -> None:
        steps = [["write", "a", 4000, 200, "n"], ["print", "1\n"], ["create", "b"],
                 ["print", "2\n"], ["write", "b", 0, 1, "x"], ["fsync", "b"], ["fsync", "a"]]
        states, kills = states_of(steps, "ext4")
        last = max(kills, key=lambda it: (it[0], it[1][1] or b""))
        for state in sorted(states - {last}, key=digest_of):
            with self.subTest(digest_of(state)):
                [failure] = self.search(steps, "ext4", [state], are_bad=True, code=1)["failures"]
                self.assertEqual((failure["verdict"], failure["states"]), ("violated", 1))
                self.assertEqual(failure["needs_power_loss"], state not in kills)


if __name__ == "__main__":
    unittest.main()
