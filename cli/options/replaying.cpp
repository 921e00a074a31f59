#include <cli/options/replaying.hpp>

#include <cli/options/site_check.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/outcome_text.hpp>
#include <partita/text/number.hpp>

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

/// A counterexample that was stored under a stricter default may fail only with that. Later ones
/// record the value that they had, so that a fixed bug does not return through the stricter model.
void try_former_defaults(const stored_schedule& input, runner& trials,
                         const replay_options& options, replay_outcome& outcome) {
    const counterexample& finding = *input.finding;
    const auto fails_as_stored = [&](const replay_outcome& it) {
        return it.fit != replay_fit::stale && it.report.violation &&
               same_failure(*it.report.violation, finding.violation);
    };
    for (const auto& [name, value] : input.app->former_defaults) {
        if (fails_as_stored(outcome)) return;
        schedule stricter = input.schedule;
        if (finding.inputs.contains(name) ||
            !stricter.application.parameters.emplace(name, value).second)
            continue;
        replay_outcome attempt = replay(stricter, finding.violation, trials, options);
        attempt.trials += outcome.trials;
        outcome.trials = attempt.trials;
        if (!fails_as_stored(attempt)) continue;
        attempt.fit = replay_fit::repaired;
        attempt.edits.insert(attempt.edits.begin(),
                             "added " + name + "=" + value +
                                 ", the former default: the failure does not occur without it");
        outcome = std::move(attempt);
    }
}

}  // namespace

replayed prepare_replay(const application& app, const stored_schedule& input) {
    replayed result;
    result.app = app;
    result.notices = input.notices;
    if (!input.finding) return result;
    if (auto restricted = focused(app, input.finding->violation.property)) {
        result.app = std::move(*restricted);
        result.property = input.finding->violation.property;
    }
    return result;
}

replayed replay_stored(const session& invocation, stored_schedule input,
                       const isolation_options& isolation) {
    const bool may_be_stale = input.finding.has_value();
    if (!may_be_stale) {
        check_file(application_of(invocation, input), input);
    } else if (const auto found = resolve(invocation, input); !found) {
        return stale(input, found.error().message);
    } else if (auto checked = check(*input.app, input.schedule); !checked) {
        return stale(input, checked.error().message);
    }
    replayed result = prepare_replay(*input.app, input);
    process_runner trials(*result.app, {}, isolation);
    std::optional<violation> expected;
    replay_options options;
    if (input.finding) {
        expected = input.finding->violation;
        options.trace_hash = input.finding->trace_hash;
    }
    result.outcome = replay(effective_schedule(*result.app, input), expected, trials, options);
    if (input.finding) try_former_defaults(input, trials, options, result.outcome);
    const auto& now = result.outcome.report.violation;
    result.fails_differently = expected && now && !same_failure(*expected, *now);
    result.note = note_on_steps(*result.app, input);
    if (!may_be_stale && result.is_stale()) {
        value_or_throw(
            check_message_types(*result.app, input.schedule, result.outcome.report, trials));
    }
    return result;
}

std::string format_replay(const replayed& replayed) {
    std::string text = replayed.note;
    for (const std::string& each : replayed.notices) text += wrapped(each);
    return text + "replay: " + std::string(to_text(replayed.outcome.fit)) + "\n" +
           details_of(replayed.outcome);
}

std::string details_of(const replay_outcome& outcome) {
    std::string text;
    for (const std::string& edit : outcome.edits) text += "    " + edit + "\n";
    if (outcome.neighbours == 0) return text;
    return text + "    tried " + counted(outcome.neighbours, "neighbouring schedule") +
           ": the failure does not occur\n";
}

std::string replay_summary(const replayed& replayed) {
    if (replayed.is_stale()) return "stale";
    const std::string fit(to_text(replayed.outcome.fit));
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
