#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <partita/runtime/thread_site_port.hpp>
#include <partita/text/result.hpp>

namespace partita {

/// The value of drawn_stalls_parameter. A search replaces it with the stalls that the trial has
/// drawn, so no corpus has it, and its form may change.
struct drawn_stalls {
    std::string node;
    stall_odds odds;
};

/// Returns nothing for `none`.
[[nodiscard]] result<std::optional<drawn_stalls>> parse_drawn_stalls(std::string_view);
[[nodiscard]] std::string to_text(const drawn_stalls&);

}  // namespace partita
