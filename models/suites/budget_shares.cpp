#include <models/suites/budget_shares.hpp>

#include <algorithm>
#include <bit>
#include <chrono>
#include <iterator>

namespace partita::engine {
namespace {

double in_seconds(duration time) { return std::chrono::duration<double>(time).count(); }

}  // namespace

budget_shares::budget_shares(const std::vector<listed_test>& tests,
                             const std::vector<test_record>& records, settings options)
    : tests_(tests), records_(records), settings_(options) {
    for (std::size_t index = 0; index < tests.size(); ++index) {
        enqueue({index, false});
        if (tests[index].is_body_guessed) enqueue({index, true});
    }
}

const search_effort& budget_shares::effort_of(entry each) const {
    return records_[each.first].efforts.at(each.second ? 1 : 0);
}

bool budget_shares::needs_time(entry each) const {
    const test_status status = records_[each.first].status();
    const bool has_more_to_find = settings_.keeps_going || tests_[each.first].is_whole_program;
    // Where most trials have a verdict, one of them may still show a failure.
    const test_record& record = records_[each.first];
    const bool is_partly_supported = status == test_status::unsupported &&
                                     record.inconclusive != 0 &&
                                     2 * record.inconclusive <= record.trials;
    return !effort_of(each).is_exhausted &&
           (is_partly_supported || status == test_status::stable ||
            status == test_status::not_searched || status == test_status::sensitive ||
            (status == test_status::flaky && has_more_to_find));
}

/// The runtime of Go wakes a few threads even for a test without goroutines.
double budget_shares::weight_of(entry each) const {
    constexpr std::uint64_t wakeups_max = 1'024;
    const auto doublings =
        static_cast<double>(std::bit_width(std::min(records_[each.first].wakeups, wakeups_max)));
    // The search with the body is better aimed. If that text comes too late, it is soon exhausted.
    constexpr double without_body = 0.2;
    return (1 + doublings * doublings) * (each.second ? without_body : 1);
}

/// A search first repeats the first run, and then surveys it.
double budget_shares::seconds_min_of(entry each) const {
    constexpr double survey_seconds = 0.5;
    constexpr double runs = 4;
    return survey_seconds + runs * in_seconds(records_[each.first].first_time);
}

void budget_shares::enqueue(entry each) {
    if (!needs_time(each)) return;
    const double seconds = in_seconds(effort_of(each).time);
    waiting_.emplace((seconds + seconds_min_of(each)) / weight_of(each), each);
    ++count_;
    weights_ += weight_of(each);
    seconds_ += seconds;
}

// Findings make turns overrun, so the lightest tests would often get none. But they are soon
// exhausted, so they may have a part of the time out of turn.
budget_shares::entry budget_shares::take_next() {
    constexpr double light_part = 0.25;
    const auto is_new = [&](const auto& it) {
        return !it.second.second && effort_of(it.second).searches == 0 && needs_time(it.second);
    };
    auto next = waiting_.begin();
    if (light_seconds_ < light_part * all_seconds_) {
        const auto lightest = std::find_if(waiting_.rbegin(), waiting_.rend(), is_new);
        if (lightest != waiting_.rend()) {
            next = std::prev(lightest.base());
            out_of_turn_.insert(next->second);
        }
    }
    return waiting_.extract(next).value().second;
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
        --count_;
        weights_ -= weight_of(failed);
        seconds_ -= in_seconds(effort_of(failed).time);
    }
    if (waiting_.empty()) return std::nullopt;
    const entry next = take_next();
    const search_effort& effort = effort_of(next);
    const double spent = in_seconds(effort.time);
    taken_[next] = spent;
    const auto at_once = static_cast<double>(std::min(count_, settings_.jobs));
    double seconds =
        (seconds_ + at_once * in_seconds(time_left)) * weight_of(next) / weights_ - spent;
    if (effort.searches == 0) {
        const double for_all_delays = useful_runs * in_seconds(records_[next.first].first_time);
        seconds = std::min(
            seconds, std::max(std::min(seconds / first_part, first_seconds_max), for_all_delays));
    }
    seconds = std::max(std::min(seconds, turn_seconds_max), seconds_min_of(next));
    const bool is_sequential =
        settings_.needs_threads && records_[next.first].wakeups == 0 && effort.searches == 0;
    return test_turn{
        .test = next.first,
        .ignores_body = next.second,
        .time =
            std::min(std::chrono::duration_cast<duration>(std::chrono::duration<double>(seconds)),
                     time_left),
        .trials_max = is_sequential ? trials_without_threads
                                    : first_trials << 2 * std::min(effort.searches, growths_max),
        .jobs = std::max<std::size_t>(settings_.jobs / count_, 1)};
}

void budget_shares::give_back(const test_turn& turn) {
    const entry each{turn.test, turn.ignores_body};
    --count_;
    weights_ -= weight_of(each);
    const double before = taken_.extract(each).mapped();
    const double used = in_seconds(effort_of(each).time) - before;
    seconds_ -= before;
    all_seconds_ += used;
    if (out_of_turn_.erase(each) != 0) light_seconds_ += used;
    enqueue(each);
}

}  // namespace partita::engine
