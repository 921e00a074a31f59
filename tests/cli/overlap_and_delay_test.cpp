// Verdicts that depend on commands that overlap, on preconditions, and on late messages.

#include "program_runs.hpp"

#include <stdexcept>
#include <utility>

#include <gmock/gmock.h>

#include <partita/cli/program.hpp>
#include <partita/partita.hpp>

namespace partita::test::overlap_and_delay_test {

using namespace std::chrono_literals;
using testing::HasSubstr;

struct set_open {
    bool is_open = false;
};
PARTITA_MESSAGE(set_open, is_open)

/// Replies with its previous state.
struct gate {
    using accepts = messages<set_open>;
    bool is_open = false;
    void on_message(context& self, const set_open& it) {
        self.note(it);
        self.reply(self.caller(), set_open{std::exchange(is_open, it.is_open)});
    }
};

response run_set(fiber_context& self, const command& it) {
    const bool opens = it.name == "open";
    const auto before =
        self.call<set_open>(actor_id::named(node_id("n1"), "gate"), set_open{opens}, 10s);
    if (!before) return response::unknown("timeout");
    return before->is_open == opens ? response::fail("unchanged") : response::ok();
}

response run_announce(fiber_context& self, const command&) {
    self.send(actor_id::named(node_id("n1"), "gate"), set_open{true});
    return response::ok();
}

application_builder gates() {
    return define_application("gates")
        .nodes({.least = 2, .most = 2, .usual = 2})
        .on_start([](node& here, const settings&) { here.spawn<gate>("gate"); });
}

program_run call(const application& app, const std::string& line) {
    const test_directory here;
    return here.call_function([&](int argc, char** argv) { return run_program(argc, argv, {app}); },
                              words("gates " + line));
}

TEST(overlapping_commands, fail_a_search_that_names_the_limit_of_clients) {
    const auto visit = [](fiber_context& self, const command&) {
        if (self.storage().value_of("inside")) throw std::logic_error("two visitors");
        self.storage().put("inside", "yes");
        self.sleep(1s);
        self.storage().erase("inside");
        return response::ok();
    };
    const application app =
        gates()
            .command({.usage = "visit", .run = visit, .arguments = no_arguments()})
            .workload({"n1 visit"});
    const auto run = call(app, "explore gates --seed 1 --kinds omission --trials 1000");
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_THAT(run.out, HasSubstr(".clients_most(1)"));
}

TEST(preconditions_in_exhaust, apply_unless_the_workload_breaks_them) {
    const auto note_open = [](bool& is_open, const command&, const response& reply) {
        is_open = reply.kind == response_kind::ok;
    };
    const auto closes = [](const bool&, const command&, const response& reply) {
        return reply.kind == response_kind::fail ? std::optional(finding{"not open", ""})
                                                 : std::nullopt;
    };
    const application app =
        gates()
            .model(false)
            .command({.usage = "open", .run = run_set, .next_state = then<bool>(note_open)})
            .command(
                {.usage = "close",
                 .run = run_set,
                 .precondition = when<bool>([](bool is_open, const command&) { return is_open; }),
                 .postcondition = must<bool>(closes)})
            .workload({"n2 open", "n2 close"});
    EXPECT_EQ(call(app, "exhaust gates").code, 0);
    const application broken =
        gates().model(false).commands(app.commands).workload({"n2 close", "n2 open", "n2 close"});
    EXPECT_EQ(call(broken, "exhaust gates").code, 1);
}

TEST(late_messages, arrive_on_real_nodes_after_the_time_to_settle) {
    const application app =
        gates()
            .command({.usage = "announce", .run = run_announce})
            .workload({"n2 announce"})
            .bounds({.settle_max = 1s})
            .always("closed", "the gate stays closed", [](const evidence& trial) {
                return trial.trace.notes<set_open>().empty() ? std::nullopt
                                                             : std::optional(finding{"opened", ""});
            });
    const test_directory here;
    const auto run = here.call_function(
        [&](int argc, char** argv) { return run_program(argc, argv, {app}); },
        {"gates", "cluster", "gates", "--with", "delay n2 -> n1 set_open #1 by 3s"});
    EXPECT_EQ(run.code, 1) << run;
    EXPECT_THAT(run.out, HasSubstr("kind: opened"));
}

}  // namespace partita::test::overlap_and_delay_test
