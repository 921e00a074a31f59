#pragma once

#include <string_view>

#include <partita/runtime/address.hpp>

namespace partita::detail {

/// Whether peers can dial the address. A node that listens on all interfaces without an advertised
/// address announces `0.0.0.0:port`, which would connect each peer to itself.
[[nodiscard]] inline bool is_dialable(std::string_view address) {
    return !address.empty() && !address.starts_with("0.0.0.0:") && !address.starts_with("[::]:");
}

}  // namespace partita::detail
