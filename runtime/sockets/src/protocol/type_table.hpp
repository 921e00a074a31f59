#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include <partita/runtime/ids.hpp>
#include <partita/runtime/message.hpp>

namespace partita::detail {

/// Returns this program's type for `hash`, or a placeholder that prints the message size and is
/// named by a peer or by its hash. The pointer stays valid on any thread. Placeholders are never
/// freed, so their number is bounded; returns null beyond the bound.
[[nodiscard]] const message_type* type_with(std::uint64_t hash);
/// Like type_with, for a short-lived message: the type is reference-counted, not registered.
[[nodiscard]] std::shared_ptr<const message_type> passing_type(std::uint64_t hash);
/// Records a type name sent by a peer. Requires: hash == name_hash(name).
void name_type(std::uint64_t hash, std::string_view name);

/// Registers a locally declared channel, exempt from the limit on peers' channels.
void keep_channel(std::string_view name);
/// Returns a channel with an interned name, or nullopt if peers have added too many.
[[nodiscard]] std::optional<channel> lasting_channel(std::string_view name);

}  // namespace partita::detail
