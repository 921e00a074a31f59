// The stages of a replay of a stored failure, and their one budget.

#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include <partita/schedules/codec.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/trials/neighbourhood.hpp>
#include <partita/trials/reducer.hpp>
#include <partita/trials/requests.hpp>
#include <partita/trials/test_parameters.hpp>

#include "metered_runner.hpp"
#include "missed_deviations.hpp"
#include "neighbour_search.hpp"
#include "reductions.hpp"

namespace partita {
namespace detail {
namespace {

/// A stale schedule that is violated has shown a failure without the faults that it missed.
void leave_out_unmet(replay_outcome& replay) {
    replay.edits.clear();
    for (std::size_t index = 0; index < replay.replayed.deviations.size(); ++index) {
        const deviation& line = replay.replayed.deviations[index];
        if (index >= replay.report.met.size() || !replay.report.met[index])
            replay.edits.push_back("left out " + to_text(line) + " (site not met)");
    }
    replay.fit = replay_fit::repaired;
    drop_missed_deviations(replay.replayed, replay.report);
}

/// A trial that another failure has ended says as little as one whose faults did not happen.
void treat_as_missed(replay_outcome& replay) {
    replay.fit = replay_fit::stale;
    replay.edits = {"another, known failure ends its trial first"};
    replay.report.verdict = verdict::holds;
    replay.report.violation.reset();
}

/// Replays one failure in the forms in which it may still fail: as stored, and then with each
/// former default.
class failure_search {
   public:
    failure_search(const application& app, stored_failure stored, runner& trials,
                   const failure_replay_options& options)
        : app_(app),
          stored_(std::move(stored)),
          options_(options),
          reductions_(reductions_of(app)),
          scope_(reductions_.scope_near(app, stored_.schedule)),
          budget_(options.neighbours_max ? work_allowance::of_trials(*options.neighbours_max)
                                         : scope_.neighbours),
          trials_(trials) {
        trials_.on_trial = [this](const schedule& input, const trial_report& report) {
            observe(input, report);
        };
        trials_.on_survey = [this](const trial_request& request, const trial_report& report) {
            observe_survey(request, report);
        };
    }

    [[nodiscard]] failure_replay run() {
        trial_report first = options_.first
                                 ? *options_.first
                                 : trials_.run_one({&stored_.schedule, {}, wanted::sites});
        if (options_.first) trials_.count(stored_.schedule, first);
        undo_new_pauses(first);
        trials_.remember(stored_.schedule, first);
        first_work_ = first.work;
        add_forms();
        for (std::size_t index = 0; index < forms_.size() && failing_form() == nullptr; ++index) {
            is_as_stored_ = index == 0;
            work_budget part(budget_.share(forms_.size() - index));
            search_near(forms_[index].result, part);
            budget_.charge(part);
        }
        replay_outcome result = failing_form() != nullptr ? reproduction() : without_failure();
        result.trials = trials_.trials();
        return {std::move(result), std::move(assertions_), std::move(excuses_),
                std::move(other_failures_), std::move(inconclusive_)};
    }

   private:
    struct form {
        replay_outcome result;
        std::string addition;  ///< describes it as an edit; empty for the stored form
    };

    [[nodiscard]] bool is_skipped(const trial_report& report) const {
        return has_skipped_failure(report, stored_.violation, options_.skipped);
    }

    void observe(const schedule& input, const trial_report& report) {
        count_assertions(assertions_, report);
        if (!report.excuses.empty())
            excuses_.add_trial(report.excuses, with_named_events(input, report));
        if (!inconclusive_ && report.verdict == verdict::inconclusive)
            inconclusive_ = report.violation;
        // A failure that needs a former default is no failure of today's model, and a limit of
        // real time is none at all.
        if (!is_as_stored_ || report.verdict != verdict::violated || !report.violation ||
            report.is_timed_out || same_failure(*report.violation, stored_.violation) ||
            is_skipped(report))
            return;
        const auto is_alike = [&](const auto& it) { return fails_alike(report, it.second); };
        if (std::ranges::none_of(other_failures_, is_alike))
            other_failures_.emplace_back(with_named_events(input, report), report);
    }

    /// A survey of the calls alone follows one with breakpoints that has failed in a new way.
    void observe_survey(const trial_request& request, const trial_report& report) {
        if (request.what == wanted::survey) {
            last_survey_ = report;
        } else if (last_survey_.violation && !fails_alike(report, last_survey_) &&
                   !excuses_.grant(excuse::survey, *request.base)) {
            observe(*request.base, last_survey_);
        }
    }

    [[nodiscard]] outcome run_traced(const schedule& input) {
        outcome report = options_.traced ? options_.traced(input) : partita::run(app_, input);
        trials_.count(input, report);
        return report;
    }

    [[nodiscard]] const form* failing_form() const {
        const auto match = std::ranges::find_if(forms_, [&](const form& it) {
            const auto& problem = it.result.report.violation;
            return it.result.fit != replay_fit::stale && problem &&
                   same_failure(*problem, stored_.violation);
        });
        return match == forms_.end() ? nullptr : &*match;
    }

    /// A slower computer takes a computation for a loop that needs pauses, although the stored
    /// schedule has none there.
    void undo_new_pauses(trial_report& first) {
        if (!first.amendments.contains(std::string(loop_sites_parameter)) ||
            first.trace_hash == stored_.trace_hash)
            return;
        schedule patient = stored_.schedule;
        if (!patient.application.parameters.emplace(loop_search_parameter, "late").second) return;
        trial_report report = trials_.run_one({&patient, {}, wanted::sites});
        if (report.trace_hash == first.trace_hash) return;
        stored_.schedule = std::move(patient);
        first = std::move(report);
    }

    void add_forms() {
        forms_.push_back({repaired(stored_.schedule), ""});
        is_as_stored_ = false;
        for (const auto& [name, value] : stored_.former_defaults) {
            schedule stricter = stored_.schedule;
            if (failing_form() != nullptr ||
                !stricter.application.parameters.emplace(name, value).second)
                continue;
            forms_.push_back({repaired(stricter),
                              "added " + name + "=" + value +
                                  ", the former default: the failure does not occur without it"});
        }
        schedule oldest = stored_.schedule;
        std::string added;
        for (const auto& [name, value] : stored_.former_defaults) {
            if (oldest.application.parameters.emplace(name, value).second)
                added += " " + name + "=" + value;
        }
        const bool has_several = oldest.application.parameters.size() >
                                 stored_.schedule.application.parameters.size() + 1;
        if (failing_form() == nullptr && has_several) {
            forms_.push_back(
                {repaired(oldest),
                 "added" + added +
                     ", the former defaults: the failure does not occur without them"});
        }
    }

    /// Where edits only shift ordinals, other ordinals get half of the budget, and times the rest.
    [[nodiscard]] replay_outcome repaired(const schedule& input) {
        const std::size_t ordinals_max =
            scope_.moves_among_events ? 0 : budget_.share(2).trials_at(first_work_);
        const std::uint64_t work_before = trials_.work();
        replay_outcome result = replay(input, stored_.violation, trials_,
                                       {.trials_max = scope_.repairs_max,
                                        .neighbours_max = ordinals_max,
                                        .trace_hash = stored_.trace_hash});
        if (result.neighbours != 0) budget_.charge(result.neighbours, trials_.work() - work_before);
        return result;
    }

    /// An edit can change both the places and the message of a race that it does not fix. So any
    /// failure of this kind counts, and the replay then fails differently.
    [[nodiscard]] violation redrawn_failure() const {
        const violation& stored = stored_.violation;
        if (!options_.skipped.empty()) return stored;  // or else it would end at one of those
        return {stored.property, stored.kind, stored.explanation};
    }

    /// In another trace, a fault may miss the moment at which it does harm.
    void search_near(replay_outcome& result, work_budget& budget) {
        if (is_skipped(result.report)) treat_as_missed(result);
        const bool is_stale = result.fit == replay_fit::stale;
        const bool fails_differently = !is_stale && result.report.verdict == verdict::violated;
        if (!result.trace_changed) return;
        // The name and number of a request may now belong to another packet, which fails otherwise.
        if (fails_differently
                ? !names_request(app_, result.replayed)
                : !reductions_.redraw_faults(app_, result, redrawn_failure(), trials_, budget))
            return;
        std::map<std::string, std::size_t> failure_indexes;  // by schedule
        const traced_trial traced = [&](const schedule& it) {
            const std::size_t count = other_failures_.size();
            outcome report = run_traced(it);
            if (other_failures_.size() > count) failure_indexes[to_text(it)] = count;
            return report;
        };
        const auto forget = [&](const schedule& it) {
            if (const auto entry = failure_indexes.extract(to_text(it)))
                other_failures_.erase(other_failures_.begin() +
                                      static_cast<std::ptrdiff_t>(entry.mapped()));
        };
        stored_failure moved = stored_;
        moved.schedule = by_packets(result.replayed);
        neighbourhood_outcome found =
            nearby::search_within(budget, app_, moved, traced, options_.traced_ahead, forget);
        if (fails_differently && !found.failing) return;
        result.neighbours += found.neighbours;
        result.undecided += found.undecided;
        result.overlapping = found.overlapping;
        // A fix often removes the very event at which a fault was placed. The fault has then been
        // tried at the other events of the program.
        const bool is_moved =
            is_stale && scope_.moves_among_events && result.report.verdict == verdict::holds;
        std::optional<nearby_schedule> edited = std::move(found.failing);
        if (!edited && found.failing_differently && !is_skipped(found.failing_differently->report))
            edited = std::move(found.failing_differently);
        if (!edited && is_moved) edited = std::move(found.fitting);
        if (!edited) return;
        result.fit = replay_fit::repaired;
        result.replayed = std::move(edited->schedule);
        result.edits = std::move(edited->edits);
        result.report = std::move(edited->report);
        name_requests(app_, result.replayed, result.report, traced);
    }

    /// The search moves faults among packets. The landmarks place one that has no request.
    [[nodiscard]] schedule by_packets(schedule input) {
        if (!names_request(app_, input)) return input;
        const outcome trial = run_traced(input);
        input = with_packet_sites(app_, std::move(input), trial.trace);
        for (deviation& each : input.deviations) {
            if (!names_request(each.site) || each.action == "omit") continue;
            const message_label_parts request = each.site.parts().message().value();
            each.site = site_label(with_message(request, "tcp_data", request.ordinal));
        }
        return input;
    }

    /// Requires: a form fails as stored.
    [[nodiscard]] replay_outcome reproduction() const {
        const form& failing = *failing_form();
        replay_outcome result = failing.result;
        result.neighbours = 0;
        result.undecided = 0;
        result.overlapping = 0;
        if (failing.addition.empty()) return result;
        result.fit = replay_fit::repaired;
        result.edits.insert(result.edits.begin(), failing.addition);
        return result;
    }

    /// The result of the stored form, with the neighbours of all.
    [[nodiscard]] replay_outcome without_failure() const {
        replay_outcome result = forms_.front().result;
        for (const form& each : std::span(forms_).subspan(1)) {
            result.neighbours += each.result.neighbours;
            result.undecided += each.result.undecided;
            result.overlapping += each.result.overlapping;
        }
        if (result.report.verdict == verdict::violated) {
            if (result.fit == replay_fit::stale) leave_out_unmet(result);
            return result;
        }
        if (!other_failures_.empty()) {
            result.nearby_failing = other_failures_.front().first;
            result.nearby_violation = other_failures_.front().second.violation;
        }
        if (result.report.verdict == verdict::holds && result.neighbours != 0 &&
            result.undecided == result.neighbours) {
            result.report.verdict = verdict::inconclusive;
            result.report.violation = {"bounds", "no neighbour holds",
                                       "the schedule holds, but none near it does"};
        }
        return result;
    }

    const application& app_;
    stored_failure stored_;
    const failure_replay_options& options_;
    const reductions& reductions_;
    nearby_scope scope_;
    work_budget budget_;
    metered_runner trials_;
    std::uint64_t first_work_ = 0;
    std::vector<form> forms_;
    bool is_as_stored_ = true;  // the trials are those of the first form
    trial_report last_survey_;
    assertion_counts assertions_;
    excuse_counts excuses_;
    std::vector<std::pair<schedule, trial_report>> other_failures_;
    std::optional<violation> inconclusive_;
};

}  // namespace
}  // namespace detail

bool has_skipped_failure(const trial_report& report, const violation& stored,
                         const std::vector<violation>& skipped) {
    const auto is_same = [&](const violation& it) {
        return same_failure(report.violation.value(), it);
    };
    return report.verdict == verdict::violated && !is_same(stored) &&
           std::ranges::any_of(skipped, is_same);
}

failure_replay replay_failure(const application& app, const stored_failure& stored, runner& trials,
                              const failure_replay_options& options) {
    return detail::failure_search(app, stored, trials, options).run();
}

}  // namespace partita
