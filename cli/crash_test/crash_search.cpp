#include "crash_search.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <memory>
#include <set>
#include <span>
#include <tuple>
#include <utility>

#include <cli/report/progress_bar.hpp>
#include <partita/applications/crash_test.hpp>
#include <partita/text/hash.hpp>
#include <partita/workers/interruptions.hpp>

#include "crash_causes.hpp"

namespace partita::cli {
namespace {

using real_clock = std::chrono::steady_clock;

/// A trial, and the part of it that may crash.
struct crash_run {
    crash_run(std::uint64_t number_of_run, crash_failure origin_of_run, recorded_trial trial)
        : number(number_of_run),
          lacks_points(trial.unlisted.late_points),
          origin(std::move(origin_of_run)),
          disk(std::move(trial.disk).value()) {}

    std::uint64_t number;
    bool lacks_points;
    crash_failure origin;  ///< the schedule, and which faults it has
    disk_recording disk;
    crash_replay replay{disk};
};

/// A state of a run, or else a disk error that is added to it.
struct crash_case {
    std::shared_ptr<crash_run> run;
    disk_state state{};
    std::optional<deviation> error{};

    [[nodiscard]] const crash_recipe& recipe() const { return state.recipe(); }
    [[nodiscard]] bool is_short_cut() const { return !error && !state.needs_trial; }
    [[nodiscard]] bool has_power_loss() const {
        return run->origin.has_power_loss || (!error && !state.kill);
    }
    /// Less is easier to accept and to read.
    [[nodiscard]] auto weight() const {
        return std::tuple(has_power_loss(), run->origin.schedule.deviations.size(),
                          error ? 0 : recipe().kept_changes);
    }

    /// Has the ordinary schedule, but no report.
    [[nodiscard]] crash_failure describe() const {
        crash_failure result = run->origin;
        std::ranges::move(error ? std::vector{*error} : crash_lines(run->replay, recipe()),
                          std::back_inserter(result.schedule.deviations));
        result.has_power_loss = has_power_loss();
        result.has_kill = result.has_kill || state.kill;
        result.has_disk_error = result.has_disk_error || error;
        return result;
    }
};

/// The cases that have failed in one way.
struct case_group {
    violation failure;
    std::uint64_t count = 0;
    std::vector<crash_case> simplest{};  ///< a few, by weight
};

double seconds_since(real_clock::time_point start) {
    return std::chrono::duration<double>(real_clock::now() - start).count();
}

class crash_search {
   public:
    crash_search(const application& app, const crash_search_options& options)
        : app_(app), options_(options), base_(options.base), bar_(options.progress) {}

    [[nodiscard]] crash_search_result run() && {
        const std::shared_ptr<crash_run> command = record_command();
        if (command) {
            const std::vector<crash_case> passed = try_runs({command}, result_.command);
            result_.has_tried_all_kills =
                !result_.command.is_listing_cut && !result_.unlisted.late_points &&
                result_.command.cut_kills == 0 && kills_tried_ == result_.command.kills;
            if (options_.has_disk_errors) try_disk_errors(command);
            if (options_.crashes_recovery) try_after(passed, crash_window::check, result_.recovery);
            if (!result_.leak) confirm_groups();
        }
        result_.seconds = seconds_since(start_);
        return std::move(result_);
    }

   private:
    /// Returns whether the search must end, and records why.
    bool must_stop() {
        if (result_.stop != crash_stop::none || result_.leak) return true;
        if (interruptions::came() != 0) {
            result_.stop = crash_stop::signal;
        } else if (options_.stops_at_first && !groups_.empty()) {
            result_.stop = crash_stop::first_failure;
        } else if (trials_ >= options_.trials_max) {
            result_.stop = crash_stop::trials;
        } else if (real_clock::now() >= deadline_) {
            result_.stop = deadline_reason_;
        }
        return result_.stop != crash_stop::none;
    }

    /// The recording must be in this process, where no watchdog ends a hang. So the trial runs in a
    /// worker first, which also shows whether it is repeatable.
    std::shared_ptr<crash_run> record_command() {
        const outcome first = run_isolated(app_, base_, options_.isolation);
        result_.undisturbed = static_cast<const trial_report&>(first);
        if (first.verdict != verdict::holds) return nullptr;
        result_.reads_input = has_check_read_input(first);
        base_ = with_named_events(base_, first);
        workspace space;
        recorded_trial second = record_trial(base_, crash_window::command, space);
        if (second.trace_hash == first.trace_hash && second.disk)
            return add_run(crash_failure{base_, {}}, std::move(second));
        note_leak(base_);
        return nullptr;
    }

    /// Requires: the window of the trial has ended.
    std::shared_ptr<crash_run> add_run(crash_failure origin, recorded_trial trial) {
        unlisted_states& unlisted = result_.unlisted;
        unlisted.between_stores = unlisted.between_stores || trial.unlisted.between_stores;
        unlisted.lost_attributes = unlisted.lost_attributes || trial.unlisted.lost_attributes;
        unlisted.cut_in_memory = unlisted.cut_in_memory || trial.unlisted.cut_in_memory;
        unlisted.late_points = unlisted.late_points || trial.unlisted.late_points;
        return std::make_shared<crash_run>(++runs_, std::move(origin), std::move(trial));
    }

    void note_leak(const schedule& input) {
        const divergence unlocated{0, "the trace hash of the first run",
                                   "a different trace hash; two further runs were equal"};
        result_.leak = nondeterminism{
            input, isolated_determinism(app_, input, options_.isolation).value_or(unlocated)};
    }

    // ---- listing ----

    /// Tries the new states of the runs, and returns those that hold. Until a check reads its
    /// input, the output of the command makes no difference.
    std::vector<crash_case> try_runs(const std::vector<std::shared_ptr<crash_run>>& runs,
                                     state_counts& total) {
        std::vector<crash_case> passed;
        state_counts counts;
        for (;;) {
            const bool compares_output = result_.reads_input;
            counts.points = counts.cut_points = counts.cut_kills = 0;
            counts.unlisted_max = 0;
            std::vector<crash_case> cases;
            for (const auto& each : runs) list_cases(each, cases, counts);
            std::ranges::move(try_cases(cases, counts), std::back_inserter(passed));
            if (compares_output == result_.reads_input) break;
        }
        total.add(counts);
        return passed;
    }

    void list_cases(const std::shared_ptr<crash_run>& run, std::vector<crash_case>& cases,
                    state_counts& counts) {
        // The states that have been listed need time too.
        const real_clock::time_point start = real_clock::now();
        const real_clock::time_point end = start + (deadline_ - start) / 2;
        state_listing listing = list_states(
            run->disk,
            {.compares_output = result_.reads_input,
             .states_per_point_max = options_.states_per_point_max,
             .must_stop = [&] { return interruptions::came() != 0 || real_clock::now() >= end; }});
        result_.listing_seconds += seconds_since(start);
        counts.points += listing.points;
        counts.cut_points += listing.cut_points;
        counts.cut_kills += listing.cut_kills;
        counts.unlisted_max += listing.unlisted_max;
        counts.is_listing_cut = counts.is_listing_cut || listing.has_stopped;
        if (run->lacks_points) counts.unlisted_max = std::numeric_limits<double>::infinity();
        const std::uint64_t first_files = listing.states.empty() ? 0 : listing.states.front().files;
        for (disk_state& state : listing.states) {
            result_.changes_files = result_.changes_files || state.files != first_files;
            if (state.needs_trial) state.files = mix_bits(state.files + run->number);
            const bool is_known = result_.reads_input ? unread_files_.contains(state.files)
                                                      : listed_files_.contains(state.files);
            if (is_known || !listed_.emplace(state.files, state.output).second) continue;
            listed_files_.insert(state.files);
            cases.push_back({run, std::move(state)});
        }
    }

    void try_disk_errors(const std::shared_ptr<crash_run>& command) {
        std::vector<crash_case> cases;
        for (deviation& each : disk_error_lines(command->replay))
            cases.push_back({command, {}, std::move(each)});
        try_after(try_cases(cases, result_.disk_errors), crash_window::end, result_.disk_errors);
    }

    /// Records the trial of each case, and tries the states of its window.
    void try_after(std::span<const crash_case> cases, crash_window window, state_counts& counts) {
        // Each recording has a disk of its own.
        constexpr std::size_t runs_max = 32;
        while (!cases.empty() && !must_stop()) {
            std::vector<std::shared_ptr<crash_run>> runs;
            {
                workspace space;  // its processes must have ended when workers are forked
                for (; !cases.empty() && runs.size() < runs_max && !must_stop();
                     cases = cases.subspan(1)) {
                    crash_failure origin = cases.front().describe();
                    recorded_trial trial = record_trial(origin.schedule, window, space);
                    if (trial.disk) runs.push_back(add_run(std::move(origin), std::move(trial)));
                }
            }
            (void)try_runs(runs, counts);
        }
        counts.is_listing_cut = counts.is_listing_cut || !cases.empty() || has_untried_cases_;
    }

    // ---- trying ----

    /// Returns those that hold.
    std::vector<crash_case> try_cases(const std::vector<crash_case>& cases, state_counts& counts) {
        counts.listed += cases.size();
        for (const crash_case& each : cases) counts.kills += each.has_power_loss() ? 0U : 1U;
        const real_clock::time_point start = real_clock::now();
        const application short_cuts = crash_test_on_states([&](std::size_t number) {
            return replayed_state{cases.at(number).run->replay, cases.at(number).recipe()};
        });
        process_runner workers(short_cuts, {}, options_.isolation);
        std::vector<crash_case> passed;
        std::size_t tried = 0;
        const auto on_report = [&](std::size_t, const trial_report& report) {
            const crash_case& current = cases[tried++];
            count(current, report, counts);
            if (report.verdict == verdict::holds && keeps_passed_cases()) passed.push_back(current);
            bar_.show({.trials = trials_,
                       .trials_total = trials_ + cases.size() - tried,
                       .failing = failing_});
            bar_.log(grouped(trials_) + " of " + counted(trials_ + cases.size() - tried, "state") +
                     ", " + grouped(failing_) + " failing");
            workers.set_deadline(deadline_);
            if (tried < cases.size() && must_stop()) throw interrupted();
        };
        try {
            while (tried < cases.size() && !must_stop()) {
                workers.set_deadline(deadline_);
                run_batch(workers, cases, tried, on_report);
                if (workers.leak()) note_leak(ordinary_schedule(cases, workers.leak()->schedule));
            }
        } catch (const interrupted&) {
            (void)must_stop();
        }
        has_untried_cases_ = has_untried_cases_ || tried < cases.size();
        result_.check_seconds += seconds_since(start);
        return passed;
    }

    [[nodiscard]] bool keeps_passed_cases() const {
        return options_.crashes_recovery || options_.has_disk_errors;
    }

    void run_batch(process_runner& workers, const std::vector<crash_case>& cases, std::size_t first,
                   const runner::sink& on_report) const {
        constexpr std::size_t batch_max = 4'096;
        std::vector<schedule> schedules;
        for (std::size_t index = first; index < std::min(cases.size(), first + batch_max);
             ++index) {
            const bool is_short_cut = cases[index].is_short_cut();
            schedules.push_back(is_short_cut ? base_ : cases[index].describe().schedule);
            if (!is_short_cut) continue;
            schedules.back().application.parameters.emplace(state_parameter, std::to_string(index));
        }
        std::vector<trial_request> requests;
        requests.reserve(schedules.size());
        for (const schedule& each : schedules) requests.push_back({&each});
        // With a window, each report arrives as soon as its trial has ended.
        constexpr std::size_t trials_ahead_per_job = 8;
        workers.run_ahead(requests, trials_ahead_per_job * options_.isolation.jobs, on_report);
    }

    [[nodiscard]] static schedule ordinary_schedule(const std::vector<crash_case>& cases,
                                                    const schedule& tried) {
        const auto number = tried.application.parameters.find(std::string(state_parameter));
        if (number == tried.application.parameters.end()) return tried;
        return cases.at(parse_number(number->second).value()).describe().schedule;
    }

    void count(const crash_case& current, const trial_report& report, state_counts& counts) {
        ++trials_;
        ++counts.tried;
        if (current.state.kill && current.run->origin.schedule.deviations.empty()) ++kills_tried_;
        if (has_check_read_input(report)) {
            result_.reads_input = true;
        } else if (!current.error) {
            unread_files_.insert(current.state.files);
        }
        if (report.verdict == verdict::holds) return;
        ++counts.failing;
        ++failing_;
        if (groups_.empty() && options_.ends_soon_after_failure &&
            real_clock::now() + time_after_failure < deadline_) {
            deadline_ = real_clock::now() + time_after_failure;
            deadline_reason_ = crash_stop::after_failure;
        }
        add_to_group(current, report.violation.value());
    }

    // ---- failures ----

    void add_to_group(const crash_case& current, const violation& failure) {
        constexpr std::size_t candidates_max = 3;
        auto group = std::ranges::find_if(
            groups_, [&](const case_group& it) { return same_failure(it.failure, failure); });
        if (group == groups_.end()) group = groups_.insert(group, {failure});
        ++group->count;
        std::vector<crash_case>& simplest = group->simplest;
        simplest.insert(
            std::ranges::upper_bound(simplest, current.weight(), {}, &crash_case::weight), current);
        if (simplest.size() > candidates_max) simplest.pop_back();
    }

    /// Runs the ordinary schedules of a group until one fails.
    [[nodiscard]] crash_failure confirm(const case_group& group) const {
        std::vector<crash_case> candidates = group.simplest;
        // A kill keeps what only the machine's memory had, unlike the short cut.
        for (crash_case each : group.simplest) {
            if (!each.state.kill || !each.state.power_loss) continue;
            each.state.kill.reset();
            candidates.push_back(std::move(each));
        }
        for (const crash_case& each : candidates) {
            crash_failure failure = each.describe();
            const outcome result = run_isolated(app_, failure.schedule, options_.isolation);
            if (result.verdict == verdict::holds) continue;
            failure.report = static_cast<const trial_report&>(result);
            failure.schedule = with_named_events(std::move(failure.schedule), result);
            return failure;
        }
        crash_failure failure = candidates.front().describe();
        failure.report.verdict = verdict::inconclusive;
        failure.report.violation =
            violation{"bounds", "failure did not repeat",
                      "this schedule holds, but on a new machine with its files " +
                          group.failure.explanation};
        return failure;
    }

    /// Requires: the simplest group is the first.
    void merge_groups_by_cause() {
        std::vector<violation> failures;
        failures.reserve(groups_.size());
        for (const case_group& each : groups_) failures.push_back(each.failure);
        const std::vector<std::size_t> firsts = first_with_same_cause(failures);
        for (std::size_t index = 0; index < groups_.size(); ++index) {
            if (firsts[index] != index)
                groups_[firsts[index]].count += std::exchange(groups_[index].count, 0);
        }
        std::erase_if(groups_, [](const case_group& it) { return it.count == 0; });
    }

    void confirm_groups() {
        constexpr std::size_t confirmed_max = 10;
        std::ranges::stable_sort(groups_, {},
                                 [](const case_group& it) { return it.simplest.front().weight(); });
        merge_groups_by_cause();
        std::vector<crash_failure>& failures = result_.failures;
        for (const case_group& group : groups_) {
            if (failures.size() == confirmed_max) {
                ++result_.unlisted_failures;
                continue;
            }
            crash_failure failure = confirm(group);
            auto same = std::ranges::find_if(failures, [&](const crash_failure& it) {
                return same_failure(it.report.violation.value(), failure.report.violation.value());
            });
            if (same == failures.end()) same = failures.insert(same, std::move(failure));
            same->states += group.count;
        }
        std::stable_partition(failures.begin(), failures.end(), [](const crash_failure& it) {
            return it.report.verdict == verdict::violated;
        });
    }

    const application& app_;
    const crash_search_options& options_;
    schedule base_;
    progress_bar bar_;
    real_clock::time_point start_ = real_clock::now();
    real_clock::time_point deadline_ = start_ + options_.budget;
    crash_stop deadline_reason_ = crash_stop::budget;
    crash_search_result result_;
    std::uint64_t runs_ = 0;
    std::uint64_t trials_ = 0;
    std::uint64_t failing_ = 0;
    std::uint64_t kills_tried_ = 0;  // of the command
    bool has_untried_cases_ = false;
    std::vector<case_group> groups_;
    // Digests of states.
    std::set<std::pair<std::uint64_t, std::uint64_t>> listed_;
    std::set<std::uint64_t> listed_files_;
    std::set<std::uint64_t> unread_files_;  // on which the check has not read its input
};

}  // namespace

void state_counts::add(const state_counts& other) {
    listed += other.listed;
    tried += other.tried;
    failing += other.failing;
    kills += other.kills;
    points += other.points;
    cut_points += other.cut_points;
    cut_kills += other.cut_kills;
    unlisted_max += other.unlisted_max;
    is_listing_cut = is_listing_cut || other.is_listing_cut;
}

crash_search_result search_crash_states(const application& app,
                                        const crash_search_options& options) {
    return crash_search(app, options).run();
}

}  // namespace partita::cli
