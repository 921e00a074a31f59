#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <partita/faults/kind.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/search.hpp>
#include <published_programs.hpp>

/// Published numbers of executions, reproduced with the same programs. See
/// docs/actors/certificates.md.
namespace published_counts_test {

using namespace partita;
using namespace partita::test;

/// All orders of messages; each execution must be run once.
std::uint64_t executions(const application& target, const std::string& nodes,
                         const std::string& steps) {
    const schedule base =
        parse_schedule("app " + target.name + " nodes=" + nodes + "\n" + steps).value();
    local_runner trials(target, fault_plan::of(fault_kind::order));
    const certificate found = exhaust_dynamic(trials, base);
    EXPECT_TRUE(found.complete);
    EXPECT_EQ(found.failing, 0U);
    EXPECT_EQ(found.executions, found.trials);
    return found.executions;
}

TEST(published_counts, voting_two_phase_commit) {
    const std::map<std::string, std::uint64_t> expected{
        {"2", 2}, {"3", 8}, {"4", 48}, {"5", 384}, {"6", 3'840}};
    for (const auto& [nodes, count] : expected)
        EXPECT_EQ(executions(voting_commit(), nodes, "n1 vote"), count) << nodes << " nodes";
}

/// Each of these nodes sends a message to n1.
std::string reports(int count) {
    std::string steps;
    for (int node = 2; node <= count + 1; ++node)
        steps += "n" + std::to_string(node) + " send n1 &\n";
    return steps;
}

TEST(published_counts, sums_of_all_threads) {
    EXPECT_EQ(executions(routes(), "6", reports(5)), 120U);
    EXPECT_EQ(executions(routes(), "8", reports(7)), 5'040U);
}

/// n1 is the common lock. Of each other pair of nodes the first is a lock, and the second uses it
/// twice: directly, and through the common lock.
std::string locks(int count) {
    std::string steps;
    for (int pair = 1; pair <= count; ++pair) {
        const std::string lock = "n" + std::to_string(2 * pair);
        const std::string user = "n" + std::to_string(2 * pair + 1);
        steps += user + " send " + lock + " &\n" + user + " send n1 " + lock + " &\n";
    }
    return steps;
}

TEST(published_counts, locks_behind_a_common_lock) {
    EXPECT_EQ(executions(routes(), "7", locks(3)), 48U);
    EXPECT_EQ(executions(routes(), "11", locks(5)), 3'840U);
}

TEST(published_counts, a_message_races_with_one_that_takes_a_hundred_steps) {
    std::string detour = "n1 send";
    for (int node = 2; node <= 102; ++node) detour += " n" + std::to_string(node);
    EXPECT_EQ(executions(routes(), "102", detour + " &\nn1 send n102 &"), 2U);
}

TEST(published_counts, independent_receivers) {
    EXPECT_EQ(executions(routes(), "5", "n4 send n2 n1 &\nn5 send n3 n1 &"), 2U);
}

TEST(published_counts, arrivals_are_events_even_if_the_receiver_reorders_them) {
    EXPECT_EQ(executions(routes(), "3", reports(2)), 2U);
    EXPECT_EQ(executions(routes(), "4", reports(3)), 6U);
}

TEST(published_counts, messages_of_one_lane_keep_their_order) {
    EXPECT_EQ(executions(routes(), "3", reports(2) + reports(2)), 6U);
    EXPECT_EQ(executions(routes(), "4", reports(3) + reports(3)), 90U);
}

// ---- states -------------------------------------------------------------------------------------

/// Collects the global states of all executions: each combines one recorded state per node such
/// that no message is received before it is sent.
class state_collector {
   public:
    explicit state_collector(std::size_t resources) : resources_(resources) {}

    void add(const trace& events) {
        std::vector<std::set<resource_state>> of_resource(resources_);
        for (const auto& each : events.notes<resource_state>())
            of_resource[std::stoul(each.node.name().substr(1)) - 2].insert(each.value);
        for (const auto& each : events.notes<manager_state>()) combine(each.value, of_resource, {});
    }
    [[nodiscard]] std::size_t size() const { return states_.size(); }

   private:
    using state = std::pair<manager_state, std::vector<resource_state>>;

    void combine(const manager_state& manager, const std::vector<std::set<resource_state>>& all,
                 const std::vector<resource_state>& chosen) {
        if (chosen.size() == all.size()) {
            std::vector<resource_state> visible = chosen;
            // The published state does not record whether an aborted resource received an abort
            // request.
            for (resource_state& each : visible) each.knows_decision = false;
            states_.emplace(manager, std::move(visible));
            return;
        }
        const node_id name("n" + std::to_string(chosen.size() + 2));
        const bool received = std::ranges::count(manager.prepared, name) != 0;
        for (const resource_state& each : all[chosen.size()]) {
            if (received && !each.has_prepared) continue;
            if (each.knows_decision && manager.decision == manager_decision::none) continue;
            std::vector<resource_state> longer = chosen;
            longer.push_back(each);
            combine(manager, all, longer);
        }
    }

    std::size_t resources_;
    std::set<state> states_;
};

TEST(published_counts, states_of_an_abortable_two_phase_commit) {
    state_collector states(3);
    application collecting = abortable_commit();
    collecting.properties.push_back(
        {"collect", "", [&](const evidence& trial) -> std::optional<finding> {
             states.add(trial.trace);
             return std::nullopt;
         }});
    EXPECT_EQ(executions(collecting, "5", "n5 begin"), 2'816U);
    EXPECT_EQ(states.size(), 288U);
}

}  // namespace published_counts_test
