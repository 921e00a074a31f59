#pragma once

#include <cstdint>
#include <cstring>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "shelf.hpp"

/// The messages between a machine_keeper and its process. All processes send on one socket, so a
/// request that has a reply carries a socket for it, as its last descriptor.
namespace partita::detail {

enum class keeper_verb : std::uint8_t {
    /// Starts a guest kernel on the first descriptor. Reply: `group`, or 0 and a text.
    start,
    /// Data: the processes of a fork. They join the group of the first.
    adopt,
    end,  ///< kills `group`
    /// The descriptor is a file, or the socket of the snapshot in `group`. Data: its frozen_file
    /// values, and then `note_bytes` that only the processes read.
    put,
    get,        ///< reply: `group`, the note and the descriptor, or nothing
    end_setup,  ///< see shelf::end_setup()
    quit
};

/// Each message begins with this, also a reply.
struct keeper_request {
    keeper_verb verb = keeper_verb::quit;
    std::int32_t sender = 0;  ///< when it ends, so do its machines
    std::int32_t group = 0;   ///< the real process group of a machine
    std::uint32_t note_bytes = 0;
    shelf_key key = 0;
    std::uint64_t bytes = 0;  ///< see shelf_item
    std::int64_t time = 0;
};

/// For values without pointers.
template <typename Item>
[[nodiscard]] std::string bytes_of_items(std::span<const Item> items) {
    return {reinterpret_cast<const char*>(items.data()), items.size_bytes()};
}

template <typename Item>
[[nodiscard]] std::vector<Item> items_in(std::string_view data) {
    std::vector<Item> items(data.size() / sizeof(Item));
    data.copy(reinterpret_cast<char*>(items.data()), items.size() * sizeof(Item));
    return items;
}

/// Removes the request from the front of a message.
[[nodiscard]] inline keeper_request take_keeper_request(std::string_view& message) {
    keeper_request request;
    message.remove_prefix(message.copy(reinterpret_cast<char*>(&request), sizeof request));
    return request;
}

/// All that the keeper's process does. Ends when it is asked to, or when no process can ask.
[[noreturn]] void serve_as_keeper(int socket, shelf_index&, const shelf_limits&);

}  // namespace partita::detail
