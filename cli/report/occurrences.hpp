#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <partita/trials/application.hpp>

/// Reports in how many trials each `sometimes` condition occurred.
namespace partita::cli {

struct occurrence_report : occurrence {
    std::uint64_t trials = 0;
};
PARTITA_PARTIAL_MESSAGE(occurrence_report, name, about, trials)

[[nodiscard]] std::vector<occurrence_report> occurrences_of(
    const application&, const std::vector<std::uint64_t>& counts);
/// One line per condition: `sometimes read-repaired: in 1,204 of 10,000 trials`.
[[nodiscard]] std::string format_occurrences(const std::vector<occurrence_report>&,
                                             std::uint64_t trials);

}  // namespace partita::cli
