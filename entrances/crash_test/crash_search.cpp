#include <entrances/crash_test/crash_search.hpp>

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <limits>
#include <memory>
#include <set>
#include <span>
#include <tuple>
#include <utility>

#include <engine/replaying/counterexamples.hpp>
#include <engine/wording/failure.hpp>
#include <partita/applications/crash_test.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/violation_kinds.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::engine {
namespace {

/// An ordinary schedule, and which faults it has.
struct crash_failure {
    partita::schedule schedule;
    bool has_power_loss = false;
    bool has_disk_error = false;
};

/// A trial, and the part of it that may crash.
struct crash_run {
    crash_run(std::uint64_t number_of_run, crash_failure origin_of_run, recorded_trial trial)
        : number(number_of_run),
          lacks_points(trial.unlisted.late_points),
          origin(std::move(origin_of_run)),
          disk(std::move(trial.disk).value()) {}

    std::uint64_t number;
    bool lacks_points;
    crash_failure origin;
    disk_recording disk;
    crash_replay replay{disk};
};

/// A state of a run, or else the whole run again with a disk error or with another seed.
struct crash_case {
    std::shared_ptr<crash_run> run;
    disk_state state{};
    std::optional<deviation> error{};
    std::optional<std::uint64_t> seed{};

    [[nodiscard]] bool is_state() const { return !error && !seed; }
    [[nodiscard]] const crash_recipe& recipe() const { return state.recipe(); }
    [[nodiscard]] bool is_short_cut() const { return is_state() && !state.needs_trial; }
    [[nodiscard]] bool has_power_loss() const {
        return run->origin.has_power_loss || (is_state() && !state.kill);
    }
    /// Less is easier to accept and to read.
    [[nodiscard]] auto weight() const {
        return std::tuple(has_power_loss(), run->origin.schedule.deviations.size(),
                          is_state() ? recipe().weight() : crash_recipe{}.weight());
    }

    [[nodiscard]] crash_failure describe() const {
        crash_failure result = run->origin;
        std::vector<deviation>& lines = result.schedule.deviations;
        if (error) lines.push_back(*error);
        if (seed) result.schedule.application.parameters["seed"] = std::to_string(*seed);
        if (is_state())
            std::ranges::move(crash_lines(run->replay, recipe()), std::back_inserter(lines));
        result.has_power_loss = has_power_loss();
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

/// The mount of the directory on this computer, or of the nearest one above it that exists. Linux
/// before 5.8 reports only the device.
auto mount_of(std::filesystem::path directory) {
    struct statx status {};
    while (::statx(AT_FDCWD, directory.empty() ? "." : directory.c_str(), 0, STATX_MNT_ID,
                   &status) != 0 &&
           directory.has_relative_path())
        directory = directory.parent_path();
    return std::tuple(status.stx_dev_major, status.stx_dev_minor, status.stx_mnt_id);
}

/// A machine has one disk in place of all mounts of the computer.
bool crosses_mounts(const recorded_move& move) { return mount_of(move.from) != mount_of(move.to); }

/// One run of the source.
class crash_search {
   public:
    crash_search(search_loop& loop, const crash_options& options, crash_counts& counts)
        : loop_(loop), options_(options), result_(counts) {}

    void run() {
        try {
            if (const std::shared_ptr<crash_run> command = record_command()) try_states(command);
        } catch (const interrupted&) {
            (void)must_stop();
        }
        search_result& common = loop_.result;
        common.trials = trials_;
        common.facts.inconclusive = result_.unlisted_failures;
        common.facts.lack = lack_of_states(result_, options_);
        const state_counts all = result_.all();
        if (all.tried != all.listed || all.unlisted_max != 0 || all.is_listing_cut)
            common.shortfalls.push_back("the states beyond " + grouped(all.tried) + ", at a bound");
    }

   private:
    void try_states(const std::shared_ptr<crash_run>& command) {
        result_.unlisted.other_mount = std::ranges::any_of(command->replay.moves(), crosses_mounts);
        const std::vector<crash_case> passed = try_runs({command}, result_.command);
        result_.has_tried_all_kills =
            !result_.unlisted.between_stores && !result_.command.is_listing_cut &&
            !result_.unlisted.late_points && result_.command.cut_kills == 0 &&
            kills_tried_ == result_.command.kills;
        if (result_.unlisted.other_order) try_other_seeds(command);
        if (options_.has_disk_errors) try_disk_errors(command);
        if (options_.crashes_recovery) try_after(passed, crash_window::check, result_.recovery);
        if (!loop_.result.leak) confirm_groups();
    }

    /// Returns whether the search must end, and records why.
    bool must_stop() {
        if (result_.stop != crash_stop::none || loop_.result.leak) return true;
        if (interruptions::came() != 0) {
            result_.stop = crash_stop::signal;
        } else if (options_.stops_at_first && !groups_.empty()) {
            result_.stop = crash_stop::first_failure;
        } else if (trials_ >= options_.trials_max) {
            result_.stop = crash_stop::trials;
        } else if (loop_.is_out_of_time()) {
            result_.stop = deadline_reason_;
        }
        return result_.stop != crash_stop::none;
    }

    /// The recording must be in this process, where no watchdog ends a hang. So the trial runs in a
    /// worker first, which also shows whether it is repeatable, and how long it takes.
    std::shared_ptr<crash_run> record_command() {
        const real_clock::time_point start = real_clock::now();
        isolation_options bounded = isolation_;
        bounded.deadline = loop_.deadline_of_trials();
        outcome first = run_isolated(app_, base_, bounded);
        excuse_real_time(app_, base_, first);
        loop_.result.excuses.add_trial(first.excuses, base_);
        result_.undisturbed = static_cast<const trial_report&>(first);
        // A check that fails without a crash leaves the search without a verdict too.
        if (first.verdict != verdict::holds)
            loop_.result.first_inconclusive.emplace(base_, result_.undisturbed);
        if (first.verdict != verdict::holds) return nullptr;
        if (real_clock::now() - start > bounded.deadline - real_clock::now()) {
            result_.stop = crash_stop::budget;
            return nullptr;
        }
        result_.reads_input = has_check_read_input(first);
        base_ = with_named_events(base_, first);
        workspace space;
        recorded_trial second = record_trial(base_, crash_window::command, space);
        if (second.trace_hash == first.trace_hash && second.output_hash == first.output_hash &&
            second.disk)
            return add_run(crash_failure{base_}, std::move(second));
        note_leak(base_);
        return nullptr;
    }

    /// Requires: the window of the trial has ended.
    std::shared_ptr<crash_run> add_run(crash_failure origin, recorded_trial trial) {
        result_.unlisted.add(trial.unlisted);
        return std::make_shared<crash_run>(++runs_, std::move(origin), std::move(trial));
    }

    void note_leak(const schedule& input) {
        const divergence unlocated{0, "the trace hash of the first run",
                                   "a different trace hash; two further runs were equal"};
        loop_.result.leak = nondeterminism{
            input, isolated_determinism(app_, input, isolation_).value_or(unlocated)};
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
        const real_clock::time_point end = start + (loop_.end_of_budget() - start) / 2;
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

    /// The seed decides when asynchronous operations complete. One in eight takes very long, so
    /// this many seeds nearly always include that case for a given operation.
    void try_other_seeds(const std::shared_ptr<crash_run>& command) {
        constexpr std::uint64_t seeds = 32;
        const std::uint64_t own =
            value_or_throw(settings_of(app_, base_.application)).number("seed");
        std::vector<crash_case> cases;
        for (std::uint64_t step = 1; step <= seeds; ++step)
            cases.push_back({.run = command, .seed = own + step});
        try_after(try_cases(cases, result_.command), crash_window::command, result_.command);
    }

    void try_disk_errors(const std::shared_ptr<crash_run>& command) {
        result_.unlisted.other_errors = true;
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
        process_runner workers(short_cuts, {}, isolation_);
        judged_runner trials(short_cuts, workers, loop_.assertions());
        std::vector<crash_case> passed;
        std::size_t tried = 0;
        const auto on_report = [&](std::size_t, const trial_report& report) {
            const crash_case& current = cases[tried++];
            count(current, report, counts);
            if (report.verdict == verdict::holds && keeps_passed_cases()) passed.push_back(current);
            if (loop_.request.on_progress) {
                loop_.request.on_progress({.trials = trials_,
                                           .trials_total = trials_ + cases.size() - tried,
                                           .failing = failing_});
            }
            workers.set_deadline(loop_.end_of_budget());
            if (tried < cases.size() && must_stop()) throw interrupted();
        };
        try {
            while (tried < cases.size() && !must_stop()) {
                workers.set_deadline(loop_.end_of_budget());
                run_batch(trials, cases, tried, on_report);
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
        return options_.crashes_recovery || options_.has_disk_errors ||
               result_.unlisted.other_order;
    }

    void run_batch(runner& workers, const std::vector<crash_case>& cases, std::size_t first,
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
        workers.run_ahead(requests, trials_ahead_per_job * isolation_.jobs, on_report);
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
        if (current.state.kill && current.run->number == 1) ++kills_tried_;
        if (has_check_read_input(report)) {
            result_.reads_input = true;
        } else if (current.is_state()) {
            unread_files_.insert(current.state.files);
        }
        loop_.result.digest = mix_bits(loop_.result.digest ^ report.trace_hash);
        if (!report.excuses.empty())
            loop_.result.excuses.add_trial(report.excuses, current.describe().schedule);
        if (report.verdict == verdict::holds) return;
        if (loop_.request.skips_failures() && report.verdict == verdict::violated &&
            loop_.count_if_skipped(current.describe().schedule, report))
            return;
        ++counts.failing;
        ++failing_;
        if (const real_clock::time_point end = real_clock::now() + time_after_failure;
            groups_.empty() && !loop_.request.keeps_going && end < loop_.end_of_budget()) {
            loop_.shorten_budget(end);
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
    [[nodiscard]] bug_group confirm(const case_group& group) const {
        std::vector<crash_case> candidates = group.simplest;
        // A kill keeps what only the machine's memory had, unlike the short cut.
        for (crash_case each : group.simplest) {
            if (!each.state.kill || !each.state.power_loss) continue;
            each.state.kill.reset();
            candidates.push_back(std::move(each));
        }
        const auto bug_of = [&](const crash_failure& failure, const trial_report& report) {
            bug_group bug{
                {{.smallest = with_named_events(failure.schedule, report), .report = report}},
                failure.schedule};
            bug.failures = group.count;
            bug.has_power_loss = failure.has_power_loss;
            bug.has_disk_error = failure.has_disk_error;
            return bug;
        };
        trial_report doubt;
        doubt.verdict = verdict::inconclusive;
        const std::string symptom = "on a new machine with its files " + group.failure.explanation;
        try {
            for (const crash_case& each : candidates) {
                const crash_failure failure = each.describe();
                outcome result = run_isolated(app_, failure.schedule, isolation_);
                excuse_real_time(app_, failure.schedule, result);
                if (result.verdict != verdict::holds) return bug_of(failure, result);
            }
            doubt.violation =
                bound_violation("failure did not repeat", "this schedule holds, but " + symptom);
        } catch (const interrupted&) {
            doubt.violation =
                bound_violation("not confirmed", "this schedule has not run, but " + symptom);
        }
        return bug_of(candidates.front().describe(), doubt);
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
        std::vector<bug_group>& bugs = loop_.result.bugs;
        for (const case_group& group : groups_) {
            if (bugs.size() == confirmed_max) {
                ++result_.unlisted_failures;
            } else {
                bug_group bug = confirm(group);
                // Only the whole schedule has a fault, after which a gap makes it inconclusive.
                std::vector<granted_excuse> excuses = bug.shrunk.report.excuses;
                std::erase_if(excuses, [&](const granted_excuse& it) {
                    return loop_.result.excuses.trials_of(it.id) != 0;
                });
                loop_.result.excuses.add_trial(excuses, bug.shrunk.smallest);
                loop_.take_simplest(std::move(bug));
            }
        }
        std::stable_partition(bugs.begin(), bugs.end(), [](const bug_group& it) {
            return it.shrunk.report.verdict == verdict::violated;
        });
    }

    search_loop& loop_;
    const crash_options& options_;
    crash_counts& result_;
    const application& app_ = loop_.request.target.app;
    const isolation_options& isolation_ = loop_.request.isolation;
    schedule base_ = loop_.request.target.base;
    crash_stop deadline_reason_ = crash_stop::budget;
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

class crash_source final : public trial_source {
   public:
    explicit crash_source(const crash_options& options) : options_(options) {}

    void run(search_loop& loop) override { crash_search(loop, options_, counts).run(); }

    crash_counts counts;

   private:
    crash_options options_;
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

state_counts crash_counts::all() const {
    state_counts sum = command;
    sum.add(disk_errors);
    sum.add(recovery);
    return sum;
}

std::optional<violation> lack_of_states(const crash_counts& counts, const crash_options& options) {
    if (counts.undisturbed.violation) return counts.undisturbed.violation;
    if (counts.command.tried == 0)
        return bound_violation("no state was tried", "the budget is too small");
    // A large write between two syncs has more states than any bound, so the usual selection of a
    // power loss is a verdict, as that of a random search is.
    const state_counts all = counts.all();
    const bool lacks_usual_selection =
        all.cut_points != 0 && options.states_per_point_max < crash_options{}.states_per_point_max;
    if (all.tried != all.listed || all.is_listing_cut || all.cut_kills != 0 ||
        counts.unlisted.late_points || lacks_usual_selection) {
        return bound_violation("not all explored",
                               "a bound has ended the test after " + counted(all.tried, "state"));
    }
    if (counts.changes_files) return std::nullopt;
    return bound_violation("no file changes",
                           "the command changes no file, so no crash could fail the check");
}

crash_search_result search_crash_states(const search_request& request,
                                        const crash_options& options) {
    crash_source source(options);
    search_result result = search(request, source);
    return {std::move(result), std::move(source.counts)};
}

std::unique_ptr<trial_source> make_crash_source(const crash_options& options) {
    return std::make_unique<crash_source>(options);
}

}  // namespace partita::engine
