#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <variant>

#include <partita/faults/kind.hpp>
#include <partita/partita.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/schedules/runner.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/run.hpp>
#include <partita/trials/violation_kinds.hpp>

namespace partita::drawn_waits_test {

struct token {};
PARTITA_MESSAGE(token)

struct sink {
    using accepts = messages<token>;
    static void on_message(context&, const token&) {}
};

response run_send(fiber_context& self, const command&) {
    self.send(actor_id::named(node_id("n2"), "sink"), token{});
    return response::ok();
}

bool has_long_wait(const schedule& input) {
    duration total{0};
    for (const step& each : input.steps) {
        if (const auto* const wait = std::get_if<wait_step>(&each)) total += wait->duration;
    }
    return total >= long_wait;
}

/// Searches an application that reaches a bound during each long wait.
explore_outcome search(bool needs_fault) {
    const application app =
        define_application("sinks")
            .on_start([](node& here, const settings&) { here.spawn<sink>("sink"); })
            .command({.usage = "send", .run = run_send});
    local_runner trials(app);
    function_runner runner([&](const trial_request& request) {
        const schedule& input = *request.base;
        const bool has_fault = std::ranges::any_of(
            input.steps, [](const step& it) { return std::holds_alternative<fault_step>(it); });
        trial_report report = trials.run_one(request);
        if (has_long_wait(input) && (has_fault || !needs_fault)) {
            report.verdict = verdict::inconclusive;
            report.violation = bound_violation("step bound", "too many events");
        }
        return report;
    });
    explore_options options{.trials_max = 200};
    for (const std::string& each : search_parts()) {
        if (each != "long") options.parts_off.push_back(each);
    }
    return explore(app, {app.name, {}}, fault_plan::usual(), options, runner);
}

// Other parts of the search draw long trials too, which are inconclusive in both cases.
TEST(drawn_waits, a_bound_loses_the_excuse_if_it_needs_a_fault) {
    const explore_outcome innocent = search(false);
    const explore_outcome guilty = search(true);
    EXPECT_GT(innocent.excuses.trials_of(excuse::drawn_wait),
              guilty.excuses.trials_of(excuse::drawn_wait));
    EXPECT_GT(guilty.inconclusive, innocent.inconclusive);
}

}  // namespace partita::drawn_waits_test
