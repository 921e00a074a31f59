#include "node_links.hpp"

#include <algorithm>
#include <string>

#include "containers.hpp"
#include "decoded.hpp"
#include "live_node.hpp"

namespace partita::detail {

std::string over_a_link(std::string_view reason) {
    constexpr std::string_view prefix = "linked: ";
    if (reason.starts_with(prefix)) return std::string(reason);
    return std::string(prefix) + std::string(reason);
}

void node_links::link(actor_id self, actor_id other, const send_options& options) {
    auto& ends = links_[self];
    if (contains(ends, other, &end::other)) return;
    ends.push_back({other, self, options.reliable.value_or(false)});
    if (other.node == home_.id && home_.ports.tasks->threads() == 1) {
        // Link immediately, so that a parent sees the exit of a child that never waits.
        if (const actor_cell* const cell = home_.find(other)) {
            links_[cell->id].push_back({self, other, false});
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

std::optional<node_links::end> node_links::remove(actor_id self, actor_id other) {
    const auto row = links_.find(self);
    if (row == links_.end()) return std::nullopt;
    std::optional<end> removed;
    // Two actors that link to each other locally store the link twice.
    std::erase_if(row->second, [&](const end& each) {
        if (each.other == other && (!removed || each.reliable)) removed = each;
        return each.other == other;
    });
    if (row->second.empty()) links_.erase(row);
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
    const auto row = links_.find(actor);
    return row != links_.end() && std::ranges::any_of(row->second, [&](const end& each) {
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
    links_[target->id].push_back(
        {request.source, request.destination, request.delivery != nullptr});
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
    const auto row = links_.extract(actor);
    if (!row) return;
    const actor_exit_signal notice{std::string(reason)};
    for (const end& each : row.mapped())
        home_.send(each.self, each.other, notice, reliable_if(each.reliable));
}

bool node_links::involves(node_id other) const {
    return std::ranges::any_of(links_, [other](const auto& row) {
        return std::ranges::any_of(row.second,
                                   [other](const end& each) { return each.other.node == other; });
    });
}

void node_links::node_lost(node_id peer) {
    std::vector<std::pair<actor_id, actor_id>> pairs;
    for (const auto& [self, ends] : links_) {
        for (const end& each : ends) {
            if (each.other.node == peer) pairs.emplace_back(self, each.other);
        }
    }
    for (const auto& [self, other] : pairs) {
        const actor_exit_signal notice{std::string(end_reason::node_down)};
        home_.send(other, self, notice);
        // The peer may still be up and unaware of the disconnect.
        home_.send(self, other, notice);
    }
}

}  // namespace partita::detail
