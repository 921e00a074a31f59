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

}  // namespace

first_round::first_round(round_tasks& tasks, const std::vector<listed_test>& tests,
                         const std::vector<test_record>& records, settings options)
    : tasks_(tasks), tests_(tests), records_(records), settings_(std::move(options)) {
    for (const test_record& each : records) opening_time_ += each.opening_time;
}

/// With only a bound of trials, no test can take the time of another.
bool first_round::has_openings() const {
    return !settings_.runs_once && (settings_.has_budget || settings_.trials_max == UINT64_MAX);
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
    return has_openings() && record.status() == test_status::not_searched &&
           record.effort(search_kind::usual).searches == 0 && !opening_.contains(test) &&
           record.first_time <= std::max<duration>(always_quick, quick_medians * median_time());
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

void first_round::start_run(std::size_t test, duration time_max, duration share, pass current) {
    constexpr std::chrono::seconds fair_share(1);
    running_.insert(test);
    if (current == pass::slow || share >= std::max<duration>(tasks_.time_left(), fair_share))
        out_of_time_.insert(test);
    tasks_.start_run(test, time_max, share, [this, test, current] {
        running_.erase(test);
        const test_record& record = records_[test];
        if (!record.needs_search || current != pass::quick) return;
        recent_times_.push_back(record.first_time);
        if (recent_times_.size() > recent_times_max) recent_times_.pop_front();
        if (record.traits.wakeups != 0) concurrent_.push_back(test);
    });
}

/// Nothing holds if the user's command fails, so it comes first unless it is slow.
void first_round::start_groups(const test_list& part, pass current) {
    constexpr int runs_max = 4;  // an explanation takes tens of trials
    constexpr std::chrono::seconds share_min(30);
    constexpr std::chrono::seconds time_per_test(1);
    constexpr int early_parts = 10;
    const bool is_early = current != pass::slow;
    const duration early_end = tasks_.time_left() - 2 * tasks_.time_left() / early_parts;
    for (const std::size_t each : part) {
        if (!needs_run(each, true)) continue;
        if (!tasks_.await_job() || (is_early && tasks_.time_left() < early_end)) return;
        const auto& group = tests_[each].group;
        const std::ptrdiff_t size = group->programs.empty()
                                        ? std::ranges::count(tests_, group, &listed_test::group)
                                        : std::ssize(tests_);
        // Its tests take at least as long again when they run alone.
        const int parts = is_early ? early_parts : settings_.runs_once ? 1 : 2;
        start_run(each, runs_max * (settings_.run_time_max + size * time_per_test),
                  std::max<duration>(tasks_.time_left() / parts, share_min), current);
    }
}

void first_round::start_stored() {
    constexpr int replays_per_run = 5;
    constexpr std::chrono::seconds overtime(30);
    for (const std::size_t each : settings_.stored) {
        if (!needs_run(each, false) || out_of_time_.contains(each) || !tasks_.await_job()) continue;
        start_run(each, replays_per_run * settings_.run_time_max, tasks_.time_left() + overtime,
                  pass::slow);
    }
}

void first_round::start_tests(const test_list& part, pass current) {
    using namespace std::chrono_literals;
    constexpr int quick_medians = 8;
    constexpr int usual_parts = 10;
    const duration usual_share = std::max<duration>(tasks_.time_left() / usual_parts, 10s);
    const duration slow_end = tasks_.time_left() / 2;
    for (const std::size_t each : part) {
        if (!needs_run(each, false) || settings_.stored.contains(each)) continue;
        while (tasks_.await_job() && !concurrent_.empty()) {
            start_opening(concurrent_.front());
            concurrent_.pop_front();
        }
        duration share = std::min(usual_share, tasks_.time_left());
        if (current == pass::slow) share = tasks_.time_left() - slow_end;
        if (current == pass::quick && median_time() != 0s)
            share = std::min(share, std::max<duration>(1s, quick_medians * median_time()));
        if (!tasks_.await_job() || (current == pass::slow && share <= usual_share)) return;
        start_run(each, settings_.run_time_max, share, current);
    }
}

void first_round::start_opening(std::size_t test) {
    constexpr std::uint64_t trials = 32;  // with the first run and a survey
    constexpr std::chrono::seconds time_min(3);
    constexpr int first_times = 64;
    constexpr std::chrono::minutes unbudgeted_time_max(10);
    const bool has_time =
        settings_.has_budget ||
        opening_time_ / static_cast<std::int64_t>(settings_.jobs) < unbudgeted_time_max;
    if (!needs_opening(test) || !has_time) return;
    const duration time = std::max<duration>(time_min, first_times * records_[test].first_time);
    opening_.insert(test);
    tasks_.start_opening({.test = test,
                          .time = std::min(time, tasks_.time_left()),
                          .trials_max = std::min(trials, settings_.trials_max)},
                         [this, test] {
                             opening_.erase(test);
                             opening_time_ += records_[test].opening_time;
                         });
}

void first_round::run_part(const test_list& part) {
    const bool puts_off_groups = has_openings() && settings_.has_budget;
    start_groups(part, puts_off_groups ? pass::quick : pass::slow);
    start_stored();
    if (has_openings()) {
        start_tests(part, pass::quick);
        await_runs(false);
        // The threads of a test can race without waking each other.
        for (const bool has_wakeups : {true, false}) {
            for (const std::size_t each : part) {
                if ((records_[each].traits.wakeups != 0) == has_wakeups && needs_opening(each) &&
                    tasks_.await_job())
                    start_opening(each);
            }
        }
    }
    if (puts_off_groups) {
        await_runs(true);
        start_groups(part, pass::slow);
    }
    start_tests(part, pass::usual);
    await_runs(true);
    start_tests(part, pass::slow);
    await_runs(true);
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
        if (records_[index].has_run ? needs_opening(index) : !out_of_time_.contains(index))
            (settings_.unreached.contains(index) ? again : others).insert(index);
    }
    return !again.empty() && (again != settings_.unreached || others.empty()) ? again : others;
}

}  // namespace partita::engine
