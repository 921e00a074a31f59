#include "actor_sites.hpp"

#include <algorithm>
#include <utility>

#include <partita/faults/event_site.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/text/hash.hpp>

#include "allowed.hpp"

namespace partita::detail {
namespace {

std::string with_stars_for_numbers(std::string_view text) {
    std::string pattern;
    for (const char each : text) {
        const bool is_digit = each >= '0' && each <= '9';
        if (!is_digit || !pattern.ends_with('*')) pattern.push_back(is_digit ? '*' : each);
    }
    return pattern;
}

/// False for the site of one node at an event of another, and for the arrival of a copy.
bool has_actor_class(const site_parts& site) {
    if (site.relation() == site_relation::after) return site.event_node() == site.node();
    const auto message = site.message();
    if (!message) return true;
    if (site.is_at_send()) return message->source == site.node();
    return message->name.find(" of ") == std::string_view::npos;
}

actor_sites::description describe_actor_site(const site_parts& site, actor_sites::phase phase) {
    const bool is_after = site.relation() == site_relation::after;
    const site_parts event = is_after ? site_parts(site.event()) : site;
    actor_sites::description text{
        .sort = "kinds of event", .event = {}, .is_after = is_after, .phase = phase};
    if (is_site_of(site_place::leaving, site)) {
        text.sort = "message types";
        text.event = site.type();
    } else if (is_site_of(site_place::disk, site) || site.verb() == "sync") {
        text.sort = "kinds of disk operation";
        text.event = with_stars_for_numbers(site.place());
    } else if (event.names_message()) {
        text.event = event.is_at_send() ? "send " : "receive ";
        text.event += event.type();
    } else {
        text.event =
            event.verb() == site_of(event_kind::arrive).verb ? event.verb() : event.place();
    }
    if (phase == actor_sites::phase::recovery) text.event += " (restarted node)";
    if (phase == actor_sites::phase::peer_recovery) text.event += " (peer of a restarted node)";
    return text;
}

}  // namespace

actor_sites::stem& actor_sites::stem_of(std::string_view label) {
    const auto [slot, is_new] = stems_.try_emplace(name_hash(label.substr(0, label.rfind(' '))));
    if (is_new) {
        const site_parts site(label);
        slot->second.has_class = has_actor_class(site);
        slot->second.is_message = is_site_of(site_place::leaving, site);
        slot->second.is_at_disk = is_site_of(site_place::disk, site);
        slot->second.is_restart =
            site.relation() == site_relation::after &&
            site_parts(site.event()).verb() == site_of(event_kind::restart).verb;
    }
    return slot->second;
}

/// A trial lists a message again when it arrives, and an unsynced change again at a crash.
bool actor_sites::is_repeated(stem& entry, std::string_view label) const {
    if (!entry.is_message && !entry.is_at_disk) return false;
    if (std::exchange(entry.trial, trials_) != trials_) entry.ordinal_max = 0;
    const std::uint64_t ordinal = site_parts(label).ordinal();
    return ordinal <= std::exchange(entry.ordinal_max, std::max(entry.ordinal_max, ordinal));
}

std::optional<std::uint16_t> actor_sites::class_of(stem& entry, std::string_view label, phase now) {
    constexpr std::size_t classes_max = 2'048;  // the names of files may be random
    std::optional<std::uint16_t>& id = entry.class_ids.at(static_cast<std::size_t>(now));
    if (id) return id;
    description text = describe_actor_site(site_parts(label), now);
    if (const auto match = ids_.find(text); match != ids_.end()) {
        id = match->second;
    } else if (classes_.size() < classes_max) {
        id = static_cast<std::uint16_t>(classes_.size());
        ids_.emplace(text, *id);
        classes_.push_back(std::move(text));
    } else {
        has_overflowed_ = true;
    }
    return id;
}

std::vector<actor_sites::occurrence> actor_sites::classify(const schedule& input,
                                                           const label_list& sites) {
    constexpr std::size_t stems_max = 65'536;
    // A recovery may write one file, or send one type of message to one peer, several times.
    constexpr std::uint32_t first_sites_max = 3;
    if (stems_.size() > stems_max) stems_.clear();
    ++trials_;
    std::vector<std::string_view> crash_labels;
    for (const deviation& each : input.deviations) {
        if (is_crash(each)) crash_labels.emplace_back(each.site.text());
    }
    std::vector<std::string_view> crashed_nodes;
    std::string_view restarted_node;
    std::vector<occurrence> all;
    std::size_t count = 0;
    for (const std::string_view label : sites) {
        ++count;
        stem& entry = stem_of(label);
        const bool is_repeat = is_repeated(entry, label);
        if (is_repeat && entry.is_message) continue;
        const std::string_view node = label.substr(0, label.find(' '));
        phase now = is_repeat ? phase::unsynced : phase::ordinary;
        if (entry.has_class && !is_repeat) {
            // The site after a restart comes only when the node has read its files.
            if ((!entry.is_message && std::erase(crashed_nodes, node) != 0) || entry.is_restart) {
                restarted_node = node;
                ++restarts_;
            }
            if (std::exchange(entry.restart, restarts_) != restarts_) entry.count_since_restart = 0;
            if (!restarted_node.empty() && entry.count_since_restart++ < first_sites_max)
                now = node == restarted_node ? phase::recovery : phase::peer_recovery;
        }
        if (const auto id = entry.has_class ? class_of(entry, label, now) : std::nullopt)
            all.push_back({label, *id, count - 1});
        if (std::erase(crash_labels, label) != 0) crashed_nodes.push_back(node);
    }
    return all;
}

}  // namespace partita::detail
