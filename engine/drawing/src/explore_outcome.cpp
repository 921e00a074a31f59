#include <partita/trials/explore.hpp>

#include <algorithm>
#include <optional>
#include <utility>

namespace partita {

void explore_outcome::add_inconclusive(const schedule& input, const trial_report& trial) {
    const auto has_its_kind = [&](const std::pair<schedule, trial_report>& it) {
        const std::optional<violation>& reason = it.second.violation;
        return !reason || !trial.violation || reason->kind == trial.violation->kind;
    };
    ++inconclusive;
    if (!first_inconclusive) {
        first_inconclusive.emplace(input, trial);
    } else if (!has_its_kind(*first_inconclusive) &&
               std::ranges::none_of(other_inconclusive, has_its_kind)) {
        other_inconclusive.emplace_back(input, trial);
    }
}

}  // namespace partita
