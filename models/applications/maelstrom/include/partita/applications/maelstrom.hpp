#pragma once

#include <partita/trials/application.hpp>

/// Programs that speak the protocol of Maelstrom (github.com/jepsen-io/maelstrom) as nodes.
namespace partita::maelstrom {

inline constexpr std::string_view name_prefix = "maelstrom-";

/// One application per workload: `maelstrom-echo`, `maelstrom-lin-kv`, ...
[[nodiscard]] std::vector<application> applications();

/// Encodes words for the parameters `bin` and `args`.
[[nodiscard]] std::string word_list(const std::vector<std::string>& words);

}  // namespace partita::maelstrom
