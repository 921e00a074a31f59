#pragma once

#include <string>

#include <partita/checkers/check.hpp>

/// The rules of Jepsen's checkers, Knossos and Elle, where they accept more than Partita does.
namespace partita {

struct jepsen_rules {
    history_checker checker;
    /// What is accepted: `Knossos accepts a read of nil in any state`. Empty if nothing differs.
    std::string difference;
};

/// Returns the checker that gives Jepsen's verdict on `history`, and removes from `history` the
/// results that Jepsen ignores. The operations keep their indices and positions.
[[nodiscard]] jepsen_rules apply_jepsen_rules(const history_checker&, client_history& history);

}  // namespace partita
