// The initial nodes of a cluster discover each other.

#include <gtest/gtest.h>

#include <set>
#include <string>

#include <partita/runtime/node.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/sim/trace.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/founding.hpp>

namespace founding_test {

using namespace partita;

struct founded {
    std::vector<std::string> names;
};
PARTITA_MESSAGE(founded, names)

std::optional<finding> one_set_at_most(const evidence& observed) {
    std::set<std::vector<std::string>> all;
    for (const auto& each : observed.trace.notes<founded>()) all.insert(each.value.names);
    if (all.size() < 2) return std::nullopt;
    return finding{"two sets of first nodes", ""};
}

std::optional<finding> all_know(const evidence& observed) {
    std::set<node_id> informed;
    for (const traced_event& each : observed.trace.events()) {
        if (each.kind == event_kind::crash) informed.erase(each.node);
        if (each.kind == event_kind::note) informed.insert(each.node);
    }
    // A node that stays down may not have chosen yet.
    if (!observed.down.empty() || informed.size() == observed.nodes.size()) return std::nullopt;
    return finding{"somebody still waits", ""};
}

/// Nodes that must agree on three initial nodes. Each looks so early that some see different peers
/// than the rest.
application founding(std::size_t nodes) {
    const auto start = [](node& here, const settings&) {
        founding_options options{
            3, [&here](const std::vector<std::string>& names) {
                here.spawn_fiber("", [names](fiber_context& self) { self.note(founded{names}); });
            }};
        options.pause = std::chrono::microseconds(500);
        here.spawn<founder>("founder", options);
        if (here.id() != node_id("n4")) return;
        here.leave(here.id());  // and joins again a little later
        here.spawn_fiber("", [](fiber_context& self) {
            self.sleep(std::chrono::milliseconds(3));
            self.join(contact_named("n1"));
        });
    };
    const auto idle = [](fiber_context& self, const command&) {
        self.sleep(std::chrono::milliseconds(100));
        return response::ok();
    };
    return define_application("founding")
        .nodes({.least = nodes, .most = nodes, .usual = nodes})
        .on_start(start)
        .command({.usage = "idle", .run = idle, .arguments = no_arguments()})
        .workload({"n1 idle"})
        .sometimes(
            "settled", "a node knows the first nodes",
            [](const evidence& observed) { return !observed.trace.notes<founded>().empty(); })
        .always("one", "two sets are never the first", one_set_at_most)
        .always({{"known", "in the end all know", all_know,
                  [](const settings& parameters) { return parameters.number("nodes") == 3; }}});
}

/// Counts the trials, with all faults enabled, in which some node knew the initial nodes.
std::uint64_t settled_in(std::uint64_t trials, std::size_t nodes) {
    const application model = founding(nodes);
    fault_plan plan = fault_plan::usual();
    plan.membership = true;  // or else all have found each other before the first fault
    const explore_outcome done = explore(model, {model.name, {{"overlay", "full-mesh"}}}, plan,
                                         {.seed = 1, .trials_max = trials});
    EXPECT_FALSE(done.found) << to_text(*done.found) << done.report->violation->kind;
    return done.occurred.at(0);
}

TEST(founding, three_nodes_agree_on_the_initial_set_under_all_faults) {
    EXPECT_GT(settled_in(300, 3), 280U);
}

TEST(founding, four_nodes_never_choose_two_initial_sets) {
    const std::uint64_t settled = settled_in(200, 4);
    EXPECT_GT(settled, 0U);
    EXPECT_LT(settled, 200U) << "nobody ever chose differently";
}

}  // namespace founding_test
