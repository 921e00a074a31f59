// Compares "all explored" with brute force for every stock application: both must find the same
// executions. Two deviations take minutes, so tools/certify runs them.

#include <gtest/gtest.h>

#include <partita/applications/stock.hpp>
#include <partita/applications/zoo.hpp>
#include <partita/faults/kind.hpp>

#include "brute_force.hpp"

namespace certificates_test {

using namespace partita;
using namespace std::chrono_literals;

/// All faults at a message or an event except reordering, which random_machines_test.cpp compares
/// with brute force. Here messages are delayed by a duration.
fault_plan every_kind() {
    fault_plan plan;
    for (const fault_kind each : all_fault_kinds()) {
        if (row_of(each).needs_program) continue;
        if (!std::ranges::all_of(row_of(each).sites, &site_form::waits)) plan.allow(each);
    }
    plan.sized(fault_kind::delay, 3s).sized(fault_kind::reordering, 10ms);
    plan.tolerance = fault_plan::unbounded;
    return plan;
}

class certificate_of : public testing::TestWithParam<application> {};

void expect_all_explored(const application& app, std::uint32_t most) {
    const fault_plan plan = every_kind();
    const schedule base = undisturbed(app, {{"nodes", "3"}});
    std::vector<fault_step> own;
    for (const custom_fault& each : app.custom_faults) {
        ASSERT_EQ(each.usage, "byzantine NODE [bitflip|diskloss]") << "add the words of others";
        for (const char* behaviour : {"bitflip", "diskloss"})
            own.push_back({each.name, {"NODE", behaviour}});
    }
    const std::vector<node_id> nodes = nodes_of(settings_of(app, base.application).value());
    const test::executions all =
        test::by_brute_force(app, base, actions_of({plan, app.rewrites, nodes, own}), most);
    const test::executions explored = test::by_search(app, base, plan, most);
    EXPECT_GT(all.size(), 20U);
    for (const auto& [hash, deviations] : all)
        EXPECT_TRUE(explored.contains(hash)) << app.name << ", never tried:" << deviations;
    for (const auto& [hash, deviations] : explored)
        EXPECT_TRUE(all.contains(hash)) << app.name << ", no such execution:" << deviations;
    std::cout << app.name << ": " << all.size() << " executions\n";
}

TEST_P(certificate_of, one_deviation_matches_brute_force) { expect_all_explored(GetParam(), 1); }
TEST_P(certificate_of, DISABLED_two_deviations_match_brute_force) {
    expect_all_explored(GetParam(), 2);
}

TEST(certificate, of_one_late_message_separates_ordering_bugs_from_correct_variants) {
    std::set<std::string_view> left{"R1", "T3", "P2", "K1"};
    for (const bug_family& family : zoo()) {
        for (const planted_bug& bug : family.bugs) {
            if (left.erase(bug.id) == 0) continue;
            schedule base = parse_schedule(bug.schedule).value();
            base.deviations.clear();
            local_runner trials(
                family.application,
                fault_plan::of(fault_kind::delay, 1).allow(fault_kind::reordering, 1));
            const certificate planted = exhaust_dynamic(trials, base, {.stop_at_first = true});
            EXPECT_EQ(planted.failing_by_decisions, (std::vector<std::uint64_t>{0, 1})) << bug.id;
            base.application.parameters.erase("bug");
            const certificate correct = exhaust_dynamic(trials, base, {.decisions_max = 1});
            EXPECT_EQ(correct.passed, correct.trials) << bug.id;
        }
    }
    EXPECT_TRUE(left.empty());
}

TEST(certificate, includes_a_restart_where_heartbeats_never_stop) {
    const std::vector<application> all = stock_applications();
    const application& target = *std::ranges::find(all, "primary-backup", &application::name);
    fault_plan plan = fault_plan::of(fault_kind::crash, 1);
    plan.skips_unobservable = true;
    local_runner trials(target, plan);
    const certificate result = exhaust_dynamic(trials, undisturbed(target));
    EXPECT_EQ(result.schedules, 218U);
    EXPECT_EQ(result.executions, 214U);
}

/// Without an overlay, `membership` sends nothing.
std::vector<application> applications_with_messages() {
    std::vector<application> all = stock_applications();
    std::erase_if(all, [](const application& each) { return each.name == "membership"; });
    return all;
}

INSTANTIATE_TEST_SUITE_P(stock, certificate_of, testing::ValuesIn(applications_with_messages()),
                         [](const auto& each) {
                             std::string name = each.param.name;
                             std::replace(name.begin(), name.end(), '-', '_');
                             return name;
                         });

}  // namespace certificates_test
