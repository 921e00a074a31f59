#include "node_links.hpp"

#include <algorithm>
#include <string>

#include "actors/actor_cell.hpp"
#include "node_messages.hpp"

namespace partita::detail {
namespace {

constexpr std::string_view linked = "linked: ";

}  // namespace

std::string over_a_link(std::string_view reason) {
    if (reason.starts_with(linked)) return std::string(reason);
    return std::string(linked) + std::string(reason);
}

void node_links::link(const actor_cell& self, actor_id other, std::string_view reason,
                      const send_options& options) {
    auto& ends = links_[self.id];
    if (std::ranges::count(ends, other, &end::other) != 0) return;
    ends.push_back({other, self.id, options.reliable.value_or(false)});
    if (other.node == home_.id && home_.outside.tasks->threads() == 1) {
        // Link immediately, so that a parent sees the exit of a child that never waits.
        if (const actor_cell* const cell = home_.find(other)) {
            links_[cell->id].push_back({self.id, other, false});
            return;
        }
        return home_.send_plain(other, self.id, actor_exit_signal{std::string(reason), false});
    }
    if (other.node != home_.id) home_.watch(other.node);
    home_.send_plain(self.id, other, actor_link_request{}, options);
}

void node_links::unlink(actor_id self, actor_id other) {
    const auto row = links_.find(self);
    if (row == links_.end()) return;
    send_options options;
    for (const end& each : row->second) {
        if (each.other == other && each.reliable) options.reliable = true;
    }
    if (forget(self, other)) home_.send_plain(self, other, actor_unlink_request{}, options);
}

bool node_links::forget(actor_id self, actor_id other) {
    const auto row = links_.find(self);
    if (row == links_.end()) return false;
    const bool found =
        std::erase_if(row->second, [&](const end& each) { return each.other == other; }) != 0;
    if (row->second.empty()) links_.erase(row);
    return found;
}

void node_links::trap(actor_id actor, bool enable) {
    if (enable) {
        trapping_.insert(actor);
    } else {
        trapping_.erase(actor);
    }
}

void node_links::stop(actor_id from, actor_id to, std::string_view reason,
                      const send_options& options) {
    home_.send_plain(from, to, actor_exit_signal{std::string(reason), true}, options);
}

bool node_links::tolerated(actor_id actor) const {
    if (tolerant_.empty()) return false;
    if (tolerant_.contains(starting_)) return true;
    const auto row = links_.find(actor);
    return row != links_.end() &&
           std::any_of(row->second.begin(), row->second.end(),
                       [&](const end& each) { return tolerant_.contains(each.other); });
}

bool node_links::take(const envelope& message) {
    actor_cell* const cell = home_.find(message.destination);
    if (*message.type == message_type_of<actor_exit_signal>) {
        actor_exit_signal notice;
        if (cell == nullptr || !decode(message.payload, notice)) return true;
        if (notice.asked || forget(cell->id, message.source)) {
            signal(*cell, message.source, notice.reason, notice.asked);
        }
        return true;
    }
    if (*message.type == message_type_of<actor_unlink_request>) {
        if (cell != nullptr) (void)forget(cell->id, message.source);
        return true;
    }
    if (*message.type != message_type_of<actor_link_request>) return false;
    if (cell == nullptr) {
        home_.send_plain(message.destination, message.source,
                         actor_exit_signal{std::string(end_reason::no_actor), false});
        return true;
    }
    (void)forget(cell->id, message.source);  // in case of a duplicate
    links_[cell->id].push_back({message.source, message.destination, message.delivery != nullptr});
    if (message.source.node != home_.id) {
        home_.watch(message.source.node);
    }
    return true;
}

void node_links::signal(actor_cell& cell, actor_id sender, std::string_view reason,
                        bool is_request) {
    if (is_request && reason == end_reason::kill) return home_.end(cell, end_reason::killed);
    if (trapping_.contains(cell.id)) {
        return home_.send_plain(sender, cell.id, exited{sender, std::string(reason), is_request});
    }
    if (is_request) return home_.end(cell, reason);
    if (reason != end_reason::normal) home_.end(cell, over_a_link(reason));
}

void node_links::ended(actor_id actor, std::string_view reason) {
    trapping_.erase(actor);
    tolerant_.erase(actor);
    const auto row = links_.extract(actor);
    if (!row) return;
    for (const end& each : row.mapped()) {
        send_options options;
        if (each.reliable) options.reliable = true;
        home_.send_plain(each.self, each.other, actor_exit_signal{std::string(reason), false},
                         options);
    }
}

bool node_links::concern(node_id other) const {
    return std::any_of(links_.begin(), links_.end(), [other](const auto& row) {
        return std::any_of(row.second.begin(), row.second.end(),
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
        const actor_exit_signal notice{std::string(end_reason::node_down), false};
        home_.send_plain(other, self, notice);
        // The peer may still be up and unaware of the disconnect.
        home_.send_plain(self, other, notice);
    }
}

}  // namespace partita::detail
