#include "candidates.hpp"

#include <algorithm>
#include <iterator>
#include <span>
#include <variant>

#include <engine/editing/schedule_parts.hpp>
#include <partita/faults/fault.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/faults/weaken.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>

namespace partita::detail {
namespace {

constexpr std::size_t events_tried_max = 200;  // events tried per replaced time

/// Returns the labels of lost (`drop`) or delayed (`delay`) messages, in trace order.
std::vector<std::string> messages_of(event_kind kind, const trace& events) {
    std::vector<std::string> labels;
    for (const traced_event& each : events.events()) {
        if (each.kind != kind || each.ordinal == 0 || each.type == nullptr) continue;
        labels.push_back(message_label(each));
    }
    return labels;
}

/// Whether both sites are at the same place of messages with the same ends and channel.
bool is_same_lane(const site_parts& one, const site_parts& other) {
    const auto first = one.message();
    const auto second = other.message();
    return first && second && first->place == second->place && first->source == second->source &&
           first->destination == second->destination && one.channel() == other.channel();
}

/// Whether the plan allows all kinds of fault in the schedule.
bool fits_plan(const fault_plan& plan, const schedule& input) {
    const auto ends_node = [](fault_kind it) { return row_of(it).impact == node_impact::ends; };
    const bool allows_ends = std::ranges::any_of(
        all_fault_kinds(), [&](fault_kind it) { return ends_node(it) && plan.allows(it); });
    for (const step& each : input.steps) {
        const auto* const fault = std::get_if<fault_step>(&each);
        if (fault == nullptr) continue;
        const auto spec = parse_fault(*fault);
        // `restart` is parsed as the end of a crash, but follows any fault that ends a node.
        if (spec && spec->ends && ends_node(spec->kind) && allows_ends) continue;
        if (spec && !plan.allows(spec->kind)) return false;
    }
    return std::ranges::all_of(input.deviations, [&](const deviation& each) {
        const auto action = parse_action(each);
        return action && plan.allows(action->kind);
    });
}

}  // namespace

std::vector<schedule> with_weaker_faults(const schedule& failing, const trace& events) {
    return weaker(failing, messages_of(event_kind::drop, events),
                  messages_of(event_kind::delay, events));
}

void add_faults_at_events(const schedule& failing, const label_list& sites,
                          std::vector<schedule>& output) {
    for (std::size_t index = 0; index < failing.steps.size(); ++index) {
        const auto* const fault = std::get_if<fault_step>(&failing.steps[index]);
        if (fault == nullptr || (fault->name != "crash" && fault->name != "pause")) continue;
        const bool pauses = fault->name == "pause";
        schedule candidate = failing;
        const auto first = iterator_at(candidate.steps, index);
        const auto last = std::find(first, candidate.steps.end(), step{end(*fault)});
        const duration time = longest_wait({{}, {first, last}, {}});
        if (pauses ? time == duration{0} : last == candidate.steps.end()) continue;
        if (last != candidate.steps.end()) candidate.steps.erase(last);
        candidate.steps.erase(first);
        const site_place place = pauses ? site_place::node : site_place::moment;
        std::size_t budget = events_tried_max;
        for (const std::string_view label : sites) {
            const site_parts site(label);
            if (site.node() != fault->arguments.front() ||
                (pauses && site.relation() != site_relation::at) || !is_site_of(place, label))
                continue;
            if (budget-- == 0) break;
            output.emplace_back(candidate).deviations.push_back(
                pauses ? deviation{"pause", site_label(label), {"for", to_text(time)}}
                       : deviation{"restart", site_label(label), {}});
        }
    }
}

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
        for (const std::string_view event : events_after(late.site.text(), sites)) {
            if (budget-- == 0) break;
            // A message cannot wait for a later one in its own lane.
            if (overtaken || !is_same_lane(site_parts(event), late.site.parts())) wait_for(event);
        }
        wait_for("quiet");
    }
}

void add_without_commands(const schedule& failing, std::vector<schedule>& output) {
    constexpr std::uint64_t ordinals_max = 16;
    constexpr std::size_t variants_max = 64;
    std::vector<schedule> variants{failing};
    for (std::size_t target = 0; target < failing.deviations.size(); ++target) {
        const site_parts site = failing.deviations[target].site.parts();
        const std::uint64_t ordinal = site.ordinal();
        if (ordinal > ordinals_max || variants.size() * ordinal > variants_max) continue;
        for (std::size_t index = variants.size(); index-- > 0;) {
            for (std::uint64_t each = 1; each < ordinal; ++each) {
                variants.push_back(variants[index]);
                variants.back().deviations[target].site = site_label(site.with_ordinal(each));
            }
        }
    }
    for (std::size_t index = 0; index < failing.steps.size(); ++index) {
        if (!std::holds_alternative<command>(failing.steps[index])) continue;
        for (auto each = variants.begin() + 1; each != variants.end(); ++each) {
            std::vector<step>& steps = output.emplace_back(*each).steps;
            steps.erase(iterator_at(steps, index));
        }
    }
}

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

void keep_within(const std::optional<fault_plan>& plan, const schedule& failing,
                 std::vector<schedule>& candidates) {
    if (!plan || !fits_plan(*plan, failing)) return;
    std::erase_if(candidates, [&](const schedule& it) { return !fits_plan(*plan, it); });
}

bool has_drawn_jitter(const schedule& input, const parameter_names& fixed) {
    const auto& parameters = input.application.parameters;
    return !fixed.contains("latency") && parameters.contains("latency") &&
           parameters.at("latency") == jittering_latency;
}

std::vector<schedule> reductions_in_other_worlds(const schedule& failing,
                                                 const parameter_names& fixed) {
    constexpr std::size_t steps_min = 5;
    constexpr int worlds = 192;
    if (fixed.contains("seed")) return {};
    std::vector<schedule> shorter;
    for (std::size_t index = 0; index < failing.steps.size(); ++index) {
        const auto* const fault = std::get_if<fault_step>(&failing.steps[index]);
        const auto spec = fault == nullptr ? result<read_fault>{} : parse_fault(*fault);
        const bool is_command = std::holds_alternative<command>(failing.steps[index]);
        if (!is_command && (fault == nullptr || !spec || spec->ends)) continue;
        std::vector<step>& steps = shorter.emplace_back(failing).steps;
        const auto first = iterator_at(steps, index);
        const auto last =
            is_command ? steps.end() : std::find(std::next(first), steps.end(), step{end(*fault)});
        if (last != steps.end()) steps.erase(last);
        steps.erase(first);
    }
    if (shorter.size() <= steps_min) return {};
    std::vector<schedule> candidates;
    for (schedule& each : shorter) {
        if (has_drawn_jitter(each, fixed)) each.application.parameters.erase("latency");
        for (int seed = 0; seed < worlds; ++seed) {
            each.application.parameters["seed"] = std::to_string(seed);
            candidates.push_back(each);
        }
    }
    return candidates;
}

std::uint64_t shrink_work_for(const trial_report& report, std::uint64_t usual) {
    constexpr std::uint64_t trials_min = 24;
    return std::max(usual, trials_min * report.work);
}

}  // namespace partita::detail
