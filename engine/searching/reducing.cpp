#include <engine/searching/reducing.hpp>

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <string_view>

#include <utility>

#include <engine/replaying/tolerance.hpp>
#include <partita/trials/delays.hpp>
#include <partita/trials/experiments.hpp>
#include <partita/trials/reducer.hpp>
#include <partita/trials/stalls.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita::engine {
namespace {

struct reduction {
    const application& app;
    runner& trials;
    runner& unfiltered;  ///< for questions about the result, whose answers are no candidates
    const delay_screen& delays;
    const reduction_options& options;
    const shrink_outcome before;
    reduced_failure result{before};
    std::optional<schedule> by_packets{};  ///< see shrunk_failure
};

std::set<std::uint64_t> errors_in(const trial_report& report) {
    std::set<std::uint64_t> digests;
    if (!report.violation || !report.violation->failure) return digests;
    for (const reported_error& each : report.violation->failure->errors)
        digests.insert(digest_of_error(each));
    return digests;
}

/// Whether a trial has some of the errors of another, but not all, and no further one.
bool has_part_of_errors(const trial_report& part, const trial_report& whole) {
    const std::set<std::uint64_t> some = errors_in(part);
    const std::set<std::uint64_t> all = errors_in(whole);
    return part.verdict == verdict::violated && !some.empty() && some.size() < all.size() &&
           std::ranges::includes(all, some);
}

shrink_outcome measured(const shrink_outcome& failure, runner& trials) {
    shrink_outcome least = with_least_delay(failure.smallest, failure.report, trials);
    if (!least.minimal) throw interrupted{};
    return least;
}

/// Most failures do not need the first files that their trial has left unsynced.
void sync_first_files(reduction& state) {
    using enum partita::detail::experiment_answer;
    if (!state.options.shrinks || state.options.shrink.fixed_parameters.contains(
                                      std::string(partita::detail::setup_sync_parameter)))
        return;
    shrink_outcome& failure = state.result.shrunk;
    (void)ask_variants(partita::detail::variant::synced_first_files, {state.app, failure.smallest},
                       [&](const schedule& it) {
                           return reducer(failure, state.trials).try_candidate(it) ? yes : no;
                       });
}

void shrink_or_confirm(reduction& state) {
    shrink_outcome& failure = state.result.shrunk;
    if (!state.options.shrinks) {
        // With the report that a shrink would have.
        failure.report = state.trials.run_one({&failure.smallest, {}, wanted::sites});
        return;
    }
    shrunk_failure smallest =
        shrink_failure(state.app, failure.smallest, state.trials, state.options.shrink);
    smallest.result.trials += failure.trials;
    failure = std::move(smallest.result);
    state.by_packets = std::move(smallest.by_packets);
}

/// Fewer stalls can need more delay, if they cause the same failure through a timeout.
void keep_race(reduction& state) {
    shrink_outcome& failure = state.result.shrunk;
    const shrink_outcome& before = state.before;
    if (!state.options.shrinks || !state.delays.is_doubtful(failure.smallest, failure.report) ||
        !state.delays.allows(delay_of(without_unmet_stalls(before.smallest, before.report))) ||
        state.delays.allows(delay_of(measured(failure, state.trials).smallest)))
        return;
    shrink_outcome least = with_least_delay(before.smallest, before.report, state.trials);
    least.trials += failure.trials;
    failure = std::move(least);
}

void try_kills(reduction& state) {
    if (!state.by_packets) return;
    state.result.power_loss = power_loss_of(state.app, *state.by_packets,
                                            state.result.shrunk.report.verdict, state.unfiltered);
}

/// Two races in one suite can fail two tests in one trial, which is no third bug. If a stall is
/// needed for only some of the errors, removes it.
void separate_bugs(reduction& state) {
    constexpr std::size_t stalls_max = 16;
    shrink_outcome& failure = state.result.shrunk;
    while (errors_in(failure.report).size() > 1 && stall_count(failure.smallest) > 1 &&
           failure.smallest.deviations.size() <= stalls_max) {
        std::optional<shrink_outcome> part;
        for (const deviation& each : failure.smallest.deviations) {
            schedule candidate = failure.smallest;
            std::erase(candidate.deviations, each);
            trial_report report = state.trials.run_one({&candidate, {}, wanted::sites});
            ++failure.trials;
            if (!has_part_of_errors(report, failure.report)) continue;
            const auto& is_known = state.options.is_known;
            if (!part || !is_known ||
                !is_known(needs_of(state.app, {candidate, report.violation.value()})))
                part = {std::move(candidate), std::move(report), 0, false};
        }
        if (!part) return;
        part->trials = failure.trials;
        failure = std::move(*part);
    }
}

/// The schedule keeps its longer stalls, whose margin survives small edits of the program.
void measure_delay(reduction& state) {
    if (!state.delays.applies() || state.result.shrunk.report.verdict != verdict::violated) return;
    const shrink_outcome least = measured(state.result.shrunk, state.trials);
    state.result.delay_min = delay_of(least.smallest);
    state.result.sleep = state.delays.sleep_in(least, state.trials);
}

constexpr std::array reduction_passes{sync_first_files, shrink_or_confirm, keep_race,
                                      try_kills,        separate_bugs,     measure_delay};

reduced_failure run_passes(const application& app, shrink_outcome failure, runner& trials,
                           const delay_screen& delays, const reduction_options& options) {
    tolerating_runner tolerating(trials, app, options.shrink.plan, failure.smallest,
                                 failure.report);
    reduction state{.app = app,
                    .trials = tolerating,
                    .unfiltered = trials,
                    .delays = delays,
                    .options = options,
                    .before = std::move(failure)};
    try {
        for (const auto each : reduction_passes) each(state);
    } catch (const interrupted&) {
        // It stays as the last pass has left it.
    }
    return std::move(state.result);
}

bool is_sanitizer_finding(const trial_report& report) {
    return report.violation && report.violation->failure &&
           report.violation->failure->defect == program_defect::sanitizer;
}

/// A sanitizer takes much longer for the names in its report than for a small test, and
/// most trials of a shrink fail. Without names, two findings of one sort look alike. So this
/// returns nothing unless its result has the original failure once the names are back.
std::optional<reduced_failure> reduced_without_symbols(const application& app,
                                                       shrink_outcome failure, runner& trials,
                                                       const delay_screen& delays,
                                                       const reduction_options& options) try {
    const std::string name(report_symbols_parameter);
    if (!is_sanitizer_finding(failure.report) ||
        std::ranges::count(app.parameters, name, &parameter::name) == 0 ||
        !failure.smallest.application.parameters.try_emplace(name, "off").second)
        return std::nullopt;
    const trial_report original =
        std::exchange(failure.report, trials.run_one({&failure.smallest, {}, wanted::sites}));
    if (!is_sanitizer_finding(failure.report)) return std::nullopt;
    reduced_failure result = run_passes(app, std::move(failure), trials, delays, options);
    result.shrunk.smallest.application.parameters.erase(name);
    result.shrunk.report = trials.run_one({&result.shrunk.smallest, {}, wanted::sites});
    if (!fails_alike(result.shrunk.report, original)) return std::nullopt;
    return result;
} catch (const interrupted&) {
    return std::nullopt;
}

}  // namespace

reduced_failure reduce_failure(const application& app, shrink_outcome failure, runner& trials,
                               const delay_screen& delays, const reduction_options& options) {
    if (auto result = reduced_without_symbols(app, failure, trials, delays, options))
        return std::move(*result);
    return run_passes(app, std::move(failure), trials, delays, options);
}

}  // namespace partita::engine
