#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <iostream>

#include <partita/faults/kind.hpp>
#include <partita/text/number.hpp>

#include "closure.hpp"

/// The schedule language and the search are one: a line that a user can write has an outcome of
/// the search for its kind, or the search names it under `not tried`.
namespace closure_test {

using kind_pair = std::pair<fault_kind, fault_kind>;

/// The kinds that have lines for the machine.
std::vector<fault_kind> kinds_for(machine_shape shape) {
    std::vector<fault_kind> kinds = all_fault_kinds(random_machine(shape));
    std::erase_if(kinds, [](fault_kind kind) { return row_of(kind).sites.empty(); });
    // The stub has no threads. check_threads.py does the same for a real program.
    std::erase(kinds, fault_kind::stall);
    // Nor has it children or connections with itself; see check_inner_faults.py.
    std::erase_if(kinds,
                  [](fault_kind it) { return row_of(it).in_programs.within_machine.has_value(); });
    return kinds;
}

/// Sizes that no kind has by default: within the times of a machine, and beyond them.
fault_plan with_other_sizes(fault_plan plan) {
    for (const fault_kind kind : all_fault_kinds())
        if (plan.allows(kind) && !row_of(kind).sizes.empty()) plan.sized(kind, {2500us, 6s});
    return plan;
}

void check_each_line(machine_shape shape, closure_tally& tally) {
    const std::vector<fault_kind> kinds = kinds_for(shape);
    for (const fault_kind kind : kinds) {
        std::vector plans{fault_plan::of(kind, 1)};
        if (!row_of(kind).sizes.empty()) plans.push_back(with_other_sizes(plans.front()));
        for (const fault_plan& plan : plans) {
            closure_check check(shape, plan, 1, tally);
            for (const fault_kind each : kinds)
                if (plan.includes(each)) check.run_each_line(each);
        }
    }
}

void check_each_pair(machine_shape shape, kind_pair kinds, bool is_sized, closure_tally& tally) {
    const auto [one, other] = kinds;
    fault_plan plan = fault_plan::of(one, 1).allow(other, one == other ? 2 : 1);
    if (is_sized) plan = with_other_sizes(plan);
    // The lines that stand for a kind in the plan.
    const auto written_as = [&](fault_kind kind) {
        std::vector list{kind};
        if (kind != fault_kind::delay || !plan.reverses(kind)) return list;
        list = {fault_kind::order};
        if (shape.kind() != family::programs) list.push_back(fault_kind::local_order);
        return list;
    };
    closure_check check(shape, plan, 2, tally);
    for (const fault_kind first : written_as(one)) {
        for (const fault_kind second : written_as(other)) {
            check.run_each_pair(first, second);
            if (one != other) check.run_each_pair(second, first);
        }
    }
}

/// Without any bound, the search also leaves out waits that losses stand for.
void check_without_bounds(machine_shape shape, closure_tally& tally) {
    const fault_plan plan = fault_plan::of(fault_kind::order).allow(fault_kind::omission);
    closure_check check(shape, plan, UINT32_MAX, tally);
    check.run_each_pair(fault_kind::order, fault_kind::order);
    check.run_each_pair(fault_kind::omission, fault_kind::order);
}

/// The pair of kinds for a seed. Consecutive seeds of one family go through all pairs.
kind_pair pair_for(machine_shape shape) {
    std::vector<fault_kind> kinds = kinds_for(shape);
    std::erase(kinds, fault_kind::backlog);  // it has sites only next to a crash
    std::vector<kind_pair> pairs;
    for (auto one = kinds.begin(); one != kinds.end(); ++one)
        for (auto other = one; other != kinds.end(); ++other) pairs.emplace_back(*one, *other);
    return pairs[shape.seed / families % pairs.size()];
}

void expect_closed(const closure_tally& tally) {
    for (const std::string& each : tally.failures) ADD_FAILURE() << each;
}

TEST(closure, each_line_is_tried_or_named) {
    closure_tally tally;
    for (std::uint64_t seed = 0; seed < 2 * families; ++seed) check_each_line({seed}, tally);
    expect_closed(tally);
    EXPECT_EQ(tally.searches.size(), reduction_names.size());
}

TEST(closure, no_reduction_loses_an_order_of_votes) {
    constexpr std::uint64_t machines = 40;
    closure_tally tally;
    for (std::uint64_t index = 0; index < machines; ++index) {
        const machine_shape shape{index * families + std::uint64_t(family::collector), true};
        for (const fault_kind kind : {fault_kind::order, fault_kind::reordering})
            closure_check(shape, fault_plan::of(kind, 1), 1, tally).run_each_line(kind);
    }
    expect_closed(tally);
}

TEST(closure, each_pair_of_lines_is_tried_or_named) {
    using enum fault_kind;
    closure_tally tally;
    for (const std::uint64_t seed : {0U, 4U, 8U}) {
        for (const kind_pair& kinds :
             {kind_pair{crash, writeback}, kind_pair{partition, heal}, kind_pair{delay, delay},
              kind_pair{local_order, crash}, kind_pair{order, omission}, kind_pair{crash, backlog}})
            check_each_pair({seed, true}, kinds, false, tally);
        check_without_bounds({seed, true}, tally);
    }
    expect_closed(tally);
}

/// Machines on which a long run has found a gap between the language and the search.
TEST(closure, holds_on_the_machines_that_once_failed) {
    closure_tally tally;
    for (const std::uint64_t seed : {155U, 706U, 1'079U, 1'811U, 1'922U, 2'601U, 2'927U}) {
        const machine_shape small{seed, true};
        check_each_pair(small, pair_for(small), false, tally);
    }
    closure_check({1'650}, fault_plan::of(fault_kind::crash, 1), 1, tally)
        .run_each_line(fault_kind::crash);
    expect_closed(tally);
}

/// A gap that excluded a whole kind of the plan would make the tests above pass without any search.
TEST(closure, no_gap_excludes_a_whole_kind_of_the_plan) {
    label_list labels;
    labels.lines =
        "n1 -> n2 item #1\nn2 at receive n1 -> n2 item #1\nn2 at write file #1\n"
        "n2 after n2 at timer tick #1\nn2 at munmap #1\nn2 at loopback GET #1\n"
        "n2 at choice slot #1\nn2 at backlog #1\n";
    const std::vector nodes{node_id("n1"), node_id("n2")};
    const std::vector<fault_step> custom{{"forget", {"NODE", "key"}}};
    const std::vector<message_rewrite> rewrites;
    for (const fault_kind kind : all_fault_kinds()) {
        if (row_of(kind).sites.empty()) continue;
        const fault_plan plan = fault_plan::of(kind);
        const site_offer offer{plan, rewrites, nodes, custom};
        const std::vector<search_gap> gaps = gaps_of(plan, all_fault_kinds());
        const auto is_required = [&](const written_line& line) {
            return std::ranges::none_of(gaps, [&](auto& it) { return excludes(it, line, offer); });
        };
        const fault_kind written = kind == fault_kind::delay ? fault_kind::order : kind;
        EXPECT_TRUE(std::ranges::any_of(lines_of(written, offer, trial_names(labels)), is_required))
            << to_text(kind);
        const bool names_steps = std::ranges::count(gaps, gap_subject::steps, &search_gap::subject);
        EXPECT_EQ(names_steps, !row_of(kind).windows.empty()) << to_text(kind);
    }
}

std::uint64_t number_from(const char* variable, std::uint64_t usual) {
    const char* const text = std::getenv(variable);
    return text == nullptr ? usual : parse_number(text).value();
}

void print_counts(const char* title, const std::map<std::string, std::uint64_t>& counts) {
    std::cout << title << "\n";
    for (const auto& [name, count] : counts)
        std::cout << "    " << name << ": " << grouped(count) << "\n";
}

/// For tools/certify. Each seed gives two machines: one for single lines, a small one for pairs.
TEST(closure, DISABLED_holds_on_many_machines) {
    constexpr std::size_t failures_max = 40;
    const auto end = std::chrono::steady_clock::now() +
                     std::chrono::seconds(number_from("PARTITA_CLOSURE_SECONDS", 60));
    const std::uint64_t first = number_from("PARTITA_CLOSURE_SEED", 0);
    closure_tally tally;
    std::uint64_t seed = first;
    for (; std::chrono::steady_clock::now() < end && tally.failures.size() < failures_max; ++seed) {
        check_each_line({seed}, tally);
        const machine_shape small{seed, true};
        check_each_pair(small, pair_for(small), mix_bits(seed) % 3 == 0, tally);
        check_without_bounds(small, tally);
    }
    print_counts("searches, by reduction", tally.searches);
    print_counts("schedules that the search had to cover, by kind", tally.required);
    print_counts("schedules with an outcome that was not tried, by gap", tally.excused);
    std::cout << counted(2 * (seed - first), "machine") << " (seeds " << first << " to " << seed - 1
              << "), " << counted(tally.lines, "line") << ", " << counted(tally.pairs, "pair")
              << ", " << counted(tally.failures.size(), "failure") << "\n";
    expect_closed(tally);
}

}  // namespace closure_test
