#include <engine/replaying/replaying.hpp>

#include <algorithm>
#include <cctype>
#include <set>

#include <engine/replaying/counterexamples.hpp>
#include <engine/replaying/files.hpp>
#include <engine/replaying/fixes.hpp>
#include <engine/replaying/fresh_search.hpp>
#include <engine/replaying/known_bugs.hpp>
#include <engine/replaying/lost_checks.hpp>
#include <engine/replaying/search_origin.hpp>
#include <engine/replaying/site_check.hpp>
#include <engine/replaying/stored_inputs.hpp>
#include <engine/replaying/stored_secrets.hpp>
#include <engine/wording/failure.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/runtime/node.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/schedules/excuse_rules.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/assert.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/number.hpp>
#include <partita/text/program_failure.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/delays.hpp>
#include <partita/trials/drawn_arguments.hpp>
#include <partita/trials/neighbourhood.hpp>
#include <partita/trials/one_property.hpp>
#include <partita/trials/stalls.hpp>
#include <partita/trials/violation_kinds.hpp>

namespace partita::engine {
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

/// A trial reports its first violation only, so the stored property goes first. It is checked even
/// if it is not by default: an earlier release did not record that the user had selected it.
application with_stored_property_first(application app, const stored_schedule& input) {
    const std::string& name = input.finding->violation.property;
    const auto alone = with_one_property(app, name);
    if (!alone || is_switched_off(app, *input.finding, input.schedule)) return app;
    for (property& each : app.properties) {
        if (each.name == name) each.usual = nullptr;
    }
    const auto check_early = [own = alone->properties.front()](const evidence& facts) {
        std::optional<finding> failure;
        try {
            failure = own.check(facts);
        } catch (const bound_reached&) {
            return failure;  // another property may have the reason; this one has its turn again
        } catch (const unusable_output&) {
            return failure;
        }
        if (failure && failure->property.empty()) failure->property = own.name;
        return failure;
    };
    app.properties.insert(app.properties.begin(), {"stored property", "", check_early});
    if (alone->properties.front().kind == property::sort::eventual)
        app.properties.front().kind = property::sort::eventual;
    return app;
}

bool fails_as_stored(const replayed& result, const counterexample& finding) {
    const auto& problem = result.outcome.report.violation;
    return problem && same_failure(*problem, finding.violation);
}

replayed after_one_trial(const stored_schedule& input, const std::optional<std::string>& property,
                         const isolation_options& isolation) {
    replayed result = prepare_replay(*input.app, input, property);
    process_runner trials(*result.app, {}, isolation);
    result.outcome.report = trials.run_one({&input.schedule, {}, wanted::sites});
    result.outcome.trace_changed = result.outcome.report.trace_hash != input.finding->trace_hash;
    return result;
}

struct replay_depth {
    std::optional<std::size_t> neighbours_max{};
    bool judges_fix = true;
    std::vector<violation> skipped{};  ///< see failure_replay_options
};

/// With longer stalls in its neighbours, a correct program would miss its timeouts.
void excuse_short_stalls(replayed& result) {
    const schedule& tried = result.outcome.replayed;
    if (result.outcome.neighbours != 0 && stall_count(tried) != 0 &&
        delay_threshold_of(result.app.value(), tried.application))
        result.excuses.grant(excuse::neighbour_delay, tried, result.outcome.neighbours);
}

/// Runs the replay from its first trial on, and then asks whether it shows a fix.
assertion_counts search_for_failure(const catalog& systems, const stored_schedule& input,
                                    const isolation_options& isolation, replay_depth depth,
                                    replayed& result) {
    const counterexample& finding = input.finding.value();
    const application& app = result.app.value();
    const trial_report first = result.outcome.report;
    const auto is_skipped = [&](const trial_report& report) {
        return has_skipped_failure(report, finding.violation, depth.skipped);
    };
    std::optional<whole_test> whole;
    const bool may_hold = first.verdict != verdict::violated || is_skipped(first);
    if (depth.judges_fix && systems.run_whole_test != nullptr && may_hold)
        whole = systems.run_whole_test(*input.app, finding, input.schedule, isolation);
    if (whole)
        std::erase_if(whole->failures, [&](const auto& it) { return is_skipped(it.second); });
    const auto is_stored_failure = [&](const auto& it) {
        return same_failure(it.second.violation.value(), finding.violation);
    };
    if (whole && (whole->is_complete || std::ranges::any_of(whole->failures, is_stored_failure)))
        depth.neighbours_max = 0;

    process_runner trials(app, {}, isolation);
    failure_replay replay = replay_failure(
        app, failure_of(app, finding, input.schedule), trials,
        {depth.neighbours_max, traced_in(trials), first, trials.ahead(), depth.skipped});
    result.outcome = std::move(replay.result);
    result.excuses = std::move(replay.excuses);
    if (!fails_as_stored(result, finding))
        excuse_real_time(app, result.outcome.replayed, result.outcome.report);
    if (replay.inconclusive && result.outcome.undecided != 0) {
        result.notices.push_back("a similar schedule was inconclusive: " +
                                 legible(replay.inconclusive->kind));
    }
    if (!depth.judges_fix || result.reproduces()) return std::move(replay.assertions);

    std::optional<known_bugs> others;  // most replays need none
    const auto has_entry = [&](const violation& problem) {
        if (!others)
            others.emplace(systems,
                           entries_about(*input.app, input.schedule, entries_next_to(input)),
                           isolation);
        return others->has_entry_for(problem);
    };
    if (whole) {
        result.whole_trials = whole->trials;
        for (const std::string& each : whole->shortfalls)
            result.notices.push_back("the whole test has not tried " + each);
        judge_whole_test(finding.violation, *whole, has_entry, result.outcome, result.excuses);
    }
    if (!result.reproduces())
        judge_neighbours(finding.violation, replay.other_failures, has_entry, result.outcome,
                         result.excuses);
    if (!result.reproduces()) excuse_short_stalls(result);
    return std::move(replay.assertions);
}

replayed replay_finding(const catalog& systems, stored_schedule& input,
                        const isolation_options& isolation, const replay_depth& depth) {
    if (const auto found = resolve(systems, input); !found)
        return stale(input, found.error().message);
    const counterexample& finding = *input.finding;
    // Nothing that a counterexample names may run outside a trial, so this builds nothing.
    for (const std::string& each : suite_files_of(finding)) {
        if (!is_file(each))
            return stale(input, escaped(each) + " is missing: run `partita test` here first");
        if (each.ends_with(".py")) continue;
        input.notices.emplace_back(
            "Note: these are the tests as `partita test` has last built them.");
        break;
    }
    restore_surroundings(*input.app, finding, input.schedule);
    if (auto checked = check(*input.app, input.schedule); !checked)
        return stale(input, checked.error().message);
    replayed result = begin_replay(input, isolation);
    const trial_report first = result.outcome.report;
    // Only a trial shows that an argument, such as a command of a template, no longer exists.
    if (has_kind(first, violation_kind::bad_schedule, violation_kind::bad_argument) &&
        !fails_as_stored(result, finding))
        return stale(input, first.violation->explanation);
    const application& app = *result.app;
    const assertion_counts assertions =
        search_for_failure(systems, input, isolation, depth, result);
    judge_replay(systems, input, assertions, isolation, result);
    if (status_of(result) == counterexample_status::fixed && depth.neighbours_max != 0U)
        search_afresh(input, isolation, depth.neighbours_max, result);
    if (result.outcome.trace_changed) {
        std::ranges::move(changed_inputs(app, finding, input.schedule),
                          std::back_inserter(result.notices));
    }
    return result;
}

replayed replay_plain(const catalog& systems, stored_schedule& input,
                      const isolation_options& isolation) {
    const application& app = application_of(systems, input);
    check_file(app, input);
    replayed result = prepare_replay(app, input);
    process_runner trials(app, {}, isolation);
    result.outcome = replay(effective_schedule(app, input), {}, trials);
    result.excuses.add_trial(result.outcome.report.excuses, result.outcome.replayed);
    result.note = note_on_steps(app, input);
    if (result.is_stale()) {
        const auto types = check_message_types(app, input.schedule, result.outcome.report, trials);
        if (!types) throw failure(input.name + ": " + types.error().message);
    }
    return result;
}

/// The old and the new word, if replacing that turns the first text into the second. Both are empty
/// for equal texts.
std::optional<std::pair<std::string, std::string>> renaming_between(const std::string& one,
                                                                    const std::string& other) {
    const std::vector<std::string> first = words_in(stable_words(one));
    const std::vector<std::string> second = words_in(stable_words(other));
    if (first.size() != second.size()) return std::nullopt;
    std::pair<std::string, std::string> change;
    for (std::size_t index = 0; index < first.size(); ++index) {
        const std::pair words(first[index], second[index]);
        if (words.first == words.second) continue;
        if (!change.first.empty() && change != words) return std::nullopt;
        change = words;
    }
    return change;
}

std::string with_word_replaced(std::string text, const std::string& word,
                               const std::string& other) {
    const auto is_in_name = [&](std::size_t it) {
        return it < text.size() &&
               (text[it] == '_' || std::isalpha(static_cast<unsigned char>(text[it])) != 0);
    };
    for (std::size_t start = text.find(word); start != text.npos; start = text.find(word, start)) {
        const bool is_whole =
            (start == 0 || !is_in_name(start - 1)) && !is_in_name(start + word.size());
        if (is_whole) text.replace(start, word.size(), other);
        start += is_whole ? other.size() : 1;
    }
    return text;
}

/// What the programs contained before the renaming: the assertion, the file's name, or the word.
std::string text_before(const std::pair<std::string, std::string>& renaming,
                        const violation& present) {
    const program_failure failure = present.failure.value_or(program_failure{});
    for (const reported_error& each : failure.errors) {
        const std::string file = each.frames.empty() ? "" : each.frames.front().file;
        for (const std::string& text : {each.assertion, file.substr(file.rfind('/') + 1)}) {
            std::string old = with_word_replaced(text, renaming.second, renaming.first);
            if (old != text) return old;
        }
    }
    return renaming.first;
}

/// A failure that has become an excuse is not fixed, so each excuse is turned off in turn.
std::optional<std::string> excused_failure(const violation& stored, const replayed& result,
                                           const isolation_options& isolation) {
    const application& app = result.app.value();
    std::set<excuse> tried;
    for (const granted_excuse& each : result.outcome.report.excuses) {
        if (each.id == excuse::uncertain_model && !result.outcome.trace_changed)
            return "the trial is the stored one, but a command of the model is not checked";
        if (!excuse_row_of(each.id).own_option.empty() || !tried.insert(each.id).second) continue;
        // Without such help, a correct system fails too.
        if (is_routine_help(each.id)) continue;
        const std::string name(to_text(each.id));
        schedule strict = result.outcome.replayed;
        std::string& refused = strict.application.parameters[std::string(no_excuse_parameter)];
        if (refused == "none") refused.clear();
        refused.append(refused.empty() ? "" : ",").append(name);
        if (!settings_of(app, strict.application)) continue;
        const outcome trial = run_warm(app, strict, isolation);
        if (trial.verdict == verdict::violated && same_failure(trial.violation.value(), stored))
            return "the failure still occurs, but now has the excuse " + name;
    }
    return std::nullopt;
}

/// A model passes over the commands that the system refuses, so a change that refuses all would
/// hold.
std::optional<std::string> idle_model(const application& app, const schedule& input,
                                      const isolation_options& isolation) {
    if (std::ranges::none_of(app.commands, partita::detail::is_model_command)) return std::nullopt;
    const outcome trial = run_warm(app, {input.application, app.workload, {}}, isolation);
    if (trial.verdict != verdict::inconclusive) return std::nullopt;
    return trial.violation.value().explanation;
}

/// Such a command may fail, and nothing shows whether it did in the stored trial. But after an edit
/// of the file, it may be broken, and then its step no longer does what the failure needs.
std::optional<std::string> broken_admin_command(const application& app,
                                                const counterexample& finding,
                                                const trial_report& report) {
    const auto failure =
        std::ranges::find(report.excuses, excuse::admin_failure, &granted_excuse::id);
    const auto stored = finding.inputs.find(app.file_parameter);
    if (failure == report.excuses.end() || stored == finding.inputs.end() || !app.file ||
        is_same_description(*app.file, stored->second))
        return std::nullopt;
    return "the command of " + failure->subject + " fails, and " + app.file->path + " has changed";
}

}  // namespace

replayed prepare_replay(const application& app, const stored_schedule& input,
                        const std::optional<std::string>& property) {
    replayed result;
    result.notices = input.notices;
    if (property) result.app = with_one_property(app, *property);
    if (result.app) {
        result.property = property;
    } else {
        result.app = input.finding ? with_stored_property_first(app, input) : app;
    }
    return result;
}

// The properties can change a trial: one of programs ends at the first violation that is checked,
// and runs only the checkers that are. So the stored trace may be that of the stored property alone
// or that of all, and another violation may end the trial before the stored one occurs.
replayed begin_replay(const stored_schedule& input, const isolation_options& isolation) {
    PARTITA_ASSERT(input.app != nullptr);
    if (!input.finding) return prepare_replay(*input.app, input);
    const counterexample& finding = *input.finding;
    const std::optional<std::string> selected = origin_of(finding).property;
    if (selected || is_switched_off(*input.app, finding, input.schedule))
        return after_one_trial(input, selected, isolation);
    replayed alone = after_one_trial(input, finding.violation.property, isolation);
    const bool fails_alone = fails_as_stored(alone, finding);
    if (!alone.property || (fails_alone && !alone.outcome.trace_changed)) return alone;
    replayed all = after_one_trial(input, std::nullopt, isolation);
    return fails_alone && !fails_as_stored(all, finding) ? alone : all;
}

void judge_replay(const catalog& systems, const stored_schedule& input,
                  const assertion_counts& assertions, const isolation_options& isolation,
                  replayed& result) {
    if (!input.finding || fails_as_stored(result, *input.finding)) return;
    replay_outcome& outcome = result.outcome;
    result.fails_differently = outcome.report.verdict == verdict::violated;
    if (result.fails_differently) return;
    auto reason = lost_property(systems, *input.app, *input.finding, input.schedule);
    if (!reason && !result.is_stale() && outcome.report.verdict == verdict::holds)
        reason = lost_assertion(*input.app, *input.finding, input.schedule, assertions, isolation);
    if (!reason && outcome.report.verdict == verdict::holds)
        reason = lost_features(*input.app, *input.finding, input.schedule);
    if (!reason && outcome.report.verdict == verdict::holds)
        reason = broken_admin_command(*input.app, *input.finding, outcome.report);
    if (!reason && outcome.report.verdict == verdict::holds)
        reason = excused_failure(input.finding->violation, result, isolation);
    if (!reason && outcome.report.verdict == verdict::holds)
        reason = foreign_file(*input.app, *input.finding, input.schedule, isolation);
    if (!reason && outcome.report.verdict == verdict::holds)
        reason = idle_model(*input.app, input.schedule, isolation);
    if (!reason) return;
    outcome.fit = replay_fit::stale;
    outcome.replayed = input.schedule;
    outcome.edits = {std::move(*reason)};
    outcome.report.verdict = verdict::inconclusive;
    outcome.report.violation.reset();
    outcome.neighbours = 0;  // they have shown nothing
}

replayed replay_stored(const catalog& systems, stored_schedule input,
                       const isolation_options& isolation,
                       std::optional<std::size_t> neighbours_max) {
    return input.finding
               ? replay_finding(systems, input, isolation, {neighbours_max, neighbours_max != 0U})
               : replay_plain(systems, input, isolation);
}

replayed replay_alone(const catalog& systems, stored_schedule input,
                      const isolation_options& isolation) {
    return replay_finding(systems, input, isolation, {.judges_fix = false});
}

replayed replay_skipping(const catalog& systems, stored_schedule input,
                         const isolation_options& isolation,
                         std::optional<std::size_t> neighbours_max,
                         std::vector<violation> skipped) {
    return replay_finding(systems, input, isolation,
                          {.neighbours_max = neighbours_max, .skipped = std::move(skipped)});
}

bool is_reworded(const catalog& systems, stored_schedule input, const violation& present,
                 const isolation_options& isolation) {
    const violation stored = input.finding.value().violation;
    // Without a fault, one schedule shows all bugs.
    if (fault_count(input.schedule) == 0 || stored.property != present.property ||
        stored.kind != present.kind || !stored.identity || !present.identity)
        return false;
    const auto renaming = renaming_between(stored.identity->text, present.identity->text);
    if (!renaming) return false;
    const replayed nearby =
        replay_finding(systems, input, isolation, {.judges_fix = false, .skipped = {present}});
    if (!nearby.app || fails_as_stored(nearby, input.finding.value())) return false;
    if (renaming->first.empty()) return true;
    // If the old check is still there, the failure is that of another one.
    const std::string old = text_before(*renaming, present);
    return to_text(schedule{input.schedule.application, {}, {}}).find(old) == std::string::npos &&
           !trial_files_contain(*nearby.app, input.schedule, old, isolation);
}

counterexample_status status_of(const replayed& replayed) {
    if (replayed.is_stale()) return counterexample_status::stale;
    const bool holds = replayed.outcome.report.verdict == verdict::holds;
    return holds ? counterexample_status::fixed : counterexample_status::reproduces;
}

}  // namespace partita::engine
