#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <partita/checkers/client_history.hpp>
#include <partita/schedules/trial.hpp>
#include <partita/text/result.hpp>

namespace partita {

/// Limits at which a check stops with the verdict `inconclusive`. There is no time limit, so the
/// verdict does not depend on the machine.
struct check_bounds {
    std::uint64_t steps_max = 20'000'000;  ///< model steps or other units of work
    std::size_t memory_bytes_max = std::size_t{1} << 30;
};

struct check_outcome {
    partita::verdict verdict = partita::verdict::holds;
    /// Not `holds`: a short fixed phrase that equal findings share (`no linearization`, `G-single`,
    /// `lost update`, `step bound`).
    std::string kind;
    /// Not `holds`: which operation is illegal and why, in sentences that quote operations.
    std::string explanation;
    /// Violated: history indices of the operations that prove it, the illegal one first.
    std::vector<std::size_t> evidence;
    /// Violated: position of the last event of the shortest illegal prefix, in which pending
    /// operations have an unknown outcome. client_operation::never if the check computes no prefix.
    std::uint64_t prefix_end = client_operation::never;
    /// Holds: an order of operations that the model allows, if the check computes one.
    std::vector<std::size_t> witness;
    std::uint64_t steps = 0;
    /// Violated: pairs of indices in `evidence` of which the first must precede the second, such as
    /// the edges of a cycle in their order.
    std::vector<std::pair<std::size_t, std::size_t>> edges{};
};

/// A named check, selected by `partita check --model MODEL --consistency CONSISTENCY`.
struct history_checker {
    std::string model;        ///< `register`, `kv`, `queue`, `list-append`, ...
    std::string consistency;  ///< `linearizable`, `sequential`, `causal`, ...
    std::string about;        ///< one line, with the functions and the shapes of their values
    /// An unknown function or a value of the wrong shape is an error that names its line.
    std::function<result<check_outcome>(const client_history&, const check_bounds&)> check;
};

/// Returns all checkers. The default consistency of each model comes first.
[[nodiscard]] const std::vector<history_checker>& history_checkers();

}  // namespace partita
