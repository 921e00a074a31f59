// Liveness, choices and backlogs: their rules, and each once through the default search.

#include <gtest/gtest.h>

#include <partita/faults/kind.hpp>

#include "small_searches.hpp"

namespace partita::test::actor_sites_test {

using namespace std::chrono_literals;

struct token {
    int number = 0;
};
PARTITA_MESSAGE(token, number)

/// Notes each token, and returns up to that many.
struct echo {
    using accepts = messages<token>;
    int replies;
    void on_message(context& self, const token& it) {
        self.note(it);
        if (replies-- > 0) self.reply(self.caller(), it);
    }
};

response run_insist(fiber_context& self, const command&) {
    while (!self.call<token>(actor_id::named(node_id("n2"), "echo"), token{}, 1s)) {
    }
    return response::ok();
}

response run_send(fiber_context& self, const command& it) {
    self.send(actor_id::named(node_id("n2"), "echo"), token{it.number<int>(0)});
    return response::ok();
}

application_builder echoes(int replies) {
    return define_application("echoes")
        .nodes({.least = 2, .most = 2, .usual = 2})
        .on_start([replies](node& here, const settings&) { here.spawn<echo>("echo", replies); })
        .command({.usage = "insist", .run = run_insist})
        .command({.usage = "send NUMBER", .run = run_send});
}

TEST(liveness, a_livelock_shrinks_to_one_fault) {
    const application app = echoes(1).workload({"n1 insist"}).commands_respond();
    const schedule failing = smallest_failure(app);
    EXPECT_EQ(fault_count(failing), 1U);
    EXPECT_EQ(run(app, failing).violation.value().property, "responds");
}

TEST(liveness, a_lasting_fault_is_not_blamed_on_the_system) {
    const application app = echoes(INT32_MAX).workload({"n1 insist"}).commands_respond();
    EXPECT_EQ(run_lines(app, "\nfault crash n2\nn1 insist").verdict, verdict::holds);
    const explore_outcome result = search_briefly(app);
    EXPECT_FALSE(result.found);
    EXPECT_EQ(result.inconclusive, 0U);
}

TEST(liveness, an_eventual_property_waits_for_restarts_and_delayed_messages) {
    const auto arrives = [](const evidence& trial) {
        const bool is_done = trial.down.empty() && !trial.trace.notes<token>().empty();
        return is_done ? std::nullopt : std::optional(finding{"missing", ""});
    };
    const application app = echoes(0).workload({"n1 send 1"}).eventually("arrives", "", arrives);
    EXPECT_EQ(run_lines(app, "\nn1 send 1\nfault crash n1\ndelay n1 -> n2 token #1 by 5m").verdict,
              verdict::holds);
    EXPECT_EQ(search_briefly(app).report.value().violation.value().property, "arrives");
}

TEST(liveness, a_trial_with_heartbeats_does_not_hold_before_its_late_messages) {
    const auto is_silent = [](const evidence& trial) {
        return trial.trace.notes<token>().empty() ? std::nullopt
                                                  : std::optional(finding{"noise", ""});
    };
    const auto start = [](node& here, const settings&) {
        here.spawn<echo>("echo", 0);
        here.spawn_fiber("heart", [](fiber_context& self) {
            for (;;) self.sleep(1s);
        });
    };
    const application app = echoes(0).on_start(start).always("silent", "", is_silent);
    EXPECT_EQ(run_lines(app, "\nn1 send 1\ndelay n1 -> n2 token #1 by 45s").verdict,
              verdict::violated);
}

response run_roll(fiber_context& self, const command&) {
    const std::uint32_t side = self.choose("side", 6);
    if (self.rarely("edge") && side == 4) throw std::runtime_error("stuck");
    return response::ok(std::to_string(side));
}

application_builder dice() {
    return define_application("dice")
        .command({.usage = "roll", .run = run_roll})
        .workload({"n1 roll"})
        .choice("edge");
}

TEST(choices, are_drawn_and_enumerated) {
    const application app = dice().choice("side", 8);
    EXPECT_EQ(smallest_failure(app).deviations,
              parse_schedule(
                  "app dice\nchoose n1 at choice edge #1 as 1\nchoose n1 at choice side #1 as 4")
                  ->deviations);
    local_runner trials(app, fault_plan::of(fault_kind::choice));
    const certificate all = exhaust_dynamic(trials, undisturbed(app), {});
    EXPECT_EQ(std::tuple(all.trials, all.failing, all.has_drawn), std::tuple(12U, 1U, false));
}

TEST(choices, must_be_declared) {
    EXPECT_EQ(run_lines(dice().choice("side", 6), "\nn1 roll").history.at(0).response.value, "0");
    EXPECT_EQ(run_lines(dice().choice("side", 5), "\nn1 roll").verdict, verdict::violated);
    EXPECT_EQ(run_lines(dice(), "\nchoose n1 at choice side #1 as 1").verdict,
              verdict::inconclusive);
}

TEST(choices, a_certificate_knows_of_random_numbers) {
    const auto draw = [](fiber_context& self, const command&) {
        return response::ok(std::to_string(self.random().next()));
    };
    const application app = dice().command({.usage = "draw", .run = draw}).workload({"n1 draw"});
    local_runner trials(app);
    EXPECT_TRUE(exhaust_dynamic(trials, undisturbed(app), {}).has_drawn);
}

TEST(backlogs, keep_the_order_and_the_limits_of_a_real_queue) {
    const auto received = [](const std::string& lines) {
        const outcome result =
            run_lines(echoes(0), "\nfault crash n2\nn1 send 1\nwait 1ms\nn1 send 2\n" + lines +
                                     "\nfault restart n2\nn1 send 3");
        std::string numbers;
        for (const auto& each : result.trace.notes<token>())
            numbers += std::to_string(each.value.number);
        return numbers;
    };
    const std::string backlog = "deliver n2 at backlog #1\n";
    EXPECT_EQ(received("wait 1s"), "3");
    EXPECT_EQ(received(backlog), "123");
    EXPECT_EQ(received(backlog + "wait 1s"), "123");
    EXPECT_EQ(received(backlog + "delay n1 -> n2 token #1 by 2s"), "123");
    EXPECT_EQ(received(backlog + "wait 11s"), "3");
    EXPECT_EQ(received(backlog + "fault crash n1\nfault restart n1"), "3");
}

TEST(backlogs, are_tried_by_the_default_search) {
    const auto is_fresh = [](const evidence& trial) -> std::optional<finding> {
        for (const auto& note : trial.trace.notes<token>()) {
            for (const traced_event& each : trial.trace.events()) {
                if (each.kind == event_kind::restart && each.node == note.node &&
                    trial.history.at(0).invoked < each.at && each.at < note.at)
                    return finding{"old message", ""};
            }
        }
        return std::nullopt;
    };
    const application app = echoes(0).workload({"n1 send 1"}).always("fresh", "", is_fresh);
    const fault_plan plan = fault_plan::usual().allow(fault_kind::pause, 0);
    const schedule failing = explore(app, {app.name, {}}, plan, {.seed = 1}).found.value();
    EXPECT_NE(std::ranges::count(failing.deviations, "deliver", &deviation::action), 0);
}

}  // namespace partita::test::actor_sites_test
