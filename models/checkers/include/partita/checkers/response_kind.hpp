#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace partita {

/// How an operation ended. `unknown`: it may or may not have happened (Jepsen's info).
enum class response_kind : std::uint8_t { ok, fail, unknown };

[[nodiscard]] constexpr std::string_view to_text(response_kind kind) {
    constexpr std::array names{"ok", "fail", "unknown"};
    return names.at(static_cast<std::size_t>(kind));
}

}  // namespace partita
