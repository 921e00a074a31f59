#include <entrances/suites/first_round.hpp>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <numeric>
#include <utility>

namespace partita::engine {
namespace {

/// The times of a few tests say too little about what is quick in this suite.
constexpr std::size_t recent_times_min = 3;
constexpr std::size_t recent_times_max = 63;

constexpr duration group_share_min = std::chrono::seconds(30);
/// The first attempt of a group gets one part of the budget, and those of all groups two.
constexpr int early_group_parts = 10;

}  // namespace

first_round::first_round(round_tasks& tasks, const std::vector<listed_test>& tests,
                         const std::vector<test_record>& records, settings options)
    : tasks_(tasks), tests_(tests), records_(records), settings_(std::move(options)) {
    for (std::size_t index = 0; index < records.size(); ++index) {
        opening_time_ += records[index].opening_time;
        if (records[index].needs_search) note_time(index);
    }
    if (!has_openings()) settings_.unreached.clear();
}

/// With only a bound of trials, no test can take the time of another.
bool first_round::has_openings() const {
    return !settings_.runs_once && (settings_.budget || settings_.trials_max == UINT64_MAX);
}

bool first_round::needs_run(std::size_t test, bool is_group) const {
    return tests_[test].is_whole_group == is_group && !records_[test].has_run &&
           !running_.contains(test);
}

/// What is quick depends on the runner and on the load of the computer.
bool first_round::needs_opening(std::size_t test) const {
    constexpr std::chrono::milliseconds always_quick(250);
    constexpr int quick_medians = 4;
    const test_record& record = records_[test];
    const duration quick = std::max<duration>(always_quick, quick_medians * median_time());
    return has_openings() && record.status() == test_status::not_searched &&
           record.effort(search_kind::usual).searches == 0 && !opening_.contains(test) &&
           (record.first_time <= quick || settings_.unreached.contains(test));
}

/// For the runs that remain, one of which may fail without a search.
duration first_round::usual_reserve() const {
    constexpr int parts = 4;
    return settings_.budget.value_or(duration{0}) / parts;
}

void first_round::note_time(std::size_t test) {
    recent_times_.push_back(records_[test].first_time);
    if (recent_times_.size() > recent_times_max) recent_times_.pop_front();
}

duration first_round::median_time() const {
    if (recent_times_.size() < recent_times_min) return {};
    std::vector<duration> times(recent_times_.begin(), recent_times_.end());
    const auto middle = times.begin() + std::ssize(times) / 2;
    std::ranges::nth_element(times, middle);
    return *middle;
}

void first_round::await_runs(bool includes_groups) {
    const auto counts = [&](std::size_t it) {
        return includes_groups || !tests_[it].is_whole_group;
    };
    while (std::ranges::any_of(running_, counts)) tasks_.wait();
}

void first_round::start_run(std::size_t test, const run_limits& limits, pass current) {
    constexpr std::chrono::seconds fair_share(1);
    running_.insert(test);
    if (current == pass::slow ||
        limits.trial_share >= std::max<duration>(tasks_.time_left(), fair_share))
        out_of_time_.insert(test);
    tasks_.start_run(test, limits, [this, test, current] {
        running_.erase(test);
        if (!records_[test].needs_search || current != pass::quick) return;
        note_time(test);
        run_time_ += records_[test].first_time;
        if (records_[test].traits.wakeups != 0)
            concurrent_.emplace(records_[test].first_time, test);
    });
}

/// Nothing holds if the user's command fails, so it comes first unless it is slow.
void first_round::start_groups(const test_list& part, pass current) {
    constexpr int runs_max = 4;  // an explanation takes tens of trials
    constexpr std::chrono::seconds time_per_test(1);
    const duration early_share = settings_.budget.value_or(duration{0}) / early_group_parts;
    const duration early_end = tasks_.time_left() - 2 * early_share;
    for (const std::size_t each : part) {
        if (!needs_run(each, true) || out_of_time_.contains(each)) continue;
        if (!tasks_.await_job() || (current == pass::quick && tasks_.time_left() < early_end))
            return;
        const auto& group = tests_[each].group;
        const std::ptrdiff_t size = group->programs.empty()
                                        ? std::ranges::count(tests_, group, &listed_test::group)
                                        : std::ssize(tests_);
        const duration left = tasks_.time_left();
        // Its tests take at least as long again when they run alone.
        const duration half = settings_.runs_once ? left
                              : current == pass::usual
                                  ? std::min(left, settings_.budget.value() / 2)
                                  : left / 2;
        const duration share = std::max<duration>(half, group_share_min);
        start_run(each,
                  {.time_max = runs_max * (settings_.run_time_max + size * time_per_test),
                   .share = share,
                   .trial_share = current == pass::quick ? early_share : share},
                  current == pass::quick ? current : pass::slow);
    }
}

void first_round::start_stored() {
    constexpr int replays_per_run = 5;
    constexpr std::chrono::seconds overtime(30);
    for (const std::size_t each : settings_.stored) {
        if (!needs_run(each, false) || out_of_time_.contains(each) || !tasks_.await_job()) continue;
        start_run(each, {replays_per_run * settings_.run_time_max, tasks_.time_left() + overtime},
                  pass::slow);
    }
}

/// Which tests are the quickest is known only when all have run, but a large suite cannot wait.
bool first_round::are_openings_due(duration time_at_start) const {
    constexpr int parts = 5;
    constexpr duration unbudgeted_time = std::chrono::minutes(1);
    return settings_.budget
               ? time_at_start - tasks_.time_left() >= *settings_.budget / parts
               : run_time_ / static_cast<std::int64_t>(settings_.jobs) >= unbudgeted_time;
}

void first_round::start_tests(const test_list& part, pass current) {
    using namespace std::chrono_literals;
    constexpr int quick_medians = 8;
    constexpr int usual_parts = 10;
    constexpr int parts_before_median = 3;
    const duration usual_share = std::max<duration>(tasks_.time_left() / usual_parts, 10s);
    const duration time_at_start = tasks_.time_left();
    const duration slow_end = time_at_start / 2;
    for (const std::size_t each : part) {
        if (!needs_run(each, false) || settings_.stored.contains(each)) continue;
        while (tasks_.await_job() && !concurrent_.empty() && are_openings_due(time_at_start))
            start_opening(concurrent_.extract(concurrent_.begin()).value().second, usual_reserve());
        const duration left = tasks_.time_left();
        run_limits limits{settings_.run_time_max,
                          current == pass::slow ? left - slow_end : std::min(usual_share, left)};
        if (current == pass::quick) {
            const duration median = median_time();
            const duration enough =
                median != 0s ? quick_medians * median : left / parts_before_median;
            limits.trial_share = std::min(limits.share, std::max<duration>(enough, 1s));
        }
        if (!tasks_.await_job() || (current == pass::slow && limits.share <= usual_share)) return;
        start_run(each, limits, current);
    }
}

void first_round::start_opening(std::size_t test, duration reserve) {
    using namespace std::chrono_literals;
    constexpr int first_times = 2 * opening_trials;
    constexpr duration unbudgeted_time_max = 10min;
    const bool has_time =
        settings_.budget
            ? tasks_.time_left() > reserve
            : opening_time_ / static_cast<std::int64_t>(settings_.jobs) < unbudgeted_time_max;
    if (!needs_opening(test) || !has_time) return;
    const duration time = std::clamp<duration>(first_times * records_[test].first_time, 3s, 1min);
    opening_.insert(test);
    tasks_.start_opening({.test = test,
                          .time = std::min(time, tasks_.time_left()),
                          .trials_max = std::min(opening_trials, settings_.trials_max)},
                         [this, test] {
                             opening_.erase(test);
                             opening_time_ += records_[test].opening_time;
                         });
}

/// The threads of a test can also race without waking each other.
void first_round::start_openings(const test_list& part, duration reserve) {
    test_list order = part;
    std::ranges::stable_sort(order, {}, [&](std::size_t it) {
        return std::pair(records_[it].traits.wakeups == 0, records_[it].first_time);
    });
    for (const std::size_t each : order) {
        if (needs_opening(each) && tasks_.await_job()) start_opening(each, reserve);
    }
}

void first_round::run_part(const test_list& part) {
    // A command that is stopped loses its work, which a small budget cannot afford.
    const bool puts_off_groups =
        has_openings() && settings_.budget >= early_group_parts * group_share_min;
    start_groups(part, puts_off_groups ? pass::quick : pass::slow);
    start_stored();
    if (has_openings()) {
        start_tests(part, pass::quick);
        await_runs(false);
        start_openings(part, usual_reserve());
    }
    if (puts_off_groups) {
        await_runs(true);
        start_groups(part, pass::usual);
    }
    start_tests(part, pass::usual);
    await_runs(true);
    start_openings(part, duration{0});
    start_tests(part, pass::slow);
    await_runs(true);
    start_openings(part, duration{0});
}

void first_round::run_groups() {
    test_list all(tests_.size());
    std::iota(all.begin(), all.end(), 0);
    start_groups(all, pass::slow);
    await_runs(true);
}

void first_round::run() {
    test_list others;
    for (std::size_t index = 0; index < tests_.size(); ++index) {
        if (!settings_.unreached.contains(index)) others.push_back(index);
    }
    if (!settings_.unreached.empty())
        run_part({settings_.unreached.begin(), settings_.unreached.end()});
    run_part(others);
    while (!opening_.empty()) tasks_.wait();
}

// Those that the previous command has left keep their precedence while their number falls. So
// repeated commands reach each test, and one that never fits into the budget holds up no other.
std::set<std::size_t> first_round::unreached() const {
    std::set<std::size_t> again;
    std::set<std::size_t> others;
    for (std::size_t index = 0; index < tests_.size(); ++index) {
        const test_status status = records_[index].status();
        if (status == test_status::not_searched ||
            (status == test_status::not_run && !out_of_time_.contains(index)))
            (settings_.unreached.contains(index) ? again : others).insert(index);
    }
    return !again.empty() && (again != settings_.unreached || others.empty()) ? again : others;
}

}  // namespace partita::engine
