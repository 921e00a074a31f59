"""check_experiments.py PARTITA [TEST...]: the experiments that an excuse must win."""
import contextlib
import json
import sqlite3
import subprocess
import unittest

from cluster_case import ClusterCase, write

# Appends to its log for each connection on port 7. The argument says what it does for the
# connections after a failed append.
STORE = r"""socket(SERVER, 2, 1, 0); setsockopt(SERVER, 1, 2, 1);
bind(SERVER, pack("Snx12", 2, 7)); listen(SERVER, 9);
my ($mode, $has_failed, $count) = @ARGV;
while (accept(PEER, SERVER)) {
    sysread(PEER, my $request, 99);
    sleep if $has_failed && $mode eq "hangs";
    sleep 8 if $has_failed && $mode eq "refuses-late";
    sysread(PEER, $request, 99), close(PEER), next if $has_failed && $mode eq "ignores";
    open($watchers[@watchers], ">&PEER"), close(PEER), next if $request eq "watch\n";
    exit 3 if $has_failed && $mode eq "exits" && ++$count == 4;
    my $is_stored = !($has_failed && $mode =~ /refuses/) &&
        open(LOG, ">>log") && syswrite(LOG, "x" x 8192);
    $has_failed ||= !$is_stored;
    syswrite(PEER, $is_stored ? "ok\n" : "error\n");
    close(PEER);
}"""
# Keeps the last line that is not `get` in its memory.
REGISTER = r"""socket(SERVER, 2, 1, 0); setsockopt(SERVER, 1, 2, 1);
bind(SERVER, pack("Snx12", 2, 7)); listen(SERVER, 9);
my $value = "null\n";
while (accept(PEER, SERVER)) {
    sysread(PEER, my $request, 99);
    $request eq "get\n" ? syswrite(PEER, $value) : ($value = $request);
    close(PEER);
}"""
ADD = 'add() { exec 3<>/dev/tcp/db/7; echo $1 >&3; read -t 2 reply <&3; test "$reply" = ok; }'
# A thread adds to the balance after a sleep, and the main thread at once.
ACCOUNT = """#define _GNU_SOURCE
#include <pthread.h>
#include <time.h>
#include <unistd.h>
_Atomic int balance;
void* pay(void* unused) { usleep(50000); balance += 1; return unused; }
int main(void) {
    pthread_t job;
    struct timespec start, end;
    pthread_create(&job, 0, pay, 0);
    %s
}"""
CHILD = """#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>
int main(void) {
    if (fork() == 0) abort();
    wait(0);
    if (fork() == 0) { usleep(1000); if (access("input", F_OK) != 0) abort(); _exit(0); }
    close(creat("input", 0600));
    wait(0);
}"""


def steps(*lines):
    return [f"--with={it}" for it in lines]


class ExperimentCase(ClusterCase):
    def excuses(self, command, *words):
        report = json.loads(self.partita(command, "--json", *words))
        return {it["name"] for it in report.get("excuses", [])}

    def compile(self, source):
        subprocess.run(["cc", "-g", "-w", "-pthread", write("a.c", source), "-o", "a"], check=True)


class DiskErrors(ExperimentCase):
    FAULT = steps("fault full_disk db", "wait 1500ms", "fault resolve_all")

    def run_store(self, mode, client, *lines):
        write("db.pl", STORE)
        write("client.sh", ADD, "sleep 1", client, "true")
        write("final.sh", ADD, "add 0")
        file = self.cluster(f"node db: perl db.pl {mode}", "ready db: true",
                            "client: bash client.sh", *lines)
        return "run", file, "--set=disk-exits=restart", *self.FAULT

    def test_a_server_that_refuses_is_restarted_and_one_that_hangs_is_not(self):
        for client, reason in (("add 1", "db is not restarted"),
                               ("add 1; sleep 1; add 2", "server does not answer")):
            with self.subTest(client):
                refusal = self.run_store("refuses", client, "final: bash final.sh")
                self.assertIn("forced-restart", self.excuses(*refusal))
                hang = self.run_store("hangs", client, "final: bash final.sh")
                self.assertIn(reason, self.text(*hang, code=1))

    def test_a_hang_is_a_failure_although_the_clients_time_out_and_end_well(self):
        client = "add 1; sleep 1; add 2"
        self.assertIn("server does not answer", self.text(*self.run_store("hangs", client), code=1))
        self.text(*self.run_store("refuses", client))

    def test_the_end_of_a_connection_that_the_client_has_given_up_is_no_answer(self):
        ignored = self.run_store("ignores", "add 1; sleep 1; add 2", "final: bash final.sh")
        self.assertIn("db is not restarted", self.text(*ignored, code=1))

    def test_a_refusal_counts_although_it_comes_after_the_timeout(self):
        late = self.run_store("refuses-late", "add 1", "final: bash final.sh", "recovers: 1h")
        self.assertIn("forced-restart", self.excuses(*late))

    def test_a_long_poll_is_no_hang(self):
        self.text(*self.run_store("refuses", "add 1; sleep 1; add watch"))

    def test_an_exit_has_no_excuse_once_the_server_has_acknowledged_an_update(self):
        event = """echo '{"process":'$n',"type":"'%s'","f":"write","value":'$n'}'"""
        client = (f"for n in 1 2 3 4 5; do {event % 'invoke'}; "
                  f"add $n && type=ok || type=info; {event % '$type'}; sleep 1; done")
        self.assertIn("db exited with code 3",
                      self.text(*self.run_store("exits", client, "check: register"), code=1))
        quiet = self.run_store("exits", "for n in 1 2 3 4 5; do add $n; sleep 1; done")
        self.assertIn("disk-exit", self.excuses(*quiet))


class Exits(ExperimentCase):
    def server(self, condition):
        write("db.sh", f"{condition} && mkdir once && exit 3", "exec sleep 1e6")
        return self.cluster("node db: sh db.sh", "restart db: always", "ready db: true",
                            "client: sleep 30")

    def test_an_exit_that_needs_no_fault_fails_with_one_too(self):
        file = self.server("sleep 5")
        for faults in [], steps("fault kill db"):
            self.assertIn("it needs no fault", self.text("run", file, *faults, code=1))

    def test_an_exit_that_a_fault_has_caused_has_its_excuse(self):
        file = self.server("! mkdir started")
        self.assertIn("policy-exit", self.excuses("run", file, *steps("fault kill db")))

    def test_only_a_crash_that_occurs_without_faults_is_intended(self):
        self.compile(CHILD)
        self.assertIn("child-crash", self.excuses("run", "--", "./a"))
        self.assertIn("child crashed", self.text("explore", "--", "./a", code=1))


class Delays(ExperimentCase):
    def test_a_race_with_a_thread_that_sleeps_is_a_failure(self):
        self.compile(ACCOUNT % "balance = balance + 2; pthread_join(job, 0); return balance != 3;")
        self.text("explore", "--", "./a", code=1)

    def test_so_is_one_that_needs_several_stalls_to_outlast_the_sleep(self):
        self.compile(ACCOUNT.replace("50000", "200000") % """int seen = balance; getppid();
            getuid(); balance = seen + 2; pthread_join(job, 0); return balance != 3;""")
        self.text("explore", "--", "./a", code=1)

    def test_a_deadline_that_only_a_clock_shows_is_a_missed_timeout(self):
        self.compile(ACCOUNT % """clock_gettime(CLOCK_MONOTONIC, &start); getppid();
            clock_gettime(CLOCK_MONOTONIC, &end); pthread_join(job, 0);
            return (end.tv_sec - start.tv_sec) * 1e9 + end.tv_nsec - start.tv_nsec > 80e6;""")
        self.assertIn("sensitive-to-time", self.excuses("explore", "--trials=400", "--", "./a"))


class Workloads(ExperimentCase):
    def test_a_lock_that_a_power_loss_has_brought_back(self):
        lines = steps("op acquire", "op release", "operations all", "fault crash store")
        for release, code in ("rmdir lock && sync .", 0), ("rmdir lock", 1):
            file = self.cluster("workload: lock clients=1 processes=1", "recovers: 20s",
                                "op acquire: sh -c 'mkdir lock && sync .'",
                                f"op release: sh -c '{release}'")
            self.text("run", file, *lines, code=code)

    def test_a_loss_is_blamed_on_written_clients_only_if_it_needs_them(self):
        write("db.pl", REGISTER)
        write("ask.sh", "exec 3<>/dev/tcp/db/7; echo $1 >&3; cat <&3")
        for client, faults in ("null", []), ("get", ["fault kill db"]):
            file = self.cluster("node db: perl db.pl", "ready db: true",
                                "workload: register sequential functions=write,read",
                                "op write: bash ask.sh ${value}", "op read: bash ask.sh get",
                                f"client: sh -c 'sleep 3; bash ask.sh {client} > answer'")
            lines = steps("op write 1 client=2", "operations all", *faults)
            if faults:
                self.assertIn("lost write", self.text("run", file, *lines, code=1))
            else:
                self.assertIn("own-clients", self.excuses("run", file, *lines))


class FirstStart(ExperimentCase):
    def test_its_failure_is_saved_and_the_printed_line_leaves_it_out(self):
        write("db.sh", "test -e id || echo 1 > id", "test -s id && exec sleep 1e6")
        lines = "node db: sh db.sh", "ready db: test -s id", "faults: kill"
        text = self.text("explore", self.cluster(*lines), "--trials=200", code=1)
        self.assertIn("leaves that out: first-start db: off", text)
        self.partita("regress", code=1)
        text = self.text("explore", self.cluster(*lines, "first-start db: off"), "--trials=200")
        self.assertRegex(text, "not tried .* faults in the first start of db")

    def test_a_restart_policy_does_not_hide_why_the_server_is_not_ready(self):
        write("db.sh", "test -e id || echo 1 > id", "test -s id && exec sleep 1e6",
              "echo no id >&2; exit 3")
        self.cluster("node db: sh db.sh", "ready db: test -s id", "restart db: always")
        file = write("a.schedule", "app processes cluster=a.cluster first-start=on",
                     "kill db at create id #1 for 1s")
        self.assertRegex(self.text("run", file, code=1), "not ready .* ends with: no id")

    def test_it_is_reported_after_another_failure(self):
        write("db.sh", "test -e id || echo 1 > id", "test -s id || exit 3",
              "test -e late && exit 4", "sleep 3; touch late; exec sleep 1e6")
        file = self.cluster("node db: sh db.sh", "ready db: test -s id", "client: sleep 4",
                            "faults: kill")
        bugs = self.report("explore", file, "--trials=200", "--keep-going", code=1)["bugs"]
        self.assertRegex(" ".join(it["violation"]["explanation"] for it in bugs),
                         "^db exited with code 4.* db exited with code 3$")


class DeletedExcuses(ExperimentCase):
    def test_the_results_of_a_campaign_that_name_one_still_open(self):
        write("test.sh", "sh -c 'kill -ABRT $$'", "true")
        self.partita("campaign", "run", write("a.campaign", "explore --trials 5 -- sh test.sh"))
        with contextlib.closing(sqlite3.connect("a.db")) as results, results:
            results.execute("UPDATE campaign_excuses SET name = 'first-start'")
        report = self.report("campaign", "status", "a.db")
        self.assertIn("deleted", [it["name"] for it in report["excuses"]])

    def test_a_schedule_may_still_refuse_one(self):
        self.text("run", "--set=no-excuse=finished-service,overlap,ended-children", "--", "true")


if __name__ == "__main__":
    unittest.main()
