"""check_drawn.py PARTITA [TEST...]: searches draw, place and shrink generated operations."""
import pathlib
import re
import shutil
import unittest

from case import PROGRAMS
from cluster_case import ClusterCase, write
from seeds import ENOUGH_TRIALS

# Each ninth number moves the log into a file with a checksum. In place, that is not atomic.
CHECKPOINTS = """import json, os, sys, zlib
def put(name, data, flags):
    file = os.open(name, os.O_WRONLY | os.O_CREAT | flags)
    os.write(file, data), os.fsync(file), os.close(file)
def get(name):
    return open(name, 'rb').read() if os.path.exists(name) else b''
image = get('image')
assert not image or int(image[:10]) == zlib.crc32(image[10:]), 'bad checksum'
numbers = set(map(int, image[10:].split() + get('log').split(b';')[:-1]))
for request in map(json.loads, sys.stdin):
    if request['f'] == 'add':
        put('log', b'%d;' % request['value'], os.O_APPEND)
        numbers.add(request['value'])
    if request['f'] == 'add' and request['value'] % 9 == 0:
        body = ' '.join(map(str, numbers)).encode().rjust(20_000)
        put('new' if not image else 'image', b'%10d' % zlib.crc32(body) + body, 0)
        if not image:
            os.rename('new', 'image')
        image = body
    print(json.dumps({'value': list(numbers)}), flush=True)
"""
# Its recovery drops what is large.
SIZES = """import json, os, sys
log = open('log', 'a+')
log.seek(0)
numbers = [it.split()[0] for it in log if it.endswith(';\\n') and len(it) < 20_000]
for request in map(json.loads, sys.stdin):
    if request['f'] == 'add':
        print(f"\\n{request['value']}", ' ' * request['size'], ';', file=log, flush=True)
        os.fsync(log)
        numbers.append(request['value'])
    print(json.dumps({'value': numbers}), flush=True)
"""


class DrawnCase(ClusterCase):
    def store(self, workload: str, bug: str) -> str:
        shutil.copy(PROGRAMS / "planted_store.py", ".")
        return self.cluster(f"workload: {workload}",
                            f"adapter db: python3 -S planted_store.py {workload} {bug}")

    def adapter(self, program: str) -> str:
        write("adapter.py", program)
        return self.cluster("workload: set", "adapter db: python3 -S adapter.py")

    def smallest(self, *words: str) -> list[str]:
        """The lines of the counterexample that the command saves, after the line `app`."""
        report = self.report(*words, code=1)
        self.violation = report["violation"]
        self.entry = report["counterexamples"][0]
        return self.lines_of(self.partita("corpus", "show", self.entry))

    def lines_of(self, text: str) -> list[str]:
        blocks = re.findall(r"^app processes.*\n((?:[a-z].*\n)*)", text, re.MULTILINE)
        return list(blocks[-1].splitlines())

    def operations(self, lines: list[str]) -> list[str]:
        return [it for it in lines if it.startswith("op ")]


class Doctor(DrawnCase):
    def test_it_runs_the_operations_of_a_workload(self) -> None:
        self.assertIn("supported", self.text("doctor", self.adapter(SIZES)))


class Spellings(DrawnCase):
    def test_a_message_of_an_operation_has_a_plain_name_and_keeps_the_old_one(self) -> None:
        cluster = self.adapter(SIZES)
        line = "kill db at receive workload -> db {} #{} for 1ms"
        for name in "operation", "op_request":
            self.assertIn("db was killed by SIGKILL", self.account(cluster, line.format(name, 1)))
            self.assertIn("not met: " + line.format("operation", 900),
                          self.text("run", cluster, "--with=" + line.format(name, 900)))


class PlantedBugs(DrawnCase):
    def check(self, workload: str, bug: str, kind: str, operations_max: int) -> list[str]:
        file = self.store(workload, bug)
        self.partita("run", file)
        lines = self.smallest("explore", file)
        self.assertRegex(self.violation["kind"], kind)
        self.assertIn(len(self.operations(lines)), range(1, operations_max + 1), lines)
        # The name of a transactional anomaly depends on whether its calls share a client.
        self.assertNotRegex(" ".join(lines),
                            "size=" if workload == "list-append" else "client=|size=")
        # The store does not expect the hole that a failed sync leaves in its log.
        report = self.report("explore", self.store(workload, "none"), "--trials=8",
                             "--kinds=usual,disk=0")
        self.assertEqual((report["trials"], report["inconclusive"]), (8, 0))
        return self.operations(lines)

    def test_a_set_that_does_not_sync(self) -> None:
        self.assertEqual(self.check("set", "unsynced", "lost element", 1), ["op add 1"])

    def test_a_register_that_does_not_save_a_swap(self) -> None:
        self.assertIn("op cas", self.check("register", "cas", "no linearization", 3)[-1])

    def test_a_map_that_does_not_save_a_deletion(self) -> None:
        self.assertIn("op delete", self.check("kv", "delete", "no linearization", 2)[-1])

    def test_a_queue_that_does_not_save_a_removal(self) -> None:
        self.assertEqual(self.check("queue", "dequeue", "no linearization|duplicate", 2),
                         ["op enqueue 1", "op dequeue"])

    def test_a_counter_that_does_not_sync(self) -> None:
        self.assertEqual(self.check("counter", "unsynced", "wrong final value", 1), ["op add 1"])

    def test_identifiers_that_are_not_saved(self) -> None:
        self.check("unique-ids", "generate", "duplicate identifier", 1)

    def test_a_lock_that_does_not_save_its_holder(self) -> None:
        self.assertEqual(self.check("lock", "acquire", "no linearization", 1), ["op acquire"])

    def test_a_bank_that_saves_half_of_a_transfer(self) -> None:
        self.check("bank", "halfway", "wrong total", 1)

    def test_lists_that_lose_the_last_transaction(self) -> None:
        first = self.check("list-append", "forgetful", "^G|incompatible orders", 4)[0]
        self.assertRegex(first, r"^op txn append \d+ \d+( r \d+)?( client=\d)?$")


class Placing(DrawnCase):
    def test_a_torn_write_of_a_rare_checkpoint_is_found(self) -> None:
        lines = self.smallest("explore", self.adapter(CHECKPOINTS), "--kinds=crash,writeback")
        self.assertIn("bad checksum", self.violation["explanation"])
        self.assertLessEqual(len(self.operations(lines)), 3, lines)

    def test_the_search_varies_sizes_and_shrinking_halves_them(self) -> None:
        lines = self.smallest("explore", self.adapter(SIZES), "--kinds=kill")
        (operation,) = self.operations(lines)
        self.assertIn(int(operation.removeprefix("op add 1 size=")), range(19_990, 40_000))

    def test_a_report_counts_the_operations_and_the_shapes(self) -> None:
        tested = self.report("explore", self.store("kv", "none"), "--trials=20",
                             "--kinds=kill")["tested"]
        self.assertEqual(set(tested["operations"]), {"delete", "get", "put"})
        self.assertLessEqual({"dense", "sweep"}, set(tested["shapes"]))


class Commands(DrawnCase):
    def test_a_shrink_keeps_a_fault_at_its_write(self) -> None:
        steps = [f"op transfer {it % 3} 3 {it}\nwait 1s" for it in range(1, 9)]
        write("a.schedule", f"app processes cluster={self.store('bank', 'halfway')}", *steps,
              "crash db at write log #12 for 1s")
        lines = self.lines_of(self.partita("shrink", "a.schedule", code=1))
        self.assertEqual([it.split()[1] for it in self.operations(lines)], ["transfer"])
        self.assertRegex(lines[-1], "^kill db ")

    def test_a_counterexample_replays_until_it_is_fixed(self) -> None:
        self.smallest("explore", self.store("set", "unsynced"))
        self.assertIn("replay: exact", self.text("replay", self.entry, code=1))
        self.assertIn("1 reproduce", self.text("regress", code=1))
        program = pathlib.Path("planted_store.py")
        program.write_text(program.read_text().replace('BUG != "unsynced"', "True"))
        self.assertIn("1 fixed", self.text("regress", "--neighbours=40"))

    def test_given_operations_replace_the_drawn_ones(self) -> None:
        words = "--with=op add 7", "--with=wait 1s", "--kinds=crash"
        for search in "explore", "exhaust":
            with self.subTest(search=search):
                self.report(search, self.store("set", "unsynced"), *words, "--no-save", code=1)
        report = self.report("explore", self.store("set", "none"), *words, "--trials=10")
        self.assertEqual(sum(report["tested"]["operations"]["add"].values()), 10)

    def test_a_campaign_draws_operations(self) -> None:
        campaign = write("a.campaign",
                         f"explore {self.store('set', 'unsynced')} --trials {ENOUGH_TRIALS}")
        self.assertIn("lost element", self.text("campaign", "run", campaign, code=1))


class Redis(DrawnCase):
    def test_the_lost_write_takes_one_power_loss(self) -> None:
        file = self.cluster("node redis: redis-server --protected-mode no --appendonly yes",
                            "workload: set", "op add: redis-cli -e -h redis sadd numbers ${value}",
                            "op read: redis-cli -e -h redis smembers numbers")
        lines = self.smallest("explore", file, "--kinds=crash")
        self.assertEqual(self.violation["kind"], "lost element")
        *adds, fault = (it for it in lines if not it.startswith(("wait ", "operations ")))
        self.assertIn(adds, (["op add 1"], ["op add 1", "op add 2"]))
        self.assertRegex(fault, "^(fault crash|crash|restart) ")


unittest.main()
