// A user's application in the same program, with a one-line main. Its failures are reported and
// never end the program.

#include "program_runs.hpp"

#include <csignal>
#include <functional>

#include <partita/cli/program.hpp>
#include <partita/partita.hpp>
#include <partita/testing/regression_suite.hpp>

namespace partita::test::user_program_test {

using namespace std::chrono_literals;

struct ping {
    std::uint64_t number = 0;
};
PARTITA_MESSAGE(ping, number)
struct begin {};
PARTITA_MESSAGE(begin)

/// What a node does with a ping.
using reaction = std::function<void(context&, const ping&)>;

class pinger {
   public:
    using accepts = messages<ping, begin>;
    explicit pinger(reaction then) : then_(std::move(then)) {}
    void on_message(context& self, const begin&) {
        for (const node_id each : self.members()) {
            if (each != self.node()) self.send(self.peer(each), ping{1});
        }
        self.reply(self.caller(), begin{});
    }
    void on_message(context& self, const ping& message) { then_(self, message); }

   private:
    reaction then_;
};

/// Also pings the other nodes when n1 starts, before the pings of the workload.
struct early_pinger : pinger {
    using pinger::pinger;
    void on_start(context& self) {
        if (self.node() != node_id("n1")) return;
        for (const char* each : {"n2", "n3"}) self.send(self.peer(node_id(each)), ping{0});
    }
};

/// n1 pings n2 and n3.
template <typename Pinger = pinger>
application pings(const reaction& then) {
    command_definition go;
    go.usage = "go";
    go.run = [](fiber_context& self, const command&) {
        (void)self.call<begin>(self.local("pinger"), begin{}, 1s);
        return response::ok();
    };
    return define_application("pings")
        .nodes({.least = 2, .most = 5, .usual = 3})
        .on_start([then](node& here, const settings&) { here.spawn<Pinger>("pinger", then); })
        .command(go)
        .workload({"n1 go"})
        .always("all-are-pinged", "nobody is left out",
                [](const evidence& trial) -> std::optional<finding> {
                    const auto pinged = trial.trace.notes<ping>().size();
                    if (pinged + 1 >= trial.nodes.size()) return std::nullopt;
                    return finding{"left out", std::to_string(pinged) + " were pinged"};
                })
        .always("n2-is-pinged", "n2 is not left out",
                [](const evidence& trial) -> std::optional<finding> {
                    for (const auto& each : trial.trace.notes<ping>()) {
                        if (each.node == node_id("n2")) return std::nullopt;
                    }
                    return finding{"n2 left out", "n2 was never pinged"};
                });
}

program_run call(const test_directory& here, const application& app, const std::string& line) {
    const auto main = [&](int argc, char** argv) { return run_program(argc, argv, {app}); };
    std::vector<std::string> all = words(line);
    all.insert(all.begin(), "/usr/local/bin/pinging");
    return here.call_function(main, all);
}
program_run call(const test_directory& here, const reaction& then, const std::string& line) {
    return call(here, pings(then), line);
}

const reaction well_behaved = [](context& self, const ping& message) { self.note(message); };

TEST(user_program, uses_its_own_name_in_messages) {
    const test_directory here;
    const auto found = call(here, well_behaved, "exhaust pings");
    EXPECT_EQ(found.code, 1) << found;
    EXPECT_TRUE(last_line(found.out).starts_with("replay: pinging replay ")) << found;
    EXPECT_TRUE(contains(call(here, well_behaved, "list").out, "all-are-pinged"));
    // Only the stock program has the zoo.
    EXPECT_EQ(call(here, well_behaved, "zoo --list").code, 2);
    EXPECT_TRUE(
        contains(call(here, well_behaved, "run kv").err, "pinging: unknown application 'kv'"));
}

TEST(user_program, checks_a_selected_property_and_replays_with_it) {
    const test_directory here;
    EXPECT_EQ(call(here, well_behaved, "exhaust pings --json").json()["failing"], 3);
    const auto found =
        call(here, well_behaved, "exhaust pings --property n2-is-pinged --json --corpus one.db");
    EXPECT_EQ(found.json()["failing"], 2) << found;
    EXPECT_EQ(found.json()["minimal"], 1) << found;
    const std::string id = found.json()["counterexamples"][0];
    const auto replayed = call(here, well_behaved, "replay --corpus one.db --json " + id);
    EXPECT_EQ(replayed.json()["violation"]["property"], "n2-is-pinged") << replayed;
    EXPECT_EQ(replayed.json()["replay"], "exact");
}

TEST(user_program, a_crash_of_the_application_is_a_finding) {
    const test_directory here;
    const reaction crashes = [](context& self, const ping& message) {
        self.note(message);
        if (self.node() == node_id("n3")) std::raise(SIGSEGV);
    };
    const auto run = call(here, crashes, "run pings --trace");
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_TRUE(contains(run.out, "kind: signal SIGSEGV")) << run;
    EXPECT_TRUE(contains(run.out, "* ping{number: 1}")) << run;
    EXPECT_TRUE(contains(unwrapped(run.out),
                         "signal SIGSEGV while n3 handled ping{number: 1} from n1 (event "))
        << run;
#ifndef NDEBUG  // without debug information the line is unknown
    EXPECT_TRUE(contains(unwrapped(run.out), ", at user_program_test.cpp:")) << run;
#endif
    const auto found = call(here, crashes, "exhaust pings --json");
    EXPECT_EQ(found.code, 1) << found;
    // A crashed run reports no messages to omit, so the search does not continue from it.
    EXPECT_EQ(found.json()["failing"], 1) << found;
    EXPECT_EQ(found.json()["minimal_failing"], nlohmann::json::parse("[[]]")) << found;
    const auto replayed = call(
        here, crashes, "replay --json " + found.json()["counterexamples"][0].get<std::string>());
    EXPECT_EQ(replayed.json()["violation"]["kind"], "signal SIGSEGV") << replayed;
}

TEST(user_program, runs_a_trial_once_and_in_process_with_the_here_flag) {
    const test_directory here;
    const reaction prints = [](context& self, const ping& message) {
        self.note(message);
        std::cout << "handled by " << ::getppid() << std::endl;
    };
    const std::string mine = "handled by " + std::to_string(::getpid()) + "\n";
    const auto in_worker = call(here, prints, "run pings");
    EXPECT_FALSE(contains(in_worker.err, mine)) << in_worker;
    EXPECT_EQ(std::count(in_worker.err.begin(), in_worker.err.end(), '\n'), 2) << in_worker;
    const auto in_program = call(here, prints, "run pings --here");
    EXPECT_TRUE(in_program.out.starts_with(mine + mine + "verdict: holds\n")) << in_program;

    const reaction crashes = [](context&, const ping&) { std::raise(SIGSEGV); };
    EXPECT_EQ(call(here, crashes, "run pings --here").code, -1);
}

TEST(user_program, explore_reports_why_trials_were_inconclusive_and_how_to_replay_one) {
    const test_directory here;
    const auto strike = [](node&, const std::vector<std::string>&, bool) -> result<void> {
        return fail(error_code::bad_input, "there is no page");
    };
    const application tearing = define_application("pings").custom_fault(
        {.usage = "torn-page NODE first", .strike = strike, .words = one_of({"first"})});
    const auto explore = [&](const std::string& more) {
        return here.call_function(
            [&](int count, char** line) { return run_program(count, line, {tearing}); },
            words("mine explore pings --kinds custom --trials 50 --seed 1" + more));
    };
    const auto run = explore("");
    EXPECT_EQ(run.code, 4) << run;
    EXPECT_TRUE(contains(run.out, "the first inconclusive trial: bad schedule: ")) << run;
    EXPECT_TRUE(contains(run.out, "there is no page\nreplay: mine run - --trace <<'.'\n")) << run;
    const auto json = explore(" --json").json();
    EXPECT_EQ(json["verdict"], "inconclusive") << json;
    EXPECT_GT(json["inconclusive"], 0);
    EXPECT_EQ(json["first_inconclusive"]["reason"]["kind"], "bad schedule") << json;
    const std::string command = json["first_inconclusive"]["command"];
    EXPECT_TRUE(contains(command, "\nfault torn-page n")) << command;
}

TEST(user_program, an_application_that_never_returns_is_ended_by_the_watchdog) {
    const test_directory here;
    const reaction hangs = [](context&, const ping&) {
        volatile bool spinning = true;
        while (spinning) {
        }
    };
    const auto run = call(here, hangs, "run pings --watchdog 200ms --json");
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_EQ(run.json()["violation"]["kind"], "hang") << run;
}

struct unheard {};
PARTITA_MESSAGE(unheard)

TEST(user_program, messages_that_no_actor_accepted_are_reported_below_the_verdict) {
    const test_directory here;
    const auto report_for = [&](const reaction& also) {
        const reaction both = [&](context& self, const ping& message) {
            self.note(message);
            also(self, message);
        };
        const std::string out = call(here, both, "run pings").out;
        return out.substr(0, out.find("n1 go : ok"));
    };
    EXPECT_EQ(report_for([](context& self, const ping&) { self.send(self.sender(), unheard{}); }),
              "verdict: holds\n"
              "2 messages were not accepted: n2 -> n1 unheard #1 (not in `accepts`), ...\n");
    EXPECT_EQ(report_for([](context& self, const ping&) {
                  if (self.node() == node_id("n3")) self.send(self.peer(node_id("n1")), unheard{});
              }),
              "verdict: holds\n"
              "1 message was not accepted: n3 -> n1 unheard #1 (not in `accepts`)\n");
    EXPECT_EQ(report_for([](context& self, const ping&) {
                  self.spawn_fiber("brief", [](fiber_context&) {});
                  if (self.node() == node_id("n2")) self.send(self.local("brief"), unheard{});
                  if (self.node() == node_id("n2")) self.send(self.local("typo"), unheard{});
              }),
              "verdict: holds\n2 messages were not accepted: n2 -> n2 unheard (no actor 'brief'), "
              "...\n");
    EXPECT_EQ(report_for([](context&, const ping&) {}), "verdict: holds\n");
    // Raft servers handle connection events and ignore membership events.
    const program_run raft = here.call({"run", "raft", "--set", "overlay=full-mesh"});
    EXPECT_TRUE(raft.out.starts_with("verdict: holds\nn1 write")) << raft;
}

TEST(user_program, an_exception_is_a_finding) {
    const test_directory here;
    const reaction throws = [](context&, const ping&) {
        throw std::runtime_error("no pings, please");
    };
    const auto run = call(here, throws, "run pings");
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_TRUE(contains(run.out, "no pings, please")) << run;
    EXPECT_EQ(last_line(run.out), "replay: pinging run pings --trace");
}

/// Behaves the same in every new process, but differently in two runs within one process.
reaction leaky() {
    return [](context& self, const ping& message) {
        static std::uint64_t runs = 0;
        self.note(ping{message.number + ++runs});
    };
}

TEST(user_program, nondeterminism_is_reported_with_the_first_event_that_differs) {
    const test_directory here;
    EXPECT_EQ(call(here, leaky(), "run pings").code, 0);
    const auto run = call(here, leaky(), "run pings --twice");
    EXPECT_EQ(run.code, 3) << run;
    EXPECT_TRUE(contains(run.out, "nondeterministic: two runs of one schedule differ")) << run;
    EXPECT_TRUE(contains(run.out, "note ping{number: ")) << run;
    EXPECT_EQ(last_line(run.out), "replay: pinging run pings --twice --trace");
    const auto found = call(here, leaky(), "exhaust pings --json");
    EXPECT_EQ(found.code, 3) << found;
    EXPECT_TRUE(found.json().contains("nondeterminism")) << found;
    EXPECT_FALSE(std::filesystem::exists(here / "partita.db"));
}

TEST(user_program, application_output_does_not_mix_with_the_results) {
    const test_directory here;
    const reaction prints = [](context& self, const ping& message) {
        self.note(message);
        std::cout << "got a ping" << std::endl;
    };
    const auto run = call(here, prints, "run pings --json");
    EXPECT_EQ(run.code, 0) << run;
    EXPECT_EQ(run.json()["verdict"], "holds");
    EXPECT_TRUE(contains(run.err, "got a ping")) << run;
}

TEST(user_program, regress_passes_after_a_fix_and_fails_after_a_regression) {
    const test_directory here;
    const reaction loses = [](context& self, const ping& message) {
        if (self.node() == node_id("n2")) self.note(message);
    };
    here.write("plain.schedule", "app pings nodes=3\nn1 go\n");
    EXPECT_TRUE(contains(call(here, loses, "corpus add plain.schedule").out, "added "));
    EXPECT_EQ(call(here, loses, "regress").code, 1);
    const auto fixed = call(here, well_behaved, "regress --junit report.xml");
    EXPECT_EQ(fixed.code, 0) << fixed;
    EXPECT_TRUE(contains(fixed.out, "trace changed, fixed")) << fixed;
    EXPECT_TRUE(contains(text_of(here / "report.xml"), "failures=\"0\"")) << fixed;
    EXPECT_EQ(call(here, well_behaved, "corpus list --json").json()[0]["status"], "fixed");
    const auto relapse = call(here, loses, "regress");
    EXPECT_EQ(relapse.code, 1) << relapse;
    EXPECT_TRUE(contains(relapse.out, "exact, reproduces again")) << relapse;
}

TEST(user_program, a_bug_hidden_by_an_added_message_is_not_reported_as_fixed) {
    const test_directory here;
    const std::string one = " --property n2-is-pinged";
    ASSERT_EQ(call(here, well_behaved, "exhaust pings --kinds omission" + one).code, 1);
    std::string file = call(here, well_behaved, "corpus export --all --out texts").out;
    file.pop_back();
    const reaction counts = [](context& self, const ping& message) {
        if (message.number != 0) self.note(message);
    };
    const application edited = pings<early_pinger>(counts);
    const std::string edit = "moved omit n1 -> n2 ping #1 to #2 (no failure as stored)";
    const auto regress = call(here, edited, "regress");
    EXPECT_EQ(regress.code, 1) << regress;
    EXPECT_TRUE(contains(regress.out, "repaired, reproduces")) << regress;
    EXPECT_TRUE(contains(regress.out, edit)) << regress;
    const auto replay = call(here, edited, "replay " + file + " --json");
    EXPECT_EQ(replay.code, 1) << replay;
    EXPECT_EQ(replay.json()["edits"], nlohmann::json::array({edit}));
    const auto tests = regression_tests((here / "texts").string(), {edited});
    ASSERT_EQ(tests.size(), 1u);
    EXPECT_TRUE(contains(tests[0].run(), edit)) << tests[0].run();

    const reaction always = [](context& self, const ping&) { self.note(ping{1}); };
    const auto fixed = call(here, pings<early_pinger>(always), "regress");
    EXPECT_EQ(fixed.code, 0) << fixed;
    EXPECT_TRUE(contains(fixed.out, "trace changed, fixed")) << fixed;
    EXPECT_TRUE(contains(fixed.out, "tried 1 similar schedule:")) << fixed;
}

TEST(user_program, a_replay_checks_all_properties_and_needs_the_stored_one) {
    const test_directory here;
    const reaction throws = [](context&, const ping&) { throw std::runtime_error("no"); };
    const reaction ignores = [](context&, const ping&) {};
    here.write("plain.schedule", "app pings nodes=3\nn1 go\n");
    ASSERT_EQ(call(here, throws, "corpus add plain.schedule --corpus thrown.db").code, 0);
    const auto swallowed = call(here, ignores, "regress --corpus thrown.db");
    EXPECT_EQ(swallowed.code, 1) << swallowed;
    EXPECT_TRUE(contains(swallowed.out, "fails differently: all-are-pinged")) << swallowed;

    ASSERT_EQ(call(here, ignores, "corpus add plain.schedule").code, 0);
    application edited = pings(ignores);
    edited.properties.front().check = [](const evidence&) { return std::optional<finding>{}; };
    const auto other = call(here, edited, "regress");
    EXPECT_EQ(other.code, 1) << other;
    EXPECT_TRUE(contains(other.out, "fails differently: n2-is-pinged")) << other;
    edited.properties.clear();
    const auto unchecked = call(here, edited, "regress");
    EXPECT_EQ(unchecked.code, 4) << unchecked;
    EXPECT_TRUE(contains(unchecked.out, "\"all-are-pinged\" no longer exists")) << unchecked;
}

TEST(user_program, a_report_is_well_formed_with_any_application_text) {
    const test_directory here;
    const reaction throws_markup = [](context&, const ping&) {
        throw std::runtime_error("<&\"' \x01\xff ]]> \xc3\xa9");
    };
    here.write("plain.schedule", "app pings nodes=3\nn1 go\n");
    (void)call(here, throws_markup, "corpus add plain.schedule");
    const auto run = call(here, throws_markup, "regress --junit report.xml");
    EXPECT_EQ(run.code, 1) << run;
    const std::string report = text_of(here / "report.xml");
    EXPECT_TRUE(contains(report, "&lt;&amp;")) << report;
    const std::string parse =
        "python3 -c 'import sys, xml.dom.minidom; xml.dom.minidom.parse(sys.argv[1])' '" +
        (here / "report.xml").string() + "'";
    EXPECT_EQ(std::system(parse.c_str()), 0) << report;
    EXPECT_NO_THROW((void)call(here, throws_markup, "run pings --json").json());
}

}  // namespace partita::test::user_program_test
