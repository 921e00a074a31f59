#include "node_links.hpp"

#include <algorithm>
#include <string>

#include "decoded.hpp"
#include "live_node.hpp"

namespace partita::detail {

std::string over_a_link(std::string_view reason) {
    constexpr std::string_view prefix = "linked: ";
    if (reason.starts_with(prefix)) return std::string(reason);
    return std::string(prefix) + std::string(reason);
}

void node_links::link(actor_id self, actor_id other, const send_options& options) {
    if (!links_.find({self, other}).empty()) return;
    links_.add(
        {.own = self, .other = other, .alias = self, .reliable = options.reliable.value_or(false)});
    if (other.node == home_.id && home_.ports.tasks->threads() == 1) {
        // Link immediately, so that a parent sees the exit of a child that never waits.
        if (const actor_cell* const cell = home_.find(other)) {
            links_.add({.own = cell->id, .other = self, .alias = other});
            return;
        }
        return home_.send(other, self, actor_exit_signal{std::string(home_.exit_reason_of(other))});
    }
    if (other.node != home_.id) home_.watch(other.node);
    home_.send(self, other, actor_link_request{}, options);
}

void node_links::unlink(actor_id self, actor_id other) {
    if (const auto removed = remove(self, other))
        home_.send(self, other, actor_unlink_request{}, reliable_if(removed->reliable));
}

std::optional<actor_tie> node_links::remove(actor_id self, actor_id other) {
    std::optional<actor_tie> removed;
    // Two actors that link to each other locally store the link twice.
    for (const actor_tie& each : links_.extract({self, other})) {
        if (!removed || each.reliable) removed = each;
    }
    return removed;
}

void node_links::trap(actor_id actor, bool enable) {
    if (enable) {
        trapping_.insert(actor);
    } else {
        trapping_.erase(actor);
    }
}

bool node_links::tolerated(actor_id actor) const {
    if (tolerant_.empty()) return false;
    if (tolerant_.contains(starting_)) return true;
    return std::ranges::any_of(links_.find({actor}), [&](const actor_tie& each) {
        return tolerant_.contains(each.other);
    });
}

void node_links::take(const envelope& message) {
    actor_cell* const cell = home_.find(message.destination);
    if (*message.type == message_type_of<actor_link_request>) return accept(message, cell);
    if (cell == nullptr) return;
    if (*message.type == message_type_of<actor_unlink_request>) remove(cell->id, message.source);
    const auto notice = decoded<actor_exit_signal>(message);
    if (notice && (notice->asked || remove(cell->id, message.source)))
        signal(*cell, message.source, notice->reason, notice->asked);
}

void node_links::accept(const envelope& request, const actor_cell* target) {
    if (target == nullptr) {
        return home_.send(request.destination, request.source,
                          actor_exit_signal{std::string(end_reason::no_actor)});
    }
    remove(target->id, request.source);  // in case of a duplicate
    links_.add({.own = target->id,
                .other = request.source,
                .alias = request.destination,
                .reliable = request.delivery != nullptr});
    if (request.source.node != home_.id) home_.watch(request.source.node);
}

void node_links::signal(actor_cell& cell, actor_id sender, std::string_view reason,
                        bool is_request) {
    if (is_request && reason == end_reason::kill) return home_.end(cell, end_reason::killed);
    if (trapping_.contains(cell.id)) {
        return home_.send(sender, cell.id, exited{sender, std::string(reason), is_request});
    }
    if (is_request) return home_.end(cell, reason);
    if (reason != end_reason::normal) home_.end(cell, over_a_link(reason));
}

void node_links::ended(actor_id actor, std::string_view reason) {
    trapping_.erase(actor);
    tolerant_.erase(actor);
    for (const actor_tie& each : links_.extract({actor})) {
        home_.send(each.alias, each.other, actor_exit_signal{std::string(reason)},
                   reliable_if(each.reliable));
    }
}

bool node_links::involves(node_id other) const { return links_.involves(other); }

void node_links::node_lost(node_id peer) {
    const actor_exit_signal notice{std::string(end_reason::node_down)};
    for (const actor_tie& each : links_.find_on(peer)) {
        home_.send(each.other, each.own, notice);
        // The peer may still be up and unaware of the disconnect.
        home_.send(each.own, each.other, notice);
    }
}

}  // namespace partita::detail
