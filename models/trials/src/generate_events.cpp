// Random schedules that put faults between the events of an earlier trial.

#include <algorithm>
#include <utility>

#include <partita/runtime/channel_options.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/text/list.hpp>

#include "generate.hpp"

namespace partita::detail {

std::vector<std::string_view> events_after(std::string_view message, const label_list& sites) {
    const std::string target = words_in(message)[2];
    const std::string arrival_prefix = "-> " + target + " ";
    const std::string timer_prefix = target + " at timer ";
    std::vector<std::string_view> events;
    bool is_sent = false;
    for (const std::string_view label : sites) {
        const bool is_later = std::exchange(is_sent, is_sent || label == message);
        const bool is_message = is_site_of(site_place::arriving, label) &&
                                label.substr(label.find(' ') + 1).starts_with(arrival_prefix);
        if (is_later && (is_message || label.starts_with(timer_prefix))) events.push_back(label);
    }
    return events;
}

duration longest_wait(const schedule& input) {
    duration longest{0};
    for (const step& each : input.steps) {
        if (const auto* const wait = std::get_if<wait_step>(&each))
            longest = std::max<duration>(longest, wait->duration);
    }
    return longest;
}

/// Two or three commands at the same time, different ones on different nodes where possible.
schedule schedule_generator::draw_concurrent() {
    schedule result{reference_, {}, {}};
    std::vector<node_id> nodes = nodes_;
    std::vector<const command_definition*> commands = commands_;
    random_.shuffle(nodes);
    random_.shuffle(commands);
    const std::size_t count = clients_ > 2 && random_.chance(1, 3) ? 3 : 2;
    for (std::size_t each = 0; each < count; ++each) {
        in_use_ = {commands[each % commands.size()]};
        result.steps.emplace_back(draw_command_at(nodes[each % nodes.size()]));
    }
    return result;
}

/// After the default workload, cuts off half of the nodes, with commands, until the others have had
/// time to fail over.
schedule schedule_generator::draw_split() {
    schedule result = undisturbed(application_, reference_.parameters);
    std::vector<node_id> nodes = nodes_;
    random_.shuffle(nodes);
    const std::size_t half = nodes.size() / 2;
    std::string groups = "{";
    for (std::size_t index = 0; index < nodes.size(); ++index)
        groups += (index == half ? " } { " : " ") + nodes[index].name();
    const fault_step split{"partition", words_in(groups + " }")};
    result.steps.emplace_back(split);
    for (int left = 3; left > 0; --left)
        result.steps.emplace_back(draw_command_at(nodes[random_.below(half)]));
    const std::int64_t election_ms = latencies_ms_.at(0);
    result.steps.emplace_back(
        wait_step{std::chrono::milliseconds(random_.between(2 * election_ms, 4 * election_ms))});
    if (random_.chance(1, 2)) result.steps.emplace_back(draw_command_at(nodes.back()));
    result.steps.emplace_back(end(split));
    return result;
}

/// A contest in which most messages for several nodes reach one of them late or never. A quorum
/// hides each of these faults alone.
schedule schedule_generator::draw_network_faults(const tried_schedule& origin) {
    constexpr std::size_t broadcasts_max = 24;
    constexpr std::size_t later_max = 4;
    const std::string membership = " on " + std::string(membership_channel.name) + " ";
    const auto is_of_application = [&](std::string_view label) {
        return is_site_of(site_place::leaving, label) &&
               label.find("monitor_request #") == label.npos &&
               (plan_.membership || label.find(membership) == label.npos);
    };
    std::map<std::vector<std::string>, std::vector<std::string_view>> broadcasts;
    for (const std::string_view label : origin.sites) {
        if (broadcasts.size() == broadcasts_max) break;
        if (!is_of_application(label)) continue;
        std::vector<std::string> words = words_in(label);
        words[2].clear();  // the destination
        broadcasts[words].push_back(label);
    }
    schedule result = origin.schedule;
    for (const auto& [words, labels] : broadcasts) {
        if (!random_.chance(labels.size() > 1 ? 10 : 1, 12)) continue;
        const std::string_view label = pick(labels, random_);
        std::vector<std::string_view> later = events_after(label, origin.sites);
        std::erase_if(later, std::not_fn(is_of_application));
        later.resize(std::min(later.size(), later_max));
        const bool overtaken = plan_.reverses(fault_kind::reordering);
        if (!later.empty() && (overtaken || plan_.reverses(fault_kind::order)) &&
            random_.chance(1, 2)) {
            result.deviations.push_back({overtaken ? "reorder" : "hold", site_label(label),
                                         words_in("until " + std::string(pick(later, random_)))});
        } else if (plan_.allows(fault_kind::omission)) {
            result.deviations.push_back({"omit", site_label(label), {}});
        }
    }
    return result;
}

/// Draws a workload without faults, as a base for draw_between_events(). It sometimes includes a
/// long wait, to reach behaviour that starts only after hours.
schedule schedule_generator::draw_fault_free() {
    if (clients_ > 1 && random_.chance(1, 4)) return draw_concurrent();
    schedule draft{reference_, {}, {}};
    if (random_.chance(1, 2)) vary_world(draft.application.parameters);
    if (random_.chance(1, 4)) draft.steps = undisturbed(application_, reference_.parameters).steps;
    for (std::uint64_t left = 1 + random_.below(4); left > 0; --left) {
        draft.steps.emplace_back(*draw_command());
        if (random_.chance(1, 4)) draft.steps.push_back(draw_wait());
    }
    if (long_wait_ >= long_wait && random_.chance(1, 4)) {
        duration time = long_wait_;
        while (time / 10 >= long_wait && random_.chance(1, 2)) time /= 10;
        const auto index = static_cast<std::ptrdiff_t>(random_.below(draft.steps.size() + 1));
        // No command takes that long.
        draft.steps.insert(draft.steps.begin() + index, {await_step{}, wait_step{time}});
    }
    return draft;
}

/// Adds a few deviations at events of an earlier trial, which may already have faults.
schedule schedule_generator::draw_between_events() {
    const bool extends = !novel_.all.empty() && random_.chance(1, 4);
    const tried_schedule& origin = pick(extends ? novel_.all : fault_free_.all, random_);
    schedule draft = origin.schedule;
    // Prefer crashes and late messages, which apply to every node.
    kind_list kinds;
    for (const fault_kind each :
         {fault_kind::crash, fault_kind::writeback, fault_kind::order, fault_kind::reordering})
        if (plan_.allows(each)) kinds.push_back(each);
    for (std::uint64_t left = 1 + random_.below(1 + random_.below(4)); left > 0; --left)
        add_deviation(kinds.empty() || random_.chance(1, 4) ? draw_kinds() : kinds, origin, draft);
    return draft;
}

/// The plan bounds only what is added: while that is filtered, an `await` stands for each step of
/// the base.
schedule schedule_generator::draw_around_base() {
    const tried_schedule& origin =
        pick(novel_.all.empty() || random_.chance(1, 2) ? recent_.all : novel_.all, random_);
    schedule result = origin.schedule;
    result.steps.assign(base_->steps.size(), await_step{});
    time_scale_ms_ = 0;
    if (random_.chance(1, 4)) {
        result.application = reference_;
        result.deviations = draw_network_faults(recent_.all.front()).deviations;
    } else {
        const kind_list kinds = draw_kinds();
        if (random_.chance(1, 4)) vary_world(result.application.parameters);
        for (std::uint64_t left = 1 + random_.below(3); left > 0; --left) {
            if (random_.chance(2, 3)) {
                add_deviation(kinds, origin, result);
            } else {
                add_lasting_fault(kinds, result);
                if (random_.chance(1, 2)) insert(result, draw_wait());
            }
        }
    }
    std::erase_if(result.deviations, [&](const deviation& it) {
        return std::ranges::count(base_->deviations, it.site, &deviation::site) != 0;
    });
    result = restrict_to_plan(application_, plan_, {}, std::move(result));
    auto next = base_->steps.begin();
    for (step& each : result.steps) {
        if (std::holds_alternative<await_step>(each)) each = *next++;
    }
    result.deviations.insert(result.deviations.end(), base_->deviations.begin(),
                             base_->deviations.end());
    return canonical(std::move(result));
}

}  // namespace partita::detail
