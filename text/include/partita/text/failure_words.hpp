#pragma once

#include <string_view>

namespace partita {

/// Whether a line in no known format has a word such as `error`.
[[nodiscard]] bool speaks_of_failure(std::string_view);

}  // namespace partita
