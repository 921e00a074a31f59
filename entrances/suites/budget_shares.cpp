#include <entrances/suites/budget_shares.hpp>

#include <algorithm>
#include <bit>
#include <chrono>

namespace partita::engine {
namespace {

double in_seconds(duration time) { return std::chrono::duration<double>(time).count(); }

}  // namespace

budget_shares::budget_shares(const std::vector<listed_test>& tests,
                             const std::vector<test_record>& records, settings options)
    : tests_(tests), records_(records), settings_(options) {
    using enum search_kind;
    for (std::size_t index = 0; index < tests.size(); ++index) {
        group_weights_[tests[index].group.get()] +=
            tests[index].is_whole_group ? 1 : weight_of({index, usual});
    }
    for (std::size_t index = 0; index < tests.size(); ++index) {
        const listed_test& test = tests[index];
        if (test.is_whole_group && test.group->orders_max != 0) enqueue({index, orders});
        if (test.is_whole_group && test.group->overlap != test_overlap::none)
            enqueue({index, overlaps});
        if (!test.is_whole_group) enqueue({index, usual});
        if (test.is_body_guessed) enqueue({index, without_body});
    }
}

const search_effort& budget_shares::effort_of(entry each) const {
    return records_[each.first].effort(each.second);
}

bool budget_shares::needs_time(entry each) const {
    const test_status status = records_[each.first].status();
    const bool has_more_to_find = settings_.keeps_going || tests_[each.first].is_whole_program;
    // Where most trials have a verdict, one of them may still show a failure.
    const test_record& record = records_[each.first];
    const bool is_partly_supported = status == test_status::unsupported &&
                                     record.inconclusive != 0 &&
                                     2 * record.inconclusive <= record.trials;
    // A test that only a group has failed may have had no first run.
    return record.has_run && !effort_of(each).is_exhausted &&
           effort_of(each).trials < settings_.trials_max &&
           (is_partly_supported || status == test_status::stable ||
            status == test_status::not_searched || status == test_status::sensitive ||
            status == test_status::order_dependent || status == test_status::leaking ||
            (status == test_status::flaky && has_more_to_find));
}

/// The runtime of Go wakes a few threads even for a test without goroutines.
double budget_shares::weight_of(entry each) const {
    constexpr std::uint64_t wakeups_max = 1'024;
    constexpr double part_of_group = 0.3;
    // The search with the body is better aimed. If that text comes too late, it is soon saturated.
    constexpr double without_body = 0.2;
    constexpr double saturated = 0.1;
    if (const listed_test& test = tests_[each.first]; test.is_whole_group)
        return part_of_group * group_weights_.at(test.group.get());
    const auto doublings = static_cast<double>(
        std::bit_width(std::min(records_[each.first].traits.wakeups, wakeups_max)));
    return (1 + doublings * doublings) *
           (each.second == search_kind::without_body ? without_body : 1) *
           (effort_of(each).is_saturated ? saturated : 1);
}

/// The search of a test first repeats the first run, and then surveys it.
double budget_shares::seconds_min_of(entry each) const {
    constexpr double runs = 4;
    const double run_seconds = in_seconds(records_[each.first].first_time);
    if (!tests_[each.first].is_whole_group) return survey_seconds_ + runs * run_seconds;
    // An order runs all tests of the group.
    return 2 * survey_seconds_ + (each.second == search_kind::orders ? run_seconds : 0);
}

void budget_shares::enqueue(entry each) {
    if (!needs_time(each)) return;
    const double seconds = in_seconds(effort_of(each).time);
    const double weight = weights_by_entry_[each] = weight_of(each);
    waiting_.emplace((seconds + seconds_min_of(each)) / weight, each);
    weights_ += weight;
    seconds_ += seconds;
}

/// `seconds` are those that it had when it was enqueued.
void budget_shares::leave(entry each, double seconds) {
    weights_ -= weights_by_entry_.extract(each).mapped();
    seconds_ -= seconds;
}

// Each search begins again, so a few long ones do more than many short ones. But a short first one
// soon shows the failures, and which tests need no more time.
std::optional<test_turn> budget_shares::take(duration time_left) {
    constexpr double first_part = 3;
    constexpr double first_seconds_max = 30;
    constexpr double useful_runs = 150;  // a survey, and enough trials to reach the longest delay
    constexpr double turn_seconds_max = 600;  // that an interruption can cost
    constexpr std::uint64_t first_trials = 500;
    constexpr std::uint64_t growths_max = 10;
    while (!waiting_.empty() && !needs_time(waiting_.begin()->second)) {
        const entry failed = waiting_.extract(waiting_.begin()).value().second;
        leave(failed, in_seconds(effort_of(failed).time));
    }
    if (waiting_.empty()) return std::nullopt;
    const entry next = waiting_.extract(waiting_.begin()).value().second;
    const search_effort& effort = effort_of(next);
    const bool has_opening = settings_.has_openings && next.second == search_kind::usual;
    const std::uint64_t searches = effort.searches - (has_opening && effort.searches != 0 ? 1 : 0);
    const double spent = in_seconds(effort.time);
    taken_[next] = spent;
    const auto at_once = static_cast<double>(std::min(weights_by_entry_.size(), settings_.jobs));
    double seconds =
        (seconds_ + at_once * in_seconds(time_left)) * weights_by_entry_.at(next) / weights_ -
        spent;
    if (searches == 0) {
        const double for_all_delays = useful_runs * in_seconds(records_[next.first].first_time);
        seconds = std::min(
            seconds, std::max(std::min(seconds / first_part, first_seconds_max), for_all_delays));
    }
    seconds = std::max(std::min(seconds, turn_seconds_max), seconds_min_of(next));
    // The first search of a sequential test only tells whether it is exhausted.
    const bool is_sequential =
        !tests_[next.first].is_whole_group && records_[next.first].traits.wakeups == 0;
    const std::uint64_t trials = (is_sequential || has_opening) && effort.searches == 0
                                     ? opening_trials
                                     : first_trials << 2 * std::min(searches, growths_max);
    return test_turn{
        .test = next.first,
        .kind = next.second,
        .time =
            std::min(std::chrono::duration_cast<duration>(std::chrono::duration<double>(seconds)),
                     time_left),
        .trials_max = std::min(trials, settings_.trials_max - effort.trials),
        .jobs = next.second == search_kind::orders
                    ? 1
                    : std::max<std::size_t>(settings_.jobs / weights_by_entry_.size(), 1)};
}

void budget_shares::give_back(const test_turn& turn) {
    const entry each{turn.test, turn.kind};
    const double before = taken_.extract(each).mapped();
    // A turn that ends before its first fault is lost, so the next ones get more time.
    constexpr double survey_seconds_max = 10;
    constexpr double growth = 1.5;
    if (turn.kind == search_kind::usual &&
        records_[turn.test].status() == test_status::not_searched)
        survey_seconds_ = std::min(growth * survey_seconds_, survey_seconds_max);
    leave(each, before);
    enqueue(each);
}

}  // namespace partita::engine
