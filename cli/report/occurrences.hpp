#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <partita/trials/application.hpp>

/// Reports in how many trials each `sometimes` condition occurred.
namespace partita::cli {

/// One line per condition: `sometimes read-repaired: in 1,204 of 10,000 trials` or `sometimes
/// handed-over: NEVER in 10,000 trials (about)`.
[[nodiscard]] std::string in_words(const application&, const std::vector<std::uint64_t>& occurred,
                                   std::uint64_t trials);
/// `[{"name": .., "about": .., "trials": ..}]`.
[[nodiscard]] std::string json_of_occurrences(const application&,
                                              const std::vector<std::uint64_t>& occurred);
[[nodiscard]] bool some_never(const std::vector<std::uint64_t>& occurred);

}  // namespace partita::cli
