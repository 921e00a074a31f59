"""A failure is reported, and names what of Partita may have caused it: a gap, a call, the date."""
import datetime
import json
import re
import subprocess
import unittest

from case import IMPORTS
from cluster_case import ClusterCase, write

GAP = "ctypes.CDLL(None).msgget(0, 0o600)"
SURVIVED = ("warning: python3 on db used msgget, which is not simulated .*"
            "The undisturbed trial meets this gap too, and holds")
RESTART = "--with=fault kill db", "--with=wait 1s", "--with=fault restart db", "--with=sleep 1"


class Gaps(ClusterCase):
    def server(self, at_start: str, at_restart: str) -> str:
        write("db.py", IMPORTS + at_start, "if os.path.exists('started'):", "    " + at_restart,
              "open('started', 'w').close()", "time.sleep(1e6)")
        return self.cluster("node db: python3 db.py", "faults: kill")

    def run_restart(self, file: str, *options: str, code: int) -> str:
        return self.text("run", file, "--with=sleep 1", *RESTART, *options, code=code)

    def test_a_gap_that_is_survived_hides_no_failure(self) -> None:
        file = self.server(GAP, "sys.exit(1)")
        self.assertRegex(self.run_restart(file, code=1), SURVIVED)
        self.assertRegex(self.text("exhaust", file, "--kinds=kill:1s", "--deviations=1",
                                   "--no-save", code=1), "minimal counterexamples")

    def test_such_a_failure_is_shrunk_saved_and_replayed(self) -> None:
        file = self.server(GAP, "sys.exit(1)")
        self.assertRegex(self.text("explore", file, code=1), SURVIVED)
        stored = self.partita("corpus", "list").split()[0]
        self.assertRegex(self.text("replay", stored, code=1), SURVIVED)
        self.partita("regress", code=1)

    def test_a_gap_that_only_the_fault_leads_to_is_no_verdict(self) -> None:
        self.run_restart(self.server("", GAP + "; sys.exit(1)"), code=4)

    def test_every_gap_before_the_failure_must_be_survived(self) -> None:
        other = "ctypes.CDLL(None).prctl(25); sys.exit(1)"
        self.run_restart(self.server(GAP, other), code=4)

    def test_a_gap_is_not_survived_if_the_undisturbed_trial_fails(self) -> None:
        self.run_restart(self.server(GAP + "; sys.exit(1)", "pass"), code=4)

    def test_a_failure_without_a_fault_is_not_compared_with_other_settings(self) -> None:
        script = f"import ctypes, os; {GAP}; exit(os.cpu_count() > 1)"
        self.text("run", "--set=processor-count=4", "--", "python3", "-c", script, code=4)


class Dates(ClusterCase):
    def dated(self, line: str, client: str) -> str:
        return self.cluster("node idle: sleep infinity", line, "client: " + client)

    def printed_date(self, *words: str) -> str:
        text = self.text("run", "--set=logs=on", *words)
        return re.findall(r"prints (\d{4}-\S+)", text)[0]

    def make_certificate(self) -> None:
        for line in ("req -x509 -newkey ed25519 -nodes -keyout key -out cert.pem -subj /CN=db",
                     "x509 -in cert.pem -outform DER -out cert.der"):
            subprocess.run(["openssl", *line.split()], check=True, capture_output=True)

    def test_a_line_or_a_parameter_sets_the_date(self) -> None:
        show = "sh -c 'date -u +%FT%R >&2'"
        for line, date in (("", "2023-11-14T22:13"), ("date: 2030-01-31", "2030-01-31T00:00"),
                           ("date: 1999-12-31 12:30:00", "1999-12-31T12:30")):
            self.assertEqual(self.printed_date(self.dated(line, show)), date)
        self.assertEqual(self.printed_date("a.cluster", "--set=start-date=2031-02-03T04:05:06Z"),
                         "2031-02-03T04:05")

    def test_a_date_that_does_not_exist_is_refused(self) -> None:
        for date in "2030-02-30", "tomorrow", "1969-12-31", "2200-01-01", "2030-01-31T12":
            self.assertRegex(self.text("run", self.dated("date: " + date, "true"), code=2),
                             "a.cluster:3: .*expected today, or a date")
            self.partita("run", "--set=start-date=" + date, "--", "true", code=2)

    def test_a_counterexample_stores_the_date_of_today(self) -> None:
        before = datetime.datetime.now(datetime.timezone.utc)
        text = self.partita("explore", self.dated("date: today", "false"), "--json", code=1)
        schedule = json.dumps(json.loads(text)["schedule"])
        date = datetime.datetime.fromisoformat(re.findall(r"\d{4}-[-\dT:]+Z", schedule)[0])
        self.assertTrue(before <= date <= before + datetime.timedelta(hours=25), date)
        self.partita("regress", code=1)

    def test_a_failure_names_a_certificate_that_is_not_yet_valid(self) -> None:
        self.make_certificate()
        verify = "openssl verify -CAfile cert.pem cert.pem"
        self.assertRegex(self.text("run", "--", *verify.split(), code=1),
                         "certificate cert.pem, which is not yet valid.*`date: today`")
        self.assertIn("certificate cert.der, which is not yet valid",
                      self.text("run", "--", "sh", "-c", "cat cert.der >copy; false", code=1))
        self.partita("run", "--set=start-date=today", "--", *verify.split())
        self.partita("run", self.dated("date: today", f"sh -c '{verify} >&2'"))

    def test_a_certificate_that_is_valid_or_unread_is_not_named(self) -> None:
        self.make_certificate()
        for date, command in ("today", "cat cert.pem >copy"), ("2023-01-01", "ls -l cert.pem"):
            words = "run", "--set=start-date=" + date, "--", "sh", "-c", command + "; false"
            self.assertNotIn("warning", self.text(*words, code=1))


unittest.main()
