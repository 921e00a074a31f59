#include <gtest/gtest.h>

#include <algorithm>
#include <iostream>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <brute_force_moments.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/duration.hpp>
#include <random_machine.hpp>

/// The exhaustive search is compared with brute force on randomly generated applications.
namespace random_machines_test {

using namespace partita;
using namespace partita::test;
using machines::outcome_of;
using machines::random_machine;
using machines::schedule_of_machine;

using missing_outcome = std::pair<std::string, example>;

struct comparison {
    std::size_t outcomes = 0;  ///< by brute force
    std::vector<missing_outcome> missing;
};

/// The fewest steps and deviations first, then the shortest outcome.
void sort_by_size(std::vector<missing_outcome>& missing) {
    std::ranges::stable_sort(missing, {}, [](const missing_outcome& each) {
        const schedule& reached_by = each.second.schedule;
        return std::pair(reached_by.steps.size() + reached_by.deviations.size(), each.first.size());
    });
}

comparison compare(const outcome_map& brute_force, const std::set<std::string>& search) {
    comparison result{brute_force.size(), {}};
    for (const auto& each : brute_force) {
        EXPECT_EQ(each.first.find("violation"), std::string::npos) << each.first;
        if (!search.contains(each.first)) result.missing.emplace_back(each);
    }
    sort_by_size(result.missing);
    return result;
}

/// A crash and restart between any two events, and a search with one crash.
comparison compare_crashes(std::uint64_t seed) {
    const application target = random_machine(seed);
    const schedule base = schedule_of_machine(seed);
    crash_moments moments(target, base, outcome_of);
    const outcome_map brute_force = moments.run();
    EXPECT_TRUE(moments.unfaithful().empty()) << to_text(moments.unfaithful().front());
    const fault_plan plan = fault_plan::of(fault_kind::crash, 1);
    comparison result = compare(brute_force, outcomes_by_search(target, base, plan, outcome_of));
    // Between messages of one instant brute force needs a late message as well as the crash. The
    // search gets the same two faults.
    std::erase_if(result.missing, [&](const missing_outcome& each) {
        const fault_plan both = fault_plan(plan).allow(fault_kind::reordering, 1);
        return !each.second.schedule.deviations.empty() &&
               outcomes_by_search(target, base, both, outcome_of, 2).contains(each.first);
    });
    return result;
}

/// A message after any later event of its destination, and a search in which one message is late.
comparison compare_late_messages(std::uint64_t seed) {
    const application target = random_machine(seed);
    const schedule base = schedule_of_machine(seed);
    fault_plan plan = fault_plan::of(fault_kind::delay, 1);
    plan.allow(fault_kind::reordering, 1).allow(fault_kind::order, 1);
    return compare(late_messages(target, base, outcome_of).run(),
                   outcomes_by_search(target, base, plan, outcome_of));
}

/// The same outcomes, and a search that is given the exact delays that lead to them.
comparison compare_given_delays(std::uint64_t seed) {
    const application target = random_machine(seed);
    const schedule base = schedule_of_machine(seed);
    const outcome_map brute_force = late_messages(target, base, outcome_of).run();
    std::set<duration> delays;
    for (const auto& [text, each] : brute_force) {
        for (const deviation& late : each.schedule.deviations)
            delays.insert(parse_duration(late.arguments.back()).value());
    }
    fault_plan plan;
    for (const fault_kind kind : {fault_kind::delay, fault_kind::reordering})
        plan.allow(kind, 1).sized(kind, {delays.begin(), delays.end()});
    return compare(brute_force, outcomes_by_search(target, base, plan, outcome_of));
}

void expect_complete(const comparison& result) {
    if (result.missing.empty()) return;
    const auto& [text, shortest] = result.missing.front();
    ADD_FAILURE() << "the search misses " << result.missing.size() << " of " << result.outcomes
                  << " outcomes, for example (" << shortest.kind << ")\n"
                  << text << "\nreached by\n"
                  << to_text(shortest.schedule);
}

class random_machines : public testing::TestWithParam<std::uint64_t> {};

TEST_P(random_machines, end_without_faults) {
    const outcome trial = run(random_machine(GetParam()), schedule_of_machine(GetParam()));
    EXPECT_EQ(trial.verdict, verdict::holds) << outcome_of(trial);
    EXPECT_EQ(trial.history.size(), 2U);
}
TEST_P(random_machines, crash_between_any_two_events_is_searched) {
    expect_complete(compare_crashes(GetParam()));
}
TEST_P(random_machines, message_after_any_later_event_is_searched) {
    expect_complete(compare_late_messages(GetParam()));
}
TEST_P(random_machines, brute_force_agrees_with_a_search_that_is_given_its_delays) {
    expect_complete(compare_given_delays(GetParam()));
}
INSTANTIATE_TEST_SUITE_P(few, random_machines, testing::Range<std::uint64_t>(1, 13));

/// Prints, for each kind of moment, how many outcomes the search misses and the shortest examples.
void compare_many(comparison (*compare_one)(std::uint64_t)) {
    constexpr std::uint64_t machines = 400;
    constexpr std::size_t examples_max = 3;
    std::map<std::string, std::vector<missing_outcome>> missing_by_kind;
    std::size_t outcomes = 0;
    std::size_t missing = 0;
    std::size_t incomplete = 0;
    for (std::uint64_t seed = 1; seed <= machines; ++seed) {
        const comparison result = compare_one(seed);
        outcomes += result.outcomes;
        missing += result.missing.size();
        incomplete += result.missing.empty() ? 0 : 1;
        for (const auto& each : result.missing) missing_by_kind[each.second.kind].push_back(each);
    }
    for (auto& [kind, list] : missing_by_kind) {
        std::cout << list.size() << " outcomes missing: " << kind << "\n";
        sort_by_size(list);
        list.resize(std::min(list.size(), examples_max));
        for (const auto& [text, shortest] : list)
            std::cout << text << "\n" << to_text(shortest.schedule) << "\n";
    }
    EXPECT_EQ(missing, 0U) << "of " << outcomes << " outcomes, in " << incomplete << " of "
                           << machines << " machines";
}
TEST(many_random_machines, DISABLED_crash_between_any_two_events_is_searched) {
    compare_many(compare_crashes);
}
TEST(many_random_machines, DISABLED_message_after_any_later_event_is_searched) {
    compare_many(compare_late_messages);
}

}  // namespace random_machines_test
