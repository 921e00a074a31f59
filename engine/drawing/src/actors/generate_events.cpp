// Random schedules that vary an earlier trial, and the trials that they start from.

#include <algorithm>
#include <tuple>
#include <utility>

#include <partita/faults/kind.hpp>
#include <partita/runtime/channel_options.hpp>
#include <partita/text/list.hpp>

#include "generate.hpp"

namespace partita::detail {
namespace {

/// Picks a label that satisfies `is_wanted`. The message type or file is picked first, so a rare
/// type is as likely as a heartbeat.
template <typename Labels, typename Wanted>
std::optional<std::string_view> draw_label(const Labels& labels, random_source& random,
                                           const Wanted& is_wanted) {
    std::vector<std::pair<std::string_view, std::vector<std::string_view>>> types;
    for (const std::string_view label : labels) {
        const site_parts site(label);
        if (!is_wanted(site)) continue;
        const std::string_view type = site.type();
        const auto match =
            std::ranges::find_if(types, [&](const auto& each) { return each.first == type; });
        auto& bucket = match == types.end() ? types.emplace_back(type, 0).second : match->second;
        bucket.push_back(label);
    }
    if (types.empty()) return std::nullopt;
    return pick(pick(types, random).second, random);
}

/// Returns the first object that a command names; see names_object().
std::string first_object(const schedule& input) {
    for (const step& each : input.steps) {
        const auto* const request = std::get_if<command>(&each);
        if (request != nullptr && names_object(*request)) return request->arguments.front();
    }
    return {};
}

std::size_t size_of(const schedule& input) { return input.steps.size() + input.deviations.size(); }

}  // namespace

deviation draw_deviation_at(std::string_view site, site_action action, const label_list& sites,
                            random_source& random) {
    if (action.form->argument == fault_word::event) {
        const auto event =
            draw_label(events_after(site, sites), random, [](const site_parts&) { return true; });
        const bool is_quiet = !event || actor_odds.every_draw.held_until_quiet.draw(random);
        action.arguments.text = is_quiet ? "quiet" : std::string(*event);
    }
    if (action.form->waits() && action.form->argument == fault_word::bit)
        action.arguments.bit = 1 + random.below(std::uint64_t{1} << random.below(4));
    return {std::string(action.form->verb), site_label(site), words_of(action)};
}

/// Two or three commands at the same time, different ones on different nodes where possible.
schedule schedule_generator::draw_concurrent() {
    schedule result{reference_, {}, {}};
    const std::vector<node_id> nodes = shuffled_nodes();
    std::vector<const command_definition*> commands = commands_;
    random_.shuffle(commands);
    const std::size_t count = clients_ > 2 && happens(actor_odds.no_faults.third_client) ? 3 : 2;
    for (std::size_t each = 0; each < count; ++each) {
        in_use_ = {commands[each % commands.size()]};
        result.steps.emplace_back(draw_command_at(nodes[each % nodes.size()]));
    }
    return result;
}

/// Runs the default workload, then cuts off half of the nodes and sends them commands. The
/// partition lasts until the other half has had time to fail over.
schedule schedule_generator::draw_split() {
    schedule result = undisturbed(application_, reference_.parameters);
    const std::vector<node_id> nodes = shuffled_nodes();
    const std::size_t half = nodes.size() / 2;
    const fault_step split = split_after(half, nodes);
    result.steps.emplace_back(split);
    for (int left = 3; left > 0; --left)
        result.steps.emplace_back(draw_command_at(nodes[random_.below(half)]));
    result.steps.push_back(draw_wait(2 * undisturbed_latency_ms_, 4 * undisturbed_latency_ms_));
    if (happens(actor_odds.split.command_at_majority))
        result.steps.emplace_back(draw_command_at(nodes.back()));
    result.steps.emplace_back(end(split));
    return result;
}

bool schedule_generator::is_application_message(std::string_view label) const {
    const site_parts site(label);
    return is_site_of(site_place::leaving, site) && !site.type().ends_with("monitor_request") &&
           may_affect(site);
}

/// Groups the first messages that differ only in their destination, in the order of the trial.
std::vector<std::vector<std::string_view>> schedule_generator::broadcasts_in(
    const tried_schedule& origin) const {
    constexpr std::size_t broadcasts_max = 24;
    std::map<std::tuple<std::string_view, std::string_view, std::uint64_t>, std::size_t> positions;
    std::vector<std::vector<std::string_view>> broadcasts;
    for (const std::string_view label : origin.sites) {
        if (broadcasts.size() == broadcasts_max) break;
        if (!is_application_message(label)) continue;
        const auto sent = site_parts(label).message();
        if (!sent) continue;
        const auto [entry, is_new] =
            positions.try_emplace({sent->source, sent->name, sent->ordinal}, broadcasts.size());
        if (is_new) broadcasts.emplace_back();
        // A message is a site when it leaves and when it arrives.
        std::vector<std::string_view>& labels = broadcasts[entry->second];
        if (std::ranges::count(labels, label) == 0) labels.push_back(label);
    }
    return broadcasts;
}

/// Varies a trial of concurrent commands: most broadcasts reach one of their destinations late or
/// never. A quorum tolerates each of these faults alone, so they must occur together.
schedule schedule_generator::draw_network_faults(const tried_schedule& origin) {
    constexpr std::size_t later_max = 4;
    schedule result = origin.schedule;
    for (const std::vector<std::string_view>& labels : broadcasts_in(origin)) {
        const auto& chances = actor_odds.broadcasts;
        if (!happens(labels.size() > 1 ? chances.faulty_broadcast : chances.faulty_message))
            continue;
        const std::string_view label = pick(labels, random_);
        std::vector<std::string_view> later = events_after(label, origin.sites);
        std::erase_if(later, [this](std::string_view it) { return !is_application_message(it); });
        later.resize(std::min(later.size(), later_max));
        const bool overtaken = plan_.reverses(fault_kind::reordering);
        if (!later.empty() && (overtaken || plan_.reverses(fault_kind::order)) &&
            happens(actor_odds.broadcasts.late_not_lost)) {
            result.deviations.push_back({overtaken ? "reorder" : "hold", site_label(label),
                                         words_in("until " + std::string(pick(later, random_)))});
        } else if (plan_.allows(fault_kind::omission)) {
            result.deviations.push_back({"omit", site_label(label), {}});
        }
    }
    return result;
}

schedule schedule_generator::draw_broadcast_faults() {
    return draw_network_faults(pick(concurrent_.all, random_));
}

/// Draws a workload without faults, as a base for draw_between_events(). It sometimes includes a
/// long wait, to reach behaviour that starts only after hours.
schedule schedule_generator::draw_fault_free() {
    if (clients_ > 1 && happens(actor_odds.no_faults.concurrent)) return draw_concurrent();
    if (nodes_.size() > 1 && happens(actor_odds.no_faults.observed)) return draw_observed();
    schedule draft =
        happens(actor_odds.no_faults.another_world) ? draw_empty() : schedule{reference_, {}, {}};
    if (happens(actor_odds.no_faults.usual_workload))
        draft.steps = undisturbed(application_, reference_.parameters).steps;
    for (std::uint64_t left = 1 + random_.below(4); left > 0; --left) {
        draft.steps.emplace_back(*draw_command());
        if (happens(actor_odds.no_faults.wait_after_command)) draft.steps.push_back(draw_wait());
    }
    if (long_wait_ >= long_wait && happens(actor_odds.no_faults.very_long_wait)) {
        duration time = long_wait_;
        while (time / 10 >= long_wait && happens(actor_odds.no_faults.tenth_of_wait)) time /= 10;
        const std::size_t index = random_.below(draft.steps.size() + 1);
        // Finish the open commands first: none may take that long.
        draft.steps.insert(iterator_at(draft.steps, index), {await_step{}, wait_step{time}});
    }
    return draft;
}

/// Adds a few deviations at events of an earlier trial, which may already have faults.
schedule schedule_generator::draw_between_events() {
    const bool extends = !novel_.all.empty() && happens(actor_odds.between_events.novel_origin);
    const tried_schedule& origin = pick(extends ? novel_.all : fault_free_.all, random_);
    schedule draft = origin.schedule;
    // Prefer crashes, kills and late messages, which apply to every node.
    const kind_list kinds = allowed_of({fault_kind::crash, fault_kind::writeback, fault_kind::order,
                                        fault_kind::reordering, fault_kind::kill});
    for (std::uint64_t left = 1 + random_.below(1 + random_.below(4)); left > 0; --left)
        add_deviation(
            kinds.empty() || happens(actor_odds.between_events.any_kind) ? draw_kinds() : kinds,
            origin, draft);
    return draft;
}

/// Adds a fault soon after the last crash of an earlier trial: in the recovery of that node, or at
/// the peers that it relies on.
schedule schedule_generator::draw_after_crash() {
    constexpr std::uint64_t reach_bits_max = 5;
    const tried_schedule& origin = pick(crashed_.all, random_);
    schedule draft = origin.schedule;
    std::string_view crash_site;
    for (const std::string_view label : origin.sites) {
        const auto is_here = [&](const deviation& it) {
            return is_crash(it) && it.site.text() == label;
        };
        if (std::ranges::any_of(draft.deviations, is_here)) crash_site = label;
    }
    if (crash_site.empty()) return draft;  // its label was thinned out
    const std::string_view node = site_parts(crash_site).node();
    const bool is_at_peer = nodes_.size() > 1 && happens(actor_odds.after_a_crash.at_peer);
    // The node's own sites begin with its recovery, however long it was down.
    label_list later;
    std::uint64_t room = std::uint64_t{4} << random_.below(reach_bits_max);
    bool has_crashed = false;
    for (const std::string_view label : origin.sites) {
        if (has_crashed && room > 0 && (site_parts(label).node() == node) != is_at_peer) {
            later.push_back(label);
            --room;
        }
        has_crashed = has_crashed || label == crash_site;
    }
    const bool is_second_crash = kinds_.empty() || happens(actor_odds.after_a_crash.second_crash);
    add_deviation(is_second_crash ? fault_kind::crash : pick(kinds_, random_), later, origin,
                  draft);
    if (has_commands() && happens(actor_odds.after_a_crash.final_command))
        draft.steps.emplace_back(*draw_command());
    return draft;
}

/// Random latencies, delays and pauses reach most orders of local events too. A plan that has them
/// therefore spends its first trials on those.
bool schedule_generator::is_turn_of_local_waits() const {
    const bool has_substitutes = plan_.allows(fault_kind::delay) || plan_.allows(fault_kind::pause);
    return plan_.allows(fault_kind::local_order) && has_tried() &&
           (!has_substitutes || draws_ > actor_odds.local_wait.draws_before);
}

/// Lets a few later events overtake a local event of an earlier trial without deviations.
schedule schedule_generator::draw_local_wait() {
    constexpr std::uint64_t events_max = 4;
    const tried_schedule& origin = pick(recent_.all, random_);
    // A message to self is a site of the earlier trial only as `NODE after EVENT`.
    const auto site = draw_label(origin.sites, random_, [&](const site_parts& label) {
        if (label.relation() != site_relation::after) return false;
        const site_parts event(label.event());
        return is_site_of(site_place::local, event) && may_affect(event) &&
               plan_.covers(node_id(event.node()));
    });
    schedule draft = origin.schedule;
    if (!site) return draft;
    const std::string events = std::to_string(1 + random_.below(events_max));
    draft.deviations.push_back({"hold", site_label(site_parts(*site).event()), {"past", events}});
    return canonical(std::move(draft));
}

/// Adds faults to the base schedule. The plan bounds only the added faults, so each step of the
/// base is replaced with an `await` during restrict_to_plan().
schedule schedule_generator::draw_around_base() {
    const tried_schedule& origin =
        pick(novel_.all.empty() || happens(actor_odds.around_the_schedule.undisturbed_origin)
                 ? recent_.all
                 : novel_.all,
             random_);
    schedule result = origin.schedule;
    result.steps.assign(base_->steps.size(), await_step{});
    time_scale_ms_ = 0;
    if (happens(actor_odds.around_the_schedule.faulty_broadcasts)) {
        result.application = reference_;
        result.deviations = draw_network_faults(recent_.all.front()).deviations;
    } else {
        const kind_list kinds = draw_kinds();
        if (happens(actor_odds.around_the_schedule.another_world))
            vary_world(result.application.parameters);
        for (std::uint64_t left = 1 + random_.below(3); left > 0; --left) {
            if (happens(actor_odds.around_the_schedule.at_site)) {
                add_deviation(kinds, origin, result);
            } else {
                add_lasting_fault(kinds, result);
                if (happens(actor_odds.around_the_schedule.wait)) insert(result, draw_wait());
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

/// Whether the plan allows faults at the site. It may exclude membership messages.
bool schedule_generator::may_affect(const site_parts& site) const {
    return plan_.membership || site.channel() != membership_channel.name;
}

void schedule_generator::add_deviation(const kind_list& kinds, const tried_schedule& origin,
                                       schedule& draft) {
    if (!kinds.empty()) add_deviation(pick(kinds, random_), origin.sites, origin, draft);
}

/// `sites` are some of those of the origin.
void schedule_generator::add_deviation(fault_kind kind, const label_list& sites,
                                       const tried_schedule& origin, schedule& draft) {
    std::vector<const site_action*> actions;
    for (const site_action& each : actions_) {
        if (each.kind == kind) actions.push_back(&each);
    }
    if (actions.empty()) return;
    const site_action& action = *pick(actions, random_);
    const auto site = draw_label(sites, random_, [&](const site_parts& label) {
        return is_site_of(action.form->place, label) && may_affect(label) &&
               system_.faults->is_worth_drawing(action, label, nodes_);
    });
    if (site) draft.deviations.push_back(draw_deviation_at(*site, action, origin.sites, random_));
}

schedule schedule_generator::draw_variation() {
    const bool is_novel = !novel_.all.empty() && happens(actor_odds.variation.novel_origin);
    const std::vector<tried_schedule>& choice = is_novel ? novel_.all : recent_.all;
    // Take the smaller of two: with many faults the application makes little progress.
    const tried_schedule& one = pick(choice, random_);
    const tried_schedule& other = pick(choice, random_);
    const tried_schedule& origin = size_of(one.schedule) < size_of(other.schedule) ? one : other;
    schedule draft = origin.schedule;
    focus_ = first_object(draft);
    for (std::uint64_t count = 1 + random_.below(1 + random_.below(4)); count > 0; --count)
        vary(kinds_, origin, draft);
    if (!commands_.empty() && happens(actor_odds.variation.final_query))
        run_on_several_nodes(*draw_command(), draft.steps);
    return draft;
}

void schedule_generator::insert(schedule& draft, step new_step) {
    const std::size_t index = random_.below(draft.steps.size() + 1);
    draft.steps.insert(iterator_at(draft.steps, index), std::move(new_step));
}

void schedule_generator::add_lasting_fault(const kind_list& kinds, schedule& draft) {
    const auto fault = draw_fault(kinds);
    if (!fault) return;
    const std::size_t index = random_.below(draft.steps.size() + 1);
    const std::size_t end_index = index + random_.below(draft.steps.size() + 1 - index);
    insert_fault(draft.steps, *fault, index, end_index);
}

void schedule_generator::vary(const kind_list& kinds, const tried_schedule& origin,
                              schedule& draft) {
    die_roll roll(random_, actor_odds.variation.faces);
    if (roll.is_within(actor_odds.variation.scene_faces)) {
        const bool at_end = !commands_.empty() && happens(actor_odds.variation.act_at_end);
        const std::vector<step> scene = at_end ? draw_act(kinds) : draw_scene(kinds);
        const std::size_t size = draft.steps.size();
        const std::size_t index = at_end ? size : random_.below(size + 1);
        draft.steps.insert(iterator_at(draft.steps, index), scene.begin(), scene.end());
    } else if (roll.is_within(actor_odds.variation.lasting_fault_faces)) {
        add_lasting_fault(kinds, draft);
    } else if (roll.is_within(actor_odds.variation.deviation_faces)) {
        add_deviation(kinds, origin, draft);
    } else if (roll.is_within(actor_odds.variation.wait_faces)) {
        insert(draft, draw_wait());
    } else if (roll.is_within(actor_odds.variation.removed_deviation_faces) &&
               !draft.deviations.empty()) {
        draft.deviations.erase(
            iterator_at(draft.deviations, random_.below(draft.deviations.size())));
    } else if (!draft.steps.empty()) {
        const std::size_t index = random_.below(draft.steps.size());
        step entry = std::move(draft.steps[index]);
        draft.steps.erase(iterator_at(draft.steps, index));
        if (happens(actor_odds.variation.moved_not_removed)) insert(draft, std::move(entry));
    }
}

}  // namespace partita::detail
