#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include <brute_force.hpp>
#include <partita/applications/commit.hpp>
#include <partita/applications/replication.hpp>
#include <partita/faults/kind.hpp>
#include <relay_application.hpp>

namespace exhaustive_test {

using namespace partita;
using namespace partita::test;

fault_plan plan_of(std::initializer_list<fault_kind> kinds,
                   std::uint32_t each = fault_plan::unbounded) {
    fault_plan plan;
    for (const fault_kind kind : kinds) plan.allow(kind, each);
    return plan;
}

certificate search(const application& app, const schedule& base, const fault_plan& plan,
                   const exhaust_options& options = {}) {
    local_runner trials(app, plan);
    return exhaust_dynamic(trials, base, options);
}

/// Finds all executions by brute force. Runs every set of deviations over all labels of any trial
/// through the text form, and keeps it if all its sites were met and the plan allows it.
std::set<std::uint64_t> brute_force(const application& app, const schedule& base,
                                    const fault_plan& plan) {
    const std::vector<node_id> nodes = nodes_of(settings_of(app, base.application).value());
    std::set<std::uint64_t> hashes;
    std::set<std::string> tried;
    std::vector<schedule> open{base};
    while (!open.empty()) {
        const schedule next = canonical(open.back());
        open.pop_back();
        if (!tried.insert(to_text(next)).second) continue;
        const outcome observed = run(app, next, {.detail = trace_detail::notes});
        if (!std::all_of(observed.met.begin(), observed.met.end(), [](bool met) { return met; }))
            continue;
        hashes.insert(observed.trace_hash);
        for (const std::string_view label : observed.sites) {
            for (const site_action& action : actions_of({plan, app.rewrites, nodes, {}})) {
                if (!is_offered_at(*action.form, std::string(label))) continue;
                schedule more = next;
                more.deviations.push_back(
                    {std::string(action.form->verb), site_label(label), words_of(action)});
                std::map<fault_kind, std::uint32_t> used;
                std::set<std::string> affected;
                std::set<std::string> cut;  // permanently, so never cut twice
                bool allowed = may_join(more.deviations.back(), next.deviations);
                for (const deviation& each : more.deviations) {
                    const site_action parsed = parse_action(each).value();
                    allowed = allowed && ++used[parsed.kind] <= plan.most_of(parsed.kind);
                    const std::string node = each.site.text().substr(0, 2);
                    if (parsed.form->at_node()) affected.insert(node);
                    if (parsed.kind == fault_kind::partition)
                        allowed = allowed && cut.insert(node).second;
                }
                if (allowed && affected.size() <= plan.tolerance) open.push_back(std::move(more));
            }
        }
    }
    return hashes;
}

void expect_each_execution_once(const fault_plan& plan, const std::string& lines = "n1 put 7",
                                const std::string& nodes = "2") {
    const application app = relay_application();
    const schedule base = schedule_of("app relay nodes=" + nodes + "\n" + lines);
    const certificate observed = search(app, base, plan);
    EXPECT_TRUE(observed.complete);
    // A fault of a node after one event can have the same trace as before the next.
    if (!plan.allows(fault_kind::crash) && !plan.allows(fault_kind::pause) &&
        !plan.allows(fault_kind::partition)) {
        EXPECT_EQ(observed.executions, observed.trials) << "each distinct execution once";
    }
    EXPECT_EQ(observed.executions, brute_force(app, base, plan).size());
    EXPECT_GT(observed.executions, 1U);
}

TEST(exhaustive, omission_matches_brute_force) {
    expect_each_execution_once(plan_of({fault_kind::omission}), "n1 put 7\nn1 put 8");
}
TEST(exhaustive, delay_matches_brute_force) {
    expect_each_execution_once(plan_of({fault_kind::delay}).sized(fault_kind::delay, 3s),
                               "n1 put 7\nn1 put 8");
}
TEST(exhaustive, duplication_matches_brute_force) {
    expect_each_execution_once(plan_of({fault_kind::duplication}));
}
TEST(exhaustive, crash_matches_brute_force) {
    expect_each_execution_once(plan_of({fault_kind::crash}, 2), "n1 put 7\nn1 put 8");
}
TEST(exhaustive, pause_matches_brute_force) {
    expect_each_execution_once(plan_of({fault_kind::pause}, 2));
}
TEST(exhaustive, several_kinds_at_once_match_brute_force) {
    expect_each_execution_once(plan_of({fault_kind::omission, fault_kind::delay,
                                        fault_kind::duplication, fault_kind::crash},
                                       1)
                                   .sized(fault_kind::delay, 3s));
    expect_each_execution_once(
        plan_of({fault_kind::duplication, fault_kind::pause, fault_kind::corruption}, 1));
    fault_plan plan = plan_of({fault_kind::crash, fault_kind::duplication, fault_kind::partition});
    plan.sized(fault_kind::crash, 0s).sized(fault_kind::partition, 0s);
    plan.allow(fault_kind::partition, 1);
    plan.allow(fault_kind::crash, 1);
    expect_each_execution_once(plan, "n1 put 7", "3");
}

TEST(exhaustive, crash_with_restart_matches_brute_force) {
    fault_plan plan = plan_of({fault_kind::crash, fault_kind::omission}, 2);
    plan.sized(fault_kind::crash, 300ms).allow(fault_kind::omission, 1);
    expect_each_execution_once(plan, "n1 put 7\nn1 put 8");
}

TEST(exhaustive, a_second_partition_may_outlast_the_first) {
    const application app = replication::primary_backup();
    const schedule base = undisturbed(app, {{"nodes", "2"}});
    fault_plan plan = plan_of({fault_kind::partition}).sized(fault_kind::partition, 5s);
    plan.tolerance = fault_plan::unbounded;
    const std::vector<node_id> nodes{node_id("n1"), node_id("n2")};
    const executions all = by_brute_force(app, base, actions_of({plan, {}, nodes, {}}), 2);
    const executions searched = by_search(app, base, plan, 2);
    for (const auto& [hash, deviations] : all) EXPECT_TRUE(searched.contains(hash)) << deviations;
    EXPECT_EQ(all.size(), searched.size());
}

TEST(exhaustive, deviations_of_the_base_cost_no_execution) {
    const application app = relay_application();
    const schedule base =
        schedule_of("app relay\nn1 put 7\nn1 put 8\ndelay n1 -> n2 put #2 by 10ms");
    const fault_plan plan = plan_of({fault_kind::omission});
    const certificate observed = search(app, base, plan);
    // Four messages, one fixed by the base: the loss of its answer depends on nothing else.
    std::uint64_t wanted = 0;
    for (const auto& plain = base; const bool first : {false, true}) {
        for (const bool answer : {false, true}) {
            for (const bool second : {false, true}) {
                if (first && answer) continue;  // never sent
                schedule with_omission = plain;
                const auto omit = [&](const char* label) {
                    with_omission.deviations.push_back({"omit", site_label(label), {}});
                };
                if (first) omit("n1 -> n2 put #1");
                if (answer) omit("n2 -> n1 stored #1");
                if (second) omit(first ? "n2 -> n1 stored #1" : "n2 -> n1 stored #2");
                const outcome trial = run(app, with_omission);
                wanted +=
                    std::all_of(trial.met.begin(), trial.met.end(), [](bool met) { return met; })
                        ? 1
                        : 0;
            }
        }
    }
    EXPECT_EQ(observed.executions, wanted);
    EXPECT_EQ(observed.trials, wanted);
    EXPECT_EQ(wanted, 6U);
}

TEST(exhaustive, bounds_of_the_plan_hold) {
    const application app = commit::lampson_2pc();
    const schedule base = undisturbed(app, {{"nodes", "3"}});
    fault_plan plan = plan_of({fault_kind::crash}, 2);
    plan.allow(fault_kind::omission, 1);
    plan.nodes = {node_id("n2"), node_id("n3")};
    for (const std::uint32_t tolerance : {1U, 2U}) {
        plan.tolerance = tolerance;
        local_runner trials(app, plan);
        std::vector<decision_set> open{{}};
        std::size_t most_affected = 0;
        while (!open.empty()) {
            const decision_set next = open.back();
            open.pop_back();
            const trial_request request{&base, next, wanted::offers};
            const trial_report report = trials.run_one(request);
            EXPECT_EQ(report.met, std::vector<bool>(next.size(), true));
            std::set<std::string> affected;
            std::size_t omissions = 0;
            for (const deviation& each : trials.describe(request).deviations) {
                omissions += each.action == "omit" ? 1 : 0;
                if (each.action != "crash") continue;
                affected.insert(each.site.text().substr(0, 2));
                EXPECT_NE(each.site.text().substr(0, 2), "n1");
            }
            EXPECT_LE(omissions, 1U);
            EXPECT_LE(affected.size(), tolerance);
            most_affected = std::max(most_affected, affected.size());
            for (const decision& offer : report.offers) {
                open.push_back(next);
                open.back().push_back(offer);
            }
        }
        EXPECT_EQ(most_affected, tolerance);
    }
}

TEST(exhaustive, nodes_that_the_base_makes_faulty_count) {
    const application app = relay_application();
    const schedule base = schedule_of("app relay nodes=3\nfault crash n3\nn1 put 7");
    EXPECT_EQ(search(app, base, plan_of({fault_kind::crash})).executions, 1U) << "f = 1 is used up";
}

TEST(exhaustive, sees_the_same_executions_as_run) {
    const application app = relay_application();
    const schedule base = schedule_of("app relay\nn1 put 7");
    local_runner trials(app, plan_of({fault_kind::omission, fault_kind::duplication}, 1));
    const trial_report first = trials.run_one({&base, {}, wanted::offers});
    for (const decision& offer : first.offers) {
        const trial_request request{&base, {&offer, 1}};
        EXPECT_EQ(trials.run_one(request).trace_hash,
                  run(app, trials.describe(request)).trace_hash);
    }
    EXPECT_EQ(first.trace_hash, run(app, base).trace_hash);
    EXPECT_EQ(first.offers.size(), 4U);
}

}  // namespace exhaustive_test
