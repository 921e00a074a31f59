// Where and when a real node crashes or pauses, compared with simulation where both can do it.

#include "program_runs.hpp"

#include <thread>

#include <partita/cli/program.hpp>
#include <partita/partita.hpp>
#include <partita/runtime/disk_operation.hpp>

namespace partita::test::cluster_sites_test {

using nlohmann::json;
using namespace std::chrono_literals;

std::int64_t seconds_in(duration time) {
    return std::chrono::duration_cast<std::chrono::seconds>(time).count();
}

struct slept {
    std::int64_t ns = 0;
};
PARTITA_MESSAGE(slept, ns)

command_definition command_of(std::string usage,
                              std::function<response(fiber_context&, const command&)> run) {
    command_definition definition;
    definition.usage = std::move(usage);
    definition.run = std::move(run);
    return definition;
}

/// `sleep` sleeps for one second and responds with the seconds that passed by its clock; `work`
/// keeps the process busy for one second while a timer is due. `pay` stores two entries, each with
/// a sync of its own, and `paid` lists them. `dawdle` keeps the process busy before a sync.
application sleepers() {
    return define_application("sleepers")
        .nodes({.least = 1, .most = 3, .usual = 1})
        .on_start([](node&, const settings&) {})
        .command(command_of("sleep",
                            [](fiber_context& self, const command&) {
                                const time_point begun = self.now();
                                self.sleep(1s);
                                const duration passed = self.now() - begun;
                                self.note(slept{passed.count()});
                                return response::ok(std::to_string(seconds_in(passed)));
                            }))
        .command(command_of("work",
                            [](fiber_context& self, const command&) {
                                const time_point begun = self.now();
                                std::this_thread::sleep_for(1s);
                                self.sleep(1ms);
                                return response::ok(std::to_string(seconds_in(self.now() - begun)));
                            }))
        .command(command_of("pay",
                            [](fiber_context& self, const command&) {
                                for (const char* key : {"balance", "receipt"}) {
                                    self.storage().put(key, "1");
                                    self.storage().sync();
                                }
                                return response::ok();
                            }))
        .command(command_of("dawdle",
                            [](fiber_context& self, const command&) {
                                self.sleep(1ms);
                                std::this_thread::sleep_for(300ms);
                                self.storage().put("late", "1");
                                self.storage().sync();
                                return response::ok();
                            }))
        .command(command_of("paid",
                            [](fiber_context& self, const command&) {
                                std::string all;
                                for (const std::string& key : self.storage().keys())
                                    all += key + ";";
                                return response::ok(all);
                            }))
        .workload({"n1 sleep"});
}

program_run call(const test_directory& here, std::vector<std::string> line) {
    line.insert(line.begin(), "mine");
    return here.call_function(
        [](int count, char** words) { return run_program(count, words, {sleepers()}); },
        std::move(line));
}

constexpr const char* paused_while_asleep =
    "app sleepers\n"
    "n1 sleep &\n"
    "fault pause n1\n"
    "wait 3500ms\n"
    "fault resume n1\n"
    "await\n";

/// From the response `ok N`. A busy computer can only add to them.
int seconds_seen_in(const nlohmann::json& report) {
    return std::stoi(report["history"][0]["response"].get<std::string>().substr(3));
}

TEST(cluster_sites, a_timer_due_during_a_pause_sees_the_time_after_it_as_in_simulation) {
    const test_directory here;
    here.write("pause.schedule", paused_while_asleep);
    for (const char* subcommand : {"run", "cluster"}) {
        const auto run = call(here, {subcommand, "pause.schedule", "--json"});
        ASSERT_EQ(run.code, 0) << run;
        EXPECT_GE(seconds_seen_in(run.json()), 3) << subcommand << run;
    }
}

TEST(cluster_sites, a_recording_of_a_pause_replays_equal_with_the_times_that_the_node_saw) {
    const test_directory here;
    here.write("pause.schedule", paused_while_asleep);
    const auto run = call(here, {"cluster", "pause.schedule", "--record", "rec.json"});
    ASSERT_EQ(run.code, 0) << run;
    const auto again = call(here, {"replay", "rec.json"});
    EXPECT_EQ(again.code, 0) << again;
    EXPECT_NE(again.out.find("equal: "), std::string::npos) << again;
}

TEST(cluster_sites, a_timer_due_during_a_long_handler_sees_the_time_after_it) {
    const test_directory here;
    const auto run = call(here, {"cluster", "sleepers", "--with", "n1 work", "--json"});
    ASSERT_EQ(run.code, 0) << run;
    EXPECT_GE(seconds_seen_in(run.json()), 1) << run;
}

TEST(cluster_sites, a_node_crashes_just_before_a_sync_of_its_storage) {
    const test_directory here;
    here.write("sync.schedule",
               "app sleepers\n"
               "n1 pay\n"
               "fault restart n1\n"
               "n1 paid\n"
               "n1 pay\n"
               "n1 paid\n"
               "crash n1 at sync #2\n");
    const auto run = call(here, {"cluster", "sync.schedule", "--json"});
    ASSERT_EQ(run.code, 0) << run;
    EXPECT_EQ(run.json()["not_met"], json::array()) << run;
    EXPECT_EQ(run.json()["history"][0]["response"], "unknown node down") << run;
    EXPECT_EQ(run.json()["history"][1]["response"], "ok balance;") << run;
    // Syncs are numbered across incarnations, so sync #2 does not occur again.
    EXPECT_EQ(run.json()["history"][3]["response"], "ok balance;receipt;") << run;
}

TEST(cluster_sites, nodes_crash_between_commands_and_at_the_end_as_in_simulation) {
    const test_directory here;
    here.write("between.schedule",
               "app sleepers nodes=3\n"
               "n1 paid\n"
               "n2 paid\n"
               "crash n2 at command #2\n"
               "crash n3 at end #1\n");
    for (const char* subcommand : {"run", "cluster"}) {
        const auto run = call(here, {subcommand, "between.schedule", "--json", "--trace"});
        ASSERT_EQ(run.code, 0) << run;
        EXPECT_EQ(run.json()["history"][1]["response"], "unknown node down") << subcommand << run;
        std::vector<std::string> crashed;
        const json trace = run.json()["trace"];
        for (const json& each : trace) {
            if (each["kind"] == "crash") crashed.push_back(each["node"]);
        }
        EXPECT_EQ(crashed, (std::vector<std::string>{"n2", "n3"})) << subcommand;
    }
}

TEST(cluster_sites, timers_are_sites_and_are_numbered_over_all_incarnations) {
    const test_directory here;
    here.write("timers.schedule",
               "app sleepers\n"
               "n1 sleep\n"
               "n1 sleep\n"
               "n1 sleep\n"
               "restart n1 at timer wake #1\n"
               "restart n1 after n1 at command #3\n");
    for (const auto& run :
         {call(here, {"run", "timers.schedule", "--json"}),
          call(here, {"cluster", "timers.schedule", "--json", "--record", "rec.json"})}) {
        ASSERT_EQ(run.code, 0) << run;
        EXPECT_EQ(run.json()["history"][0]["response"], "unknown node down") << run;
        EXPECT_EQ(run.json()["history"][1]["response"], "ok 1") << run;
        EXPECT_EQ(run.json()["history"][2]["response"], "unknown node down") << run;
    }
    const auto again = call(here, {"replay", "rec.json"});
    EXPECT_EQ(again.code, 0) << again;
}

TEST(cluster_sites, a_node_that_restarts_while_it_is_polled_does_not_hang) {
    const test_directory here;
    here.write("polled.schedule", "app sleepers\nn1 dawdle\nrestart n1 at sync #1\n");
    const auto run = call(here, {"cluster", "polled.schedule", "--json"});
    ASSERT_EQ(run.code, 0) << run;
    EXPECT_EQ(run.json()["history"][0]["response"], "unknown node down") << run;
}

TEST(cluster_sites, a_message_waits_for_a_timer_or_until_quiet_as_in_simulation) {
    const test_directory here;
    for (const std::string event : {"n1 at timer coordinator_timeout #1", "quiet"}) {
        const auto run =
            here.call({"cluster", "lampson-2pc", "--nodes", "2", "--json", "--record", "rec.json",
                       "--with", "hold n2 -> n1 prepared #1 until " + event});
        EXPECT_EQ(run.json()["violation"]["kind"], "failed but delivered") << run;
        const auto again = here.call({"replay", "rec.json"});
        EXPECT_NE(again.out.find("equal: "), std::string::npos) << again;
    }
}

TEST(cluster_sites, faults_of_files_are_reported_as_without_effect) {
    const test_directory here;
    here.write("files.schedule",
               "app sleepers\n"
               "fault failing_disk n1\n"
               "n1 paid\n"
               "crash n1 at sync db #1\n");
    const auto run = call(here, {"cluster", "files.schedule"});
    EXPECT_EQ(run.code, 0) << run;
    EXPECT_EQ(run.err,
              "'fault failing_disk n1' has no effect: real nodes use the disk of this "
              "machine\n"
              "'crash n1 at sync db #1' has no effect: real nodes use the disk of this "
              "machine\n");
    EXPECT_NE(run.out.find("not met: crash n1 at sync db #1"), std::string::npos) << run;
}

}  // namespace partita::test::cluster_sites_test
