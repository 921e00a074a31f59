#include <partita/trials/explore.hpp>

#include <algorithm>
#include <iterator>
#include <span>
#include <stdexcept>
#include <variant>

#include <partita/faults/fault.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/faults/weaken.hpp>
#include <partita/text/digest_table.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/neighbourhood.hpp>
#include <partita/trials/printed_history.hpp>
#include <partita/trials/run.hpp>

#include "generate.hpp"
#include "stalls/stall_generator.hpp"

namespace partita {
namespace {

/// Feedback takes effect only between batches, and batches have a fixed size, so the generated
/// schedules do not depend on parallelism.
constexpr std::uint64_t batch_trials = 64;

bool is_inconclusive_by(std::string_view property, const trial_report& report) {
    return report.verdict == verdict::inconclusive && report.violation &&
           report.violation->property == property;
}

std::vector<trial_request> requests_for(const std::vector<schedule>& schedules, wanted contents) {
    std::vector<trial_request> requests;
    requests.reserve(schedules.size());
    for (const schedule& each : schedules) requests.push_back({&each, {}, contents});
    return requests;
}

class random_search {
   public:
    random_search(const application& application, const application_reference& reference,
                  const fault_plan& plan, const explore_options& options, runner& trials,
                  const progress_function& progress)
        : bounds_are_findings_(application.bounds_are_findings),
          options_(options),
          trials_(trials),
          progress_(progress),
          undisturbed_(options.base.value_or(undisturbed(application, reference.parameters))),
          generator_(application, reference, plan,
                     {options.seed, options.commands_max, options.base ? &undisturbed_ : nullptr}) {
        outcome_.occurred.assign(application.occurrences.size(), 0);
        outcome_.commands.resize(application.commands.size());
        if (application.runs_programs && plan.allows(fault_kind::stall))
            stalls_.emplace(application, undisturbed_, plan, options.seed);
    }

    /// Returns partial results if the runner is interrupted.
    explore_outcome run() {
        // The undisturbed schedule runs first: it discovers the sites, and may itself fail.
        std::vector<schedule> batch{undisturbed_};
        wanted contents = stalls_ ? wanted::survey : wanted::tally;
        try {
            while (!try_all(batch, contents) && outcome_.trials < options_.trials_max) {
                std::optional<schedule> survey = stalls_ ? stalls_->next_survey() : std::nullopt;
                contents = survey ? wanted::survey : wanted::tally;
                batch.resize(
                    survey ? 1 : std::min(options_.trials_max - outcome_.trials, batch_trials));
                for (schedule& each : batch) {
                    each = survey ? *survey : draw();
                    for (const auto& [name, value] : amendments_)
                        each.application.parameters[name] = value;
                }
            }
        } catch (const interrupted&) {
            outcome_.interrupted = true;
        }
        if (stalls_) outcome_.stalls = stalls_->coverage();
        return std::move(outcome_);
    }

   private:
    schedule draw() {
        if (!stalls_ || !stalls_->is_turn()) return generator_.draw();
        schedule draft = stalls_->combines() ? generator_.draw() : undisturbed_;
        stalls_->add_stalls(draft);
        return draft;
    }

    /// Returns true if a trial failed. The first failure ends the search.
    bool try_all(const std::vector<schedule>& batch, wanted contents) {
        const std::uint64_t old_trials = outcome_.trials;
        trials_.run(requests_for(batch, contents),
                    [&](std::size_t index, const trial_report& report) {
                        if (!outcome_.found) take_report(batch[index], report);
                    });
        // A runner that reports no trial has ended the search.
        return outcome_.found || outcome_.trials == old_trials || is_hopeless_;
    }

    void take_report(const schedule& input, const trial_report& report) {
        count(report);
        if (stalls_) stalls_->learn(input, report);
        for (const auto& [name, value] : report.amendments) amendments_[name] = value;
        if (generator_.learn(input, report)) outcome_.last_fresh = outcome_.trials;
        outcome_.behaviours = generator_.behaviours();
        outcome_.overlap_violation = generator_.overlap_violation();
        if (progress_) progress_({outcome_.trials, options_.trials_max, 0, 0});
        const bool is_inconclusive = report.verdict == verdict::inconclusive;
        // A bound reached because of a long generated wait is not the application's fault.
        if (is_inconclusive && (bounds_are_findings_ || is_inconclusive_by("bounds", report)) &&
            !options_.base && detail::longest_wait(input) >= long_wait) {
            ++outcome_.abandoned;
            return;
        }
        if (generator_.is_discarded(report)) return;
        update_maxima(report.tally);
        if (is_inconclusive && ++outcome_.inconclusive == 1)
            outcome_.first_inconclusive.emplace(input, report);
        is_hopeless_ = outcome_.trials == 1 && (is_inconclusive_by(setup_property, report) ||
                                                is_inconclusive_by(workload_property, report));
        const bool is_finding = report.verdict == verdict::violated ||
                                (bounds_are_findings_ && is_inconclusive_by("bounds", report));
        if (!is_finding) return;
        outcome_.found = with_named_events(input, report);
        outcome_.report = report;
        // Report it now: the rest of the batch may be interrupted.
        if (options_.found) options_.found(*outcome_.found, *outcome_.report);
    }

    void count(const trial_report& report) {
        ++outcome_.trials;
        outcome_.digest = mix_bits(outcome_.digest ^ report.trace_hash);
        if (traces_.insert(report.trace_hash).fresh) ++outcome_.executions;
        for (std::size_t index = 0; index < outcome_.occurred.size(); ++index)
            outcome_.occurred[index] += report.occurred >> index & 1;
        for (std::size_t index = 0; index < outcome_.effects.size(); ++index)
            outcome_.effects[index] += report.tally.effects[index];
        add_operations(outcome_.operations, report.tally.operations);
        for (std::size_t index = 0; index < report.tally.commands.size(); ++index) {
            for (std::size_t kind = 0; kind < 3; ++kind)
                outcome_.commands[index][kind] += report.tally.commands[index][kind];
        }
    }

    void update_maxima(const trial_tally& tally) {
        trial_tally& maxima = outcome_.most;
        maxima.time = std::max(maxima.time, tally.time);
        maxima.clients = std::max(maxima.clients, tally.clients);
        maxima.kinds |= tally.kinds;
        maxima.crashed_after |= tally.crashed_after;
        maxima.waited_for |= tally.waited_for;
    }

    bool bounds_are_findings_;
    bool is_hopeless_ = false;  // the set-up or the clients of the undisturbed trial have failed
    explore_options options_;
    runner& trials_;
    const progress_function& progress_;
    schedule undisturbed_;
    detail::schedule_generator generator_;
    std::optional<detail::stall_generator> stalls_;
    std::map<std::string, std::string> amendments_;  // later trials need not find them again
    digest_table<std::monostate> traces_;
    explore_outcome outcome_;
};

// ---- candidates for a shrink ----

/// Returns the labels of lost (`drop`) or delayed (`delay`) messages, in trace order.
std::vector<std::string> messages_of(event_kind kind, const trace& events) {
    std::vector<std::string> labels;
    for (const traced_event& each : events.events()) {
        if (each.kind != kind || each.ordinal == 0 || each.type == nullptr) continue;
        labels.push_back(message_label(each));
    }
    return labels;
}

/// Returns the first candidate that fails with the expected violation.
std::optional<schedule> first_failing(const std::vector<schedule>& candidates,
                                      const violation& expected, runner& trials) {
    const std::vector<trial_request> requests = requests_for(candidates, wanted::sites);
    std::optional<schedule> match;
    trials.run(requests, [&](std::size_t index, const trial_report& report) {
        if (!match && report.violation && same_failure(*report.violation, expected))
            match = with_named_events(candidates[index], report);
    });
    return match;
}

bool has_jitter(const schedule& input) {
    const auto& parameters = input.application.parameters;
    return parameters.contains("latency") && parameters.at("latency") == detail::jittering_latency;
}

/// Whether the plan allows all kinds of fault in the schedule.
bool fits_plan(const fault_plan& plan, const schedule& input) {
    for (const step& each : input.steps) {
        const auto* const fault = std::get_if<fault_step>(&each);
        if (fault == nullptr) continue;
        const auto spec = parse_fault(*fault);
        // `restart` belongs to the kind crash, but also ends a kill or a stop.
        if (spec && spec->ends && spec->kind == fault_kind::crash &&
            (plan.allows(fault_kind::kill) || plan.allows(fault_kind::stop)))
            continue;
        if (spec && !plan.allows(spec->kind)) return false;
    }
    return std::ranges::all_of(input.deviations, [&](const deviation& each) {
        const auto action = parse_action(each);
        return action && plan.allows(action->kind);
    });
}

/// A system that should survive a power loss should also survive a kill.
fault_plan with_milder_kinds(fault_plan plan) {
    if (plan.allows(fault_kind::crash)) (void)plan.allow(fault_kind::kill);
    if (plan.allows(fault_kind::pause)) (void)plan.allow(fault_kind::freeze);
    return plan;
}

/// Adds variants without one command and with lower ordinals in the deviations, because the
/// ordinals also counted that command's messages and writes.
void add_without_commands(const schedule& failing, std::vector<schedule>& output) {
    constexpr std::uint64_t ordinals_max = 16;
    constexpr std::size_t variants_max = 64;
    std::vector<schedule> variants{failing};
    for (std::size_t target = 0; target < failing.deviations.size(); ++target) {
        const std::string& label = failing.deviations[target].site.text();
        const std::size_t sign = label.rfind('#');
        const auto ordinal = parse_number<std::uint64_t>(label.substr(sign + 1), 2, ordinals_max);
        if (!ordinal || variants.size() * *ordinal > variants_max) continue;
        for (std::size_t index = variants.size(); index-- > 0;) {
            for (std::uint64_t each = 1; each < *ordinal; ++each) {
                variants.push_back(variants[index]);
                variants.back().deviations[target].site =
                    site_label(label.substr(0, sign + 1) + std::to_string(each));
            }
        }
    }
    for (std::size_t index = 0; index < failing.steps.size(); ++index) {
        if (!std::holds_alternative<command>(failing.steps[index])) continue;
        for (auto each = variants.begin() + 1; each != variants.end(); ++each) {
            std::vector<step>& steps = output.emplace_back(*each).steps;
            steps.erase(detail::iterator_at(steps, index));
        }
    }
}

/// Adds variants that replace the last steps with a wait: they may only have let time pass.
void add_final_waits(const schedule& failing, std::vector<schedule>& output) {
    using namespace std::chrono_literals;
    for (std::size_t length = failing.steps.size(); length-- > 0;) {
        const auto rest = std::span(failing.steps).subspan(length);
        if (std::holds_alternative<wait_step>(rest.front()) && rest.size() == 1) continue;
        for (const duration delay : {1s, 5s}) {
            std::vector<step>& steps = output.emplace_back(failing).steps;
            steps.resize(length);
            steps.emplace_back(wait_step{delay});
        }
    }
}

constexpr std::size_t events_tried_max = 200;  // events tried per replaced time

/// Adds variants that restart or pause at an event instead of between steps. This can make steps
/// that only let time pass unnecessary.
void add_faults_at_events(const schedule& failing, const label_list& sites,
                          std::vector<schedule>& output) {
    for (std::size_t index = 0; index < failing.steps.size(); ++index) {
        const auto* const fault = std::get_if<fault_step>(&failing.steps[index]);
        if (fault == nullptr || (fault->name != "crash" && fault->name != "pause")) continue;
        const bool pauses = fault->name == "pause";
        schedule candidate = failing;
        const auto first = detail::iterator_at(candidate.steps, index);
        const auto last = std::find(first, candidate.steps.end(), step{end(*fault)});
        const duration time = detail::longest_wait({{}, {first, last}, {}});
        if (pauses ? time == duration{0} : last == candidate.steps.end()) continue;
        if (last != candidate.steps.end()) candidate.steps.erase(last);
        candidate.steps.erase(first);
        const std::string prefix = fault->arguments.front() + (pauses ? " at " : " ");
        const site_place place = pauses ? site_place::node : site_place::moment;
        std::size_t budget = events_tried_max;
        for (const std::string_view label : sites) {
            if (!label.starts_with(prefix) || !is_site_of(place, label)) continue;
            if (budget-- == 0) break;
            output.emplace_back(candidate).deviations.push_back(
                pauses ? deviation{"pause", site_label(label), {"for", to_text(time)}}
                       : deviation{"restart", site_label(label), {}});
        }
    }
}

/// Adds variants in which a message waits for an event instead of a duration.
void add_waits_for_events(const schedule& failing, const label_list& sites,
                          std::vector<schedule>& output) {
    for (std::size_t index = 0; index < failing.deviations.size(); ++index) {
        const deviation& late = failing.deviations[index];
        const bool overtaken = late.action == "reorder";
        if ((!overtaken && late.action != "delay") || late.arguments.front() != "by") continue;
        const auto wait_for = [&](std::string_view event) {
            std::vector<std::string> arguments = words_in(event);
            arguments.insert(arguments.begin(), "until");
            output.push_back(failing);
            output.back().deviations[index] = {overtaken ? "reorder" : "hold", late.site,
                                               std::move(arguments)};
        };
        std::size_t budget = events_tried_max;
        for (const std::string_view event : detail::events_after(late.site.text(), sites)) {
            if (budget-- == 0) break;
            // A message cannot wait for a later one in its own lane.
            const auto lane = [](std::string_view label) {
                return label.substr(0, label.rfind(' ', label.rfind(' ') - 1));
            };
            if (overtaken || lane(event) != lane(late.site.text())) wait_for(event);
        }
        wait_for("quiet");
    }
}

}  // namespace

explore_outcome explore(const application& application, const application_reference& reference,
                        const fault_plan& plan, const explore_options& options, runner& trials,
                        const progress_function& progress) {
    const auto config = settings_of(application, reference);
    if (!config) throw std::invalid_argument(config.error().message);
    if (plan.allows(fault_kind::overlay_change) && config->is("overlay", "none"))
        throw std::invalid_argument(
            "the fault plan changes overlays, but the nodes have no overlay");
    return random_search(application, reference, plan, options, trials, progress).run();
}

explore_outcome explore(const application& application, const application_reference& reference,
                        const fault_plan& plan, const explore_options& options) {
    local_runner trials(application);
    return explore(application, reference, plan, options, trials);
}

schedule steadied(const schedule& failing, runner& trials, const fault_plan* plan) {
    const auto& parameters = failing.application.parameters;
    const bool jitters = has_jitter(failing);
    if (!jitters && !parameters.contains("seed")) return failing;
    const trial_report report = trials.run_one({&failing, {}, wanted::sites});
    if (!report.violation) return failing;
    const auto without = [&](std::initializer_list<const char*> names) {
        schedule candidate = failing;
        for (const char* each : names) candidate.application.parameters.erase(each);
        return candidate;
    };
    std::vector<schedule> plain{without({"seed"})};
    if (jitters) plain = {without({"latency", "seed"})};
    if (jitters && parameters.contains("seed")) plain.push_back(without({"latency"}));
    if (auto match = first_failing(plain, *report.violation, trials)) return *match;
    if (!jitters || (plan != nullptr && !plan->reverses(fault_kind::order))) return failing;
    // Delay one message past the next event of its destination.
    std::vector<schedule> late;
    for (const std::string_view label : report.sites) {
        if (!is_site_of(site_place::arriving, label)) continue;
        for (const schedule& each : plain) {
            late.push_back(each);
            late.back().deviations.push_back({"hold", site_label(label), {"past", "1"}});
        }
    }
    return first_failing(late, *report.violation, trials).value_or(failing);
}

std::vector<schedule> less_in_other_worlds(const schedule& failing) {
    constexpr std::size_t steps_min = 5;
    constexpr int worlds = 192;
    std::vector<schedule> reductions;
    for (std::size_t index = 0; index < failing.steps.size(); ++index) {
        const auto* const fault = std::get_if<fault_step>(&failing.steps[index]);
        const auto spec = fault == nullptr ? result<read_fault>{} : parse_fault(*fault);
        const bool is_command = std::holds_alternative<command>(failing.steps[index]);
        if (!is_command && (fault == nullptr || !spec || spec->ends)) continue;
        std::vector<step>& steps = reductions.emplace_back(failing).steps;
        const auto first = detail::iterator_at(steps, index);
        const auto last =
            is_command ? steps.end() : std::find(std::next(first), steps.end(), step{end(*fault)});
        if (last != steps.end()) steps.erase(last);
        steps.erase(first);
    }
    if (reductions.size() <= steps_min) return {};
    std::vector<schedule> candidates;
    for (schedule& each : reductions) {
        if (has_jitter(each)) each.application.parameters.erase("latency");
        for (int seed = 0; seed < worlds; ++seed) {
            each.application.parameters["seed"] = std::to_string(seed);
            candidates.push_back(each);
        }
    }
    return candidates;
}

reduction_function weakenings(const application& application, std::optional<fault_plan> plan) {
    if (plan && application.runs_programs) plan = with_milder_kinds(std::move(*plan));
    return [&application, plan = std::move(plan)](const schedule& failing) {
        const trace_detail detail =
            application.has_slow_trials ? trace_detail::full : trace_detail::events;
        const outcome report = run(application, failing, {.detail = detail});
        std::vector<schedule> candidates =
            weaker(failing, messages_of(event_kind::drop, report.trace),
                   messages_of(event_kind::delay, report.trace));
        if (application.runs_programs) {
            const std::vector<schedule> milder = milder_for_programs(failing, report.sites);
            candidates.insert(candidates.begin(), milder.begin(), milder.end());
        }
        if (application.has_slow_trials) {
            const std::vector<schedule> anchored =
                with_anchored_faults(application, failing, report);
            candidates.insert(candidates.end(), anchored.begin(), anchored.end());
        }
        add_faults_at_events(failing, report.sites, candidates);
        add_waits_for_events(failing, report.sites, candidates);
        add_without_commands(failing, candidates);
        add_final_waits(failing, candidates);
        if (plan && fits_plan(*plan, failing))
            std::erase_if(candidates,
                          [&](const schedule& each) { return !fits_plan(*plan, each); });
        return candidates;
    };
}

}  // namespace partita
