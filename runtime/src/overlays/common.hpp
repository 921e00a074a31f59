#pragma once

#include <algorithm>
#include <iterator>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <partita/runtime/membership.hpp>
#include <partita/runtime/names.hpp>
#include <partita/runtime/overlay.hpp>

#include "containers.hpp"
#include "decoded.hpp"

// Functions that several overlays and strategies share.
namespace partita::detail {

/// Whether the contact is this node. A contact without an id is compared by address.
[[nodiscard]] inline bool is_self(const peer_spec& contact, const peer_spec& self) {
    return contact.id == self.id || (contact.id == node_id{} && contact.address == self.address);
}

/// The spec of a node that is known by its id. The name is empty if this process has not learned
/// it, because the placeholder of node_id::name() would name another node.
[[nodiscard]] inline peer_spec spec_of(node_id id, const std::string& address = {}) {
    std::string name = id.name();
    if (node_id(name) != id) name.clear();
    return {id, std::move(name), address, {}};
}

/// Lets node_id::name() return the name of a member that is never connected to this node.
inline void remember_name_of(const peer_spec& node) {
    if (node_id(node.name) == node.id) remember_name(node.name);
}

/// A message that needs no route, which the overlay may lack for a node that is not a member.
template <described Message>
[[nodiscard]] overlay_message datagram_of(node_id peer, const Message& message) {
    overlay_message datagram = overlay_message::of(peer, message);
    datagram.is_letter = true;
    return datagram;
}

/// Replaces a sorted list of members, and sets `out.joined` and `out.left` to the difference.
inline void update_members(std::vector<node_id>& members, std::vector<node_id> current,
                           overlay_actions& out) {
    out.joined.clear();
    out.left.clear();
    std::ranges::set_difference(current, members, std::back_inserter(out.joined));
    std::ranges::set_difference(members, current, std::back_inserter(out.left));
    members = std::move(current);
}

/// Like decoded(), but also rejects a message whose `check` is wrong; see checked().
template <described Message>
[[nodiscard]] std::optional<Message> verified(const message_type& type, const payload& bytes) {
    std::optional<Message> message = decoded<Message>(type, bytes);
    if (!message) return std::nullopt;
    const std::uint64_t check = message->check;
    message = checked(std::move(*message));
    if (message->check != check) message.reset();
    return message;
}

/// Nodes that start or switch concurrently through different contacts may form disjoint groups.
/// Returns true if the strategy knows few nodes and not `other`, which it should then join.
[[nodiscard]] bool may_be_an_island(const membership_strategy&, node_id other);

/// A first delay below `period`, which staggers the timers of different nodes.
[[nodiscard]] inline duration random_phase(random_source& random, duration period) {
    const std::uint64_t phase = random.below(static_cast<std::uint64_t>(period.count()));
    return duration(static_cast<std::int64_t>(phase));
}

/// Returns a random element that satisfies the condition, or null.
template <typename T, typename Condition>
[[nodiscard]] const T* pick_if(random_source& random, const std::vector<T>& values,
                               const Condition& matches) {
    const auto count = std::ranges::count_if(values, matches);
    if (count == 0) return nullptr;
    auto index = random.between(0, count - 1);
    return &*std::ranges::find_if(values,
                                  [&](const T& each) { return matches(each) && index-- == 0; });
}

/// Moves up to `limit` random elements to the front (partial Fisher-Yates) and returns them.
template <typename T>
[[nodiscard]] std::span<const T> pick_some(random_source& random, std::vector<T>& values,
                                           std::size_t limit) {
    const std::size_t count = std::min(limit, values.size());
    for (std::size_t index = 0; index < count; ++index)
        std::swap(values[index], values[index + random.below(values.size() - index)]);
    return {values.data(), count};
}

}  // namespace partita::detail
