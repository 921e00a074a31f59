#pragma once

#include <optional>

#include <partita/runtime/envelope.hpp>

namespace partita::detail {

/// Returns the message, or nullopt if it has another type or does not decode. Using this function
/// registers the type for find_message_type.
template <described Message>
[[nodiscard]] std::optional<Message> decoded(const message_type& type, const payload& bytes) {
    (void)registered_type<Message>::done;
    std::optional<Message> message;
    if (type == message_type_of<Message> && !decode(bytes, message.emplace())) message.reset();
    return message;
}

/// Requires: the envelope has a type.
template <described Message>
[[nodiscard]] std::optional<Message> decoded(const envelope& message) {
    return decoded<Message>(*message.type, message.payload);
}

}  // namespace partita::detail
