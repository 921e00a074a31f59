#include <cli/options/replaying.hpp>

#include <algorithm>

#include <cli/options/reproduction.hpp>
#include <cli/options/site_check.hpp>
#include <cli/options/stored_inputs.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/outcome_text.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/neighbourhood.hpp>
#include <partita/trials/requests.hpp>
#include <partita/trials/stalls.hpp>
#include <partita/workers/interruptions.hpp>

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

/// Replays one counterexample in the forms in which it may still fail.
class finding_replay {
   public:
    finding_replay(const application& app, const counterexample& finding, runner& trials,
                   const isolation_options& isolation, std::optional<std::size_t> neighbours_max)
        : app_(app), finding_(finding), trials_(trials), isolation_(isolation) {
        if (const auto stored = finding.inputs.find(landmarks_input);
            stored != finding.inputs.end())
            nearby_.landmarks = stored->second;
        nearby_.trials_max = neighbours_max;
    }

    [[nodiscard]] replay_outcome run(const schedule& input) {
        std::vector<replay_outcome> forms{repaired(input)};
        std::vector<std::string> additions{""};
        // A counterexample that was stored under a stricter default may fail only with that. Later
        // ones record the value that they had, so that a fixed bug does not return through the
        // stricter model.
        for (const auto& [name, value] : app_.former_defaults) {
            schedule stricter = input;
            if (fails_as_stored(forms.back()) || finding_.inputs.contains(name) ||
                !stricter.application.parameters.emplace(name, value).second)
                continue;
            forms.push_back(repaired(stricter));
            additions.push_back("added " + name + "=" + value +
                                ", the former default: the failure does not occur without it");
        }
        nearby_.shares = forms.size();
        const auto failing = [&] {
            return std::ranges::find_if(forms, [&](const auto& it) { return fails_as_stored(it); });
        };
        for (replay_outcome& each : forms) {
            if (failing() == forms.end()) search_near(each);
        }
        const auto chosen =
            static_cast<std::size_t>(failing() == forms.end() ? 0 : failing() - forms.begin());
        replay_outcome outcome = forms[chosen];
        for (std::size_t index = 0; index < forms.size(); ++index) {
            if (index == chosen) continue;
            outcome.trials += forms[index].trials;
            if (fails_as_stored(outcome)) continue;
            outcome.neighbours += forms[index].neighbours;
            outcome.undecided += forms[index].undecided;
            outcome.overlapping += forms[index].overlapping;
        }
        if (outcome.report.verdict == verdict::holds && outcome.neighbours != 0 &&
            outcome.undecided == outcome.neighbours) {
            outcome.report.verdict = verdict::inconclusive;
            outcome.report.violation = {"bounds", "no neighbour holds",
                                        "the schedule holds, but none near it does"};
        }
        if (chosen == 0) return outcome;
        outcome.fit = replay_fit::repaired;
        outcome.edits.insert(outcome.edits.begin(), additions[chosen]);
        return outcome;
    }

   private:
    [[nodiscard]] bool fails_as_stored(const replay_outcome& outcome) const {
        return outcome.fit != replay_fit::stale && outcome.report.violation &&
               same_failure(*outcome.report.violation, finding_.violation);
    }

    [[nodiscard]] replay_outcome repaired(const schedule& input) const {
        replay_options options{.trace_hash = finding_.trace_hash};
        if (app_.has_slow_trials) {
            // Only the obvious repairs: search_near() gets further with each trial.
            options.trials_max = 1 + 2 * input.deviations.size();
            options.neighbours_max = 0;
        }
        return replay(input, finding_.violation, trials_, options);
    }

    /// In another trace, a fault may miss the moment at which it does harm.
    void search_near(replay_outcome& outcome) const {
        const bool is_stale = outcome.fit == replay_fit::stale;
        if (!outcome.trace_changed || (!is_stale && outcome.report.verdict == verdict::violated))
            return;
        if (stall_count(outcome.replayed) != 0 && !search_near_stalls(outcome)) return;
        neighbourhood_outcome found = search_neighbourhood(
            app_, by_packets(outcome.replayed), finding_.violation,
            [&](const schedule& it) {
                if (interruptions::came() != 0) throw interrupted{};
                return run_isolated(app_, it, isolation_);
            },
            nearby_);
        outcome.trials += found.trials;
        outcome.neighbours = found.failing ? 0 : outcome.neighbours + found.neighbours;
        outcome.undecided = found.failing ? 0 : outcome.undecided + found.undecided;
        outcome.overlapping = found.failing ? 0 : found.overlapping;
        // A fix often removes the very event at which a fault was placed. The fault has then been
        // tried at the other events of the program.
        const bool is_moved = is_stale && app_.has_slow_trials && found.fitting &&
                              outcome.report.verdict == verdict::holds;
        if (!found.failing && !is_moved) return;
        nearby_schedule& edited = found.failing ? *found.failing : *found.fitting;
        outcome.fit = replay_fit::repaired;
        outcome.replayed = std::move(edited.schedule);
        outcome.edits = std::move(edited.edits);
        outcome.report = std::move(edited.report);
        if (found.failing) name_requests(app_, outcome.replayed, outcome.report, isolation_);
    }

    /// The search moves faults among packets. The landmarks place one that has no request.
    [[nodiscard]] schedule by_packets(schedule input) const {
        if (!names_request(app_, input)) return input;
        const outcome trial = run_isolated(app_, input, isolation_);
        input = with_packet_sites(app_, std::move(input), trial.trace);
        for (deviation& each : input.deviations) {
            if (!names_request(each.site) || each.action == "omit") continue;
            const message_label_parts request = message_in_label(each.site.text()).value();
            each.site = site_label(with_message(request, "tcp_data", request.ordinal));
        }
        return input;
    }

    /// Returns whether other faults remain to be moved.
    bool search_near_stalls(replay_outcome& outcome) const {
        nearby_stalls found = search_nearby_stalls(outcome.replayed, finding_.violation, trials_,
                                                   {.trials_max = nearby_.trials_max});
        outcome.trials += found.trials;
        if (found.failing) {
            outcome.fit = replay_fit::repaired;
            outcome.edits = {"chose other stalls: the stored ones no longer cause the failure"};
            outcome.replayed = std::move(*found.failing);
            outcome.report = std::move(found.report);
            return false;
        }
        outcome.neighbours += found.trials;
        outcome.undecided += found.undecided;
        if (stall_count(outcome.replayed) != fault_count(outcome.replayed)) return true;
        // A fix moves the instructions of its function, and stalls were tried all over it.
        if (outcome.fit == replay_fit::stale && found.has_places && found.trials != 0 &&
            outcome.report.verdict == verdict::holds) {
            outcome.fit = replay_fit::repaired;
            outcome.edits = {"moved the stalls within their functions (sites not met)"};
        }
        return false;
    }

    const application& app_;
    const counterexample& finding_;
    runner& trials_;
    const isolation_options& isolation_;
    neighbourhood_options nearby_;
};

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
    result.outcome = input.finding ? finding_replay(*result.app, *input.finding, trials, isolation,
                                                    neighbours_max)
                                         .run(whole)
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
