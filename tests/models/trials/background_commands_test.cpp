#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>

#include <partita/applications/kv.hpp>
#include <partita/faults/kind.hpp>
#include <partita/runtime/node.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/run.hpp>

namespace background_commands_test {

using namespace partita;
using namespace std::chrono_literals;

using numbers = std::vector<int>;

/// `n1 nap MILLISECONDS` responds after that time. The model lists the durations in response order.
application napping() {
    command_definition nap;
    nap.usage = "nap MILLISECONDS";
    nap.run = [](fiber_context& self, const command& it) {
        self.sleep(std::chrono::milliseconds(std::stoi(it.arguments[0])));
        return response::ok(it.arguments[0]);
    };
    nap.next_state = then<numbers>([](numbers& state, const command& it, const response&) {
        state.push_back(std::stoi(it.arguments[0]));
    });
    nap.show = shown_as<numbers>([](const numbers& state, const command&, const response& it) {
        return it.value + " after " + std::to_string(state.size());
    });
    return define_application("napping")
        .nodes({.least = 1, .most = 3, .usual = 2})
        .command(nap)
        .model(numbers{})
        .workload({"n1 nap 1"})
        .always("no-long-naps", "none of 100 or more", [](const evidence& observed) {
            for (const operation& each : observed.history) {
                if (each.response.value.size() > 2) {
                    return std::optional(finding{"long nap", each.response.value});
                }
            }
            return std::optional<finding>();
        });
}

outcome outcome_of(const std::string& steps) {
    return run(napping(), parse_schedule("app napping\n" + steps).value());
}

std::string history_text(const outcome& trial) {
    std::string text;
    for (const operation& each : trial.history) {
        text += std::to_string(each.step) + ":" + std::to_string(each.invoked_position) + "-" +
                std::to_string(each.responded_position) + " " + each.shown + "; ";
    }
    return text;
}

TEST(background_commands, a_search_reports_a_failure_of_an_overlap_unless_there_is_one_client) {
    const auto visit = [](fiber_context& self, const command&) {
        self.sleep(1s);
        return response::ok();
    };
    application app =
        define_application("one-at-a-time")
            .command({.usage = "visit", .run = visit, .arguments = no_arguments()})
            .workload({"n1 visit"})
            .always("alone", "no two visits overlap", [](const evidence& observed) {
                const auto overlaps = [](const operation& one, const operation& next) {
                    return one.invoked_position < next.responded_position &&
                           next.invoked_position < one.responded_position;
                };
                return std::ranges::adjacent_find(observed.history, overlaps) ==
                               observed.history.end()
                           ? std::nullopt
                           : std::optional(finding{"overlap", "two visits"});
            });
    const auto search = [&] {
        return explore(app, {app.name, {}}, fault_plan::of(fault_kind::omission),
                       {.trials_max = 1'000});
    };
    EXPECT_TRUE(search().found);
    app.clients_most = 1;
    EXPECT_FALSE(search().found);
}

TEST(background_commands, overlap_later_steps_and_update_the_model_in_response_order) {
    const outcome observed = outcome_of("n1 nap 50 &\nn1 nap 20 &\nn2 nap 5\nawait\nn2 nap 1\n");
    EXPECT_EQ(observed.verdict, verdict::holds);
    EXPECT_EQ(history_text(observed),
              "0:1-6 50 after 2; 1:2-5 20 after 1; 2:3-4 5 after 0; 4:7-8 1 after 3; ");
    EXPECT_EQ(observed.history[0].responded.time_since_epoch(), 50ms);
    EXPECT_EQ(observed.history[3].invoked.time_since_epoch(), 50ms);
}

TEST(background_commands, without_an_await_are_awaited_at_the_end) {
    const outcome observed = outcome_of("n1 nap 50 &\nn2 nap 5\n");
    EXPECT_EQ(history_text(observed), "0:1-4 50 after 1; 1:2-3 5 after 0; ");
}

TEST(background_commands, whose_node_crashes_have_an_unknown_outcome) {
    const outcome observed = outcome_of("n1 nap 50 &\nfault crash n1\nfault restart n1\nawait\n");
    ASSERT_EQ(observed.history.size(), 1U);
    EXPECT_EQ(observed.history[0].response, response::unknown("node down"));
}

TEST(background_commands, that_already_responded_are_applied_before_the_next_command) {
    const outcome observed = outcome_of("n1 nap 20 &\nwait 1s\nn1 nap 30\n");
    EXPECT_EQ(history_text(observed), "0:1-2 20 after 0; 2:3-4 30 after 1; ");
}

TEST(background_commands, are_the_same_in_every_trial) {
    const std::string steps = "n1 nap 50 &\nn1 nap 20 &\nn2 nap 50 &\nwait 30ms\nn2 nap 7\n";
    EXPECT_EQ(outcome_of(steps).trace_hash, outcome_of(steps).trace_hash);
}

TEST(check_steps, end_a_trial_at_the_first_violation) {
    const outcome observed =
        outcome_of("n1 nap 5\ncheck no-long-naps\nn1 nap 100\ncheck no-long-naps\nn1 nap 6\n");
    ASSERT_TRUE(observed.violation);
    EXPECT_EQ(observed.violation->kind, "long nap");
    EXPECT_EQ(observed.failed_check, 3U);
    EXPECT_EQ(observed.steps_taken, 4U);
    EXPECT_EQ(observed.history.size(), 2U);
}

TEST(check_steps, of_an_undeclared_property_are_refused) {
    const auto wrong =
        check_schedule(napping(), parse_schedule("app napping\ncheck no-naps\n").value());
    ASSERT_FALSE(wrong);
    EXPECT_EQ(wrong.error().message,
              "'check no-naps': application napping has no property 'no-naps': expected one of "
              "no-long-naps");
}

TEST(background_commands, of_random_workloads_reach_the_client_limit_of_the_application) {
    const application app = kv::store();
    ASSERT_EQ(app.clients_most, 3U);
    std::size_t most = 0;
    function_runner look([&](const schedule& drawn) {
        std::size_t open = 0;
        for (const step& it : drawn.steps) {
            if (std::holds_alternative<await_step>(it)) open = 0;
            const auto* request = std::get_if<command>(&it);
            if (request == nullptr) continue;
            most = std::max(most, open + 1);
            open += request->background ? 1 : 0;
        }
        return trial_report();
    });
    (void)explore(app, undisturbed(app).application, fault_plan::of(fault_kind::omission),
                  {.seed = 1, .trials_max = 500}, look);
    EXPECT_EQ(most, 3U);
}

}  // namespace background_commands_test
