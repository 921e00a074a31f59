// What `exhaust` reports about its reductions, and about trials that contradict each other.

#include "program_runs.hpp"

#include <cstdlib>
#include <map>
#include <tuple>

#include <engine/searching/exhaustive/divergence.hpp>
#include <partita/cli/program.hpp>
#include <partita/faults/kind.hpp>
#include <partita/partita.hpp>

namespace partita::test::reductions_command_test {

struct item {
    int number = 0;
};
PARTITA_MESSAGE(item, number)
struct unsent {};
PARTITA_MESSAGE(unsent)

/// Aborts unless the items of each sender ascend.
struct ascending_per_sender {
    using accepts = messages<item, unsent>;
    std::map<std::string, int> last;
    [[nodiscard]] auto state() const { return std::tie(last); }
    void on_message(context& self, const item& message) {
        if (std::exchange(last[self.sender().node.name()], message.number) >= message.number)
            std::abort();
    }
    void on_message(context&, const unsent&) {}
};

/// Aborts unless all items ascend.
struct ascending {
    using accepts = messages<item>;
    int last = 0;
    [[nodiscard]] auto state() const { return std::tie(last); }
    void on_message(context&, const item& message) {
        if (std::exchange(last, message.number) >= message.number) std::abort();
    }
};

struct indifferent {
    using accepts = messages<item>;
    void on_message(context&, const item&) {}
};

template <typename Actor>
application items(std::vector<std::string> workload) {
    const auto send = [](fiber_context& self, const command& order) {
        self.send(actor_id::named(node_id("n3"), "receiver"), item{order.number<int>(0)});
        return response::ok();
    };
    return define_application("items")
        .on_start([](node& here, const settings&) { here.spawn<Actor>("receiver"); })
        .command({.usage = "send NUMBER", .run = send})
        .workload(std::move(workload));
}

program_run call(const application& app, std::vector<std::string> line) {
    const auto main = [&](int argc, char** argv) { return run_program(argc, argv, {app}); };
    line.insert(line.begin(), "items");
    return test_directory().call_function(main, line);
}
program_run exhaust(const application& app, const std::string& flags) {
    return call(app, words("exhaust items --jobs 1 --no-save " + flags));
}

TEST(commuting, gives_copies_the_messages_of_a_lane_in_order) {
    const auto app = items<ascending_per_sender>({"n1 send 1", "n2 send 1", "n2 send 2"});
    const auto run = exhaust(app, "--kinds order --commuting");
    EXPECT_EQ(run.code, 0) << run;
    EXPECT_TRUE(contains(unwrapped(run.out), "assuming that state() of each actor")) << run;
    EXPECT_TRUE(contains(run.out, "left out   at least ")) << run;
}

TEST(commuting, finds_the_order_in_which_a_copy_aborts) {
    const auto run =
        exhaust(items<ascending>({"n1 send 1", "n2 send 2"}), "--kinds order --commuting --json");
    ASSERT_EQ(run.code, 1) << run;
    EXPECT_EQ(run.json()["schedules"], 2);
    EXPECT_EQ(run.json()["failing"], 1);
    EXPECT_EQ(run.json()["minimal_failing"][0].size(), 1U);
}

TEST(symmetry, is_named_as_an_assumption) {
    const auto run =
        test_directory().call(words("exhaust lampson-2pc --nodes 3 --symmetry --json --no-save"));
    EXPECT_EQ(run.json()["assumptions"][0],
              "n2, n3 behave alike (--symmetry compared only samples)");
}

TEST(copies, of_one_message_are_different_sites) {
    const auto app = items<indifferent>({"n1 send 1"});
    const auto run =
        exhaust(app, "--kinds late_copy,duplication,crash=1:once,reordering --deviations 4");
    EXPECT_EQ(run.code, 0) << run;
    const auto second = call(app, {"run", "items", "--with", "duplicate n1 -> n3 item #1", "--with",
                                   "duplicate n1 -> n3 item #1 by 20ms", "--with",
                                   "crash n3 after n1 -> n3 copy 2 of item #1"});
    EXPECT_EQ(second.code, 0) << second;
    EXPECT_FALSE(contains(second.out, "not met")) << second;
}

TEST(schedule_errors, tell_a_message_that_is_not_sent_from_an_unknown_one) {
    const auto run = call(items<ascending_per_sender>({"n1 send 1"}),
                          {"run", "items", "--with", "omit n1 -> n3 unsent #1"});
    EXPECT_EQ(run.code, 2);
    EXPECT_TRUE(contains(run.err, "this workload sends no 'unsent' between nodes, only item"))
        << run;
}

TEST(divergence, of_a_deterministic_application_is_a_defect_of_partita) {
    const application app = items<indifferent>({"n1 send 1"});
    const schedule base = undisturbed(app);
    const cli::search_setup setup{app, fault_plan::of(fault_kind::omission), {}, base};
    const cli::process_runner trials(app, setup.plan, setup.isolation);
    const cli::divergence_cause cause = cli::cause_of(setup, trials, trial_diverged("a problem"));
    EXPECT_FALSE(cause.leak);
    ASSERT_TRUE(cause.defect);
    EXPECT_EQ(cause.defect->schedule, base);
    EXPECT_TRUE(contains(cli::in_words(*cause.defect), "a defect of Partita: a problem"));
}

}  // namespace partita::test::reductions_command_test
