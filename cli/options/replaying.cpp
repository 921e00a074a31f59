#include <cli/options/replaying.hpp>

#include <algorithm>

#include <cli/options/reproduction.hpp>
#include <cli/options/site_check.hpp>
#include <cli/options/stored_inputs.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/outcome_text.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/neighbourhood.hpp>

namespace partita::cli {
namespace {

replayed stale(const stored_schedule& input, std::string reason) {
    replayed result;
    result.outcome.fit = replay_fit::stale;
    result.outcome.replayed = input.schedule;
    result.outcome.report.verdict = verdict::inconclusive;
    result.outcome.edits = {std::move(reason)};
    result.notices = input.notices;
    return result;
}

result<void> check(const application& app, const schedule& input) {
    if (auto checked = check_schedule(app, input); !checked) return checked;
    return check_nodes(app, input);
}

stored_failure failure_of(const application& app, const counterexample& finding, schedule input) {
    stored_failure stored{std::move(input), finding.violation, finding.trace_hash,
                          stored_input(finding, landmarks_input)};
    // A counterexample that was stored under a stricter default may fail only with that. Later ones
    // record the value that they had, so that a fixed bug does not return through the stricter
    // model.
    for (const auto& [name, value] : app.former_defaults) {
        if (!finding.inputs.contains(name)) stored.former_defaults.emplace(name, value);
    }
    return stored;
}

/// An assertion that was renamed must not pass as fixed, so a trial without it checks the others.
void check_others_if_missing(application& restricted, const application& whole) {
    const auto others = std::ranges::find(whole.properties, "assertions", &property::name);
    if (others == whole.properties.end()) return;
    property& selected = restricted.properties.front();
    selected.check = [own = selected, others = *others,
                      statuses_in = whole.assertions_in](const evidence& facts) {
        const bool is_missing =
            std::ranges::count(statuses_in(facts.trace), own.name, &assertion_status::name) == 0;
        return (is_missing ? others : own).check(facts);
    };
}

/// `exact` would suggest the stored run, so it is kept for that.
std::string fit_in_words(const replay_outcome& outcome) {
    const bool is_other_run = outcome.fit == replay_fit::exact && outcome.trace_changed;
    return is_other_run ? "trace changed" : std::string(to_text(outcome.fit));
}

}  // namespace

replayed prepare_replay(const application& app, const stored_schedule& input) {
    replayed result;
    result.app = app;
    result.notices = input.notices;
    if (!input.finding) return result;
    if (auto restricted = focused(app, input.finding->violation.property)) {
        if (restricted->selected_assertion) check_others_if_missing(*restricted, app);
        result.app = std::move(*restricted);
        result.property = input.finding->violation.property;
    }
    return result;
}

replayed replay_stored(const session& invocation, stored_schedule input,
                       const isolation_options& isolation,
                       std::optional<std::size_t> neighbours_max) {
    const bool may_be_stale = input.finding.has_value();
    if (!may_be_stale) {
        check_file(application_of(invocation, input), input);
    } else if (const auto found = resolve(invocation, input); !found) {
        return stale(input, found.error().message);
    } else {
        restore_surroundings(*input.app, *input.finding, input.schedule);
        if (auto checked = check(*input.app, input.schedule); !checked)
            return stale(input, checked.error().message);
    }
    replayed result = prepare_replay(*input.app, input);
    process_runner trials(*result.app, {}, isolation);
    const schedule whole = effective_schedule(*result.app, input);
    result.outcome =
        input.finding
            ? replay_failure(*result.app, failure_of(*result.app, *input.finding, whole), trials,
                             {neighbours_max, traced_in_worker(*result.app, isolation)})
                  .result
            : replay(whole, {}, trials);
    const auto& now = result.outcome.report.violation;
    result.fails_differently =
        input.finding && now && !same_failure(input.finding->violation, *now);
    result.note = note_on_steps(*result.app, input);
    if (input.finding && result.outcome.trace_changed) {
        std::ranges::move(changed_inputs(*result.app, *input.finding, whole),
                          std::back_inserter(result.notices));
    }
    if (!may_be_stale && result.is_stale()) {
        const auto types =
            check_message_types(*result.app, input.schedule, result.outcome.report, trials);
        if (!types) throw failure(input.name + ": " + types.error().message);
    }
    return result;
}

std::string format_replay(const replayed& replayed) {
    std::string text = replayed.note;
    for (const std::string& each : replayed.notices) text += wrapped(each);
    return text + "replay: " + fit_in_words(replayed.outcome) + "\n" + details_of(replayed.outcome);
}

std::string details_of(const replay_outcome& outcome) {
    std::string text;
    for (const std::string& edit : outcome.edits) text += "    " + edit + "\n";
    if (outcome.neighbours == 0) return text;
    text += "    tried " + counted(outcome.neighbours, "neighbouring schedule") + ": the failure " +
            (outcome.overlapping == 0 ? "does not occur\n"
                                      : "occurs only in " + grouped(outcome.overlapping) +
                                            " whose faults overlap, unlike the stored ones\n");
    if (outcome.undecided == 0) return text;
    return text + "    inconclusive or failing in another way: " + grouped(outcome.undecided) +
           " of them\n";
}

std::string replay_summary(const replayed& replayed) {
    if (replayed.is_stale()) return "stale";
    const std::string fit = fit_in_words(replayed.outcome);
    if (replayed.reproduces())
        return fit + (replayed.fails_differently ? ", fails differently" : ", reproduces");
    return fit + (replayed.outcome.report.verdict == verdict::holds ? ", fixed" : ", inconclusive");
}

counterexample_status status_of(const replayed& replayed) {
    if (replayed.is_stale()) return counterexample_status::stale;
    const bool holds = replayed.outcome.report.verdict == verdict::holds;
    return holds ? counterexample_status::fixed : counterexample_status::reproduces;
}

int exit_code_of(const replayed& result) {
    return result.is_stale() ? exit_code::inconclusive
                             : exit_code_of(result.outcome.report.verdict);
}

}  // namespace partita::cli
