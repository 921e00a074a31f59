#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <partita/runtime/ids.hpp>

namespace partita {

/// Formats an address for logs, files and command lines: `n2/3.17` (incarnation and ordinal), or
/// `n2/@` followed by the hexadecimal digest of the name. Traces use a shorter form that is the
/// same in every incarnation.
[[nodiscard]] std::string to_text(actor_id);

/// Parses the output of to_text, or `n2/kv` for the actor named `kv` on n2 (the name must not start
/// with a digit or `@`). Returns nullopt if the text is not an address.
[[nodiscard]] std::optional<actor_id> parse_actor(std::string_view);

}  // namespace partita
