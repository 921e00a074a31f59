// The candidates with which a counterexample is shrunk, and the stages of a whole shrink.

#include <partita/trials/shrinking.hpp>

#include <algorithm>
#include <iterator>
#include <memory>
#include <span>
#include <variant>

#include <partita/faults/fault.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/faults/weaken.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/causes.hpp>
#include <partita/trials/neighbourhood.hpp>
#include <partita/trials/run.hpp>

#include "actors/generate.hpp"

namespace partita {
namespace {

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
    std::vector<trial_request> requests;
    requests.reserve(candidates.size());
    for (const schedule& each : candidates) requests.push_back({&each, {}, wanted::sites});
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
    return [&application, plan = std::move(plan),
            space = std::make_shared<workspace>()](const schedule& failing) {
        const trace_detail detail =
            application.has_slow_trials ? trace_detail::full : trace_detail::events;
        const outcome report = run(application, failing, {.detail = detail}, *space);
        std::vector<schedule> candidates =
            weaker(failing, messages_of(event_kind::drop, report.trace),
                   messages_of(event_kind::delay, report.trace));
        if (application.runs_programs) {
            const std::vector<schedule> milder = milder_for_programs(failing, report.sites);
            candidates.insert(candidates.begin(), milder.begin(), milder.end());
        }
        if (application.has_slow_trials) {
            const std::vector<schedule> anchored =
                with_anchored_faults(application, failing, report, *space);
            candidates.insert(candidates.end(), anchored.begin(), anchored.end());
        }
        // These are hundreds, and the anchors above serve the same purpose.
        if (!application.has_slow_trials || !application.runs_programs) {
            add_faults_at_events(failing, report.sites, candidates);
            add_waits_for_events(failing, report.sites, candidates);
            add_without_commands(failing, candidates);
        }
        add_final_waits(failing, candidates);
        if (plan && fits_plan(*plan, failing))
            std::erase_if(candidates,
                          [&](const schedule& each) { return !fits_plan(*plan, each); });
        return candidates;
    };
}

shrink_options usual_shrink_options(const application& application, const schedule& failing,
                                    const trial_report& report, std::optional<fault_plan> plan) {
    // Each is about half a minute. A failure with many stalls needs many short trials.
    constexpr std::uint64_t actors_work = 200'000'000;
    constexpr std::uint64_t programs_work = 16'000'000;
    constexpr std::uint64_t stalls_work = 64'000'000;
    constexpr std::uint64_t trials_min = 24;
    constexpr std::uint64_t short_trial_work = 250'000;
    const bool has_short_stalls = stall_count(failing) != 0 && report.work <= short_trial_work;
    const std::uint64_t work = !application.has_slow_trials ? actors_work
                               : has_short_stalls           ? stalls_work
                                                            : programs_work;
    shrink_options options;
    options.work_max = std::max(work, trials_min * report.work);
    options.weaken = weakenings(application, std::move(plan));
    if (!application.has_slow_trials) options.last_resort = less_in_other_worlds;
    if (application.runs_programs) {
        options.keeps_cause = [&application](const failing_schedule& smallest,
                                             const failing_schedule& candidate) {
            return keeps_cause(application, smallest, candidate);
        };
    }
    return options;
}

}  // namespace partita
