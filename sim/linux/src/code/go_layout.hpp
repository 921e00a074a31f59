#pragma once

#include <optional>

#include "../../protocol/go_records.hpp"
#include "code_file.hpp"

namespace partita::detail {

/// Where a test program of Go has its goroutines and its heap, if it is loaded `bias` bytes above
/// the addresses of its file. Nothing for another program, or if it cannot be read.
[[nodiscard]] std::optional<protocol::go_layout> go_layout_of(const code_file&, std::int64_t bias);

/// Empty unless it is a test program of Go whose goroutines cannot be read.
[[nodiscard]] std::string unread_goroutines_in(const code_file&);

}  // namespace partita::detail
