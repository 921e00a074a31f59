#pragma once

#include <partita/checkers/check.hpp>

namespace partita {

/// Levels of causal consistency for a map of registers (Bouajjani, Enea, Guerraoui, Hamza: On
/// verifying causal consistency, POPL 2017). The causal order is the transitive closure of process
/// order and reads-from.
enum class causal_level {
    /// CC. The causal order is acyclic, and no read returns a value (including the initial one)
    /// that a write in its causal past has overwritten.
    weak,
    /// CM, causal memory (Ahamad et al. 1995): each process has a legal sequence of its own
    /// operations and all writes that respects the causal order. Processes may permanently disagree
    /// on the order of concurrent writes.
    memory,
    /// CCv, causal convergence: one order of all writes that keeps the causal order, in which each
    /// read returns the last write of its causal past. Neither implies causal memory nor follows
    /// from it.
    convergence,
};

/// Checks a history of `read`/`get` and `write`/`put` by key for causal consistency, exactly and in
/// polynomial time. Writing the same value to a key twice is an error. An unwritten register holds
/// `null`. A write of unknown outcome happened if and only if it was read, and may have taken
/// effect after later operations of its process.
[[nodiscard]] result<check_outcome> check_causal(const client_history&, causal_level,
                                                 const check_bounds& = {});

}  // namespace partita
