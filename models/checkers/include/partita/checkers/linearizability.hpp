#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include <partita/checkers/check.hpp>
#include <partita/checkers/numbered_object.hpp>
#include <partita/checkers/sequential_model.hpp>

namespace partita {

/// The partial order that a witness must respect.
enum class kept_order : std::uint8_t {
    real_time,  ///< linearizability (Herlihy, Wing 1990): orders non-concurrent operations
    process     ///< sequential consistency (Lamport 1979): orders operations of one process
};

/// Reductions of the search. None changes a verdict; each can be disabled for comparison.
struct search_reductions {
    /// Check each part of the history separately (Horn, Kroening 2015). Ignored for sequential
    /// consistency, which is not compositional.
    bool partitions = true;
    /// Apply a read-only operation as soon as it is legal, without branching.
    bool reads_at_once = true;
    /// An operation of unknown outcome is tried last, and only where it changes the state.
    bool unknown_last = true;
    /// Equal operations of unknown outcome are taken in the order of their invocations.
    bool equal_in_order = true;
    /// Prune a configuration that was already reached with fewer operations of unknown outcome.
    bool fewer_unknown = true;
    /// Infer from reads the states before and after mutations.
    bool observations = true;
    /// Compute observations only if a short search does not decide. Most histories need none.
    bool observe_late = true;
    /// Try candidates in the order of their responses.
    bool first_responded = true;
};

struct search_options {
    search_reductions reductions;
    /// Compute the shortest illegal prefix, evidence and explanation, which takes more searches.
    bool explain = true;
};

namespace detail {
[[nodiscard]] check_outcome check_order(const model_family&, kept_order, const client_history&,
                                        const check_bounds&, const search_options&);

template <typename Model>
[[nodiscard]] std::optional<typename Model::state> stepped(Model& model,
                                                           const typename Model::state& state,
                                                           const client_operation& operation) {
    if constexpr (requires { model.prepare(operation); }) {
        const auto prepared = model.prepare(operation);
        return model.step(state, prepared);
    } else {
        return model.step(state, operation);
    }
}
}  // namespace detail

/// Checks that the model allows an order in which each operation takes effect at one point between
/// its invocation and its response. Failed operations are ignored; those of unknown outcome may
/// take effect at any time after their invocation, or never. Uses Wing and Gong's search (1993)
/// with Lowe's memoization (2017).
template <sequential_model Model>
[[nodiscard]] check_outcome check_linearizable(const Model& model, const client_history& operations,
                                               const check_bounds& bounds = {},
                                               const search_options& options = {}) {
    return detail::check_order(detail::family_of(model), kept_order::real_time, operations, bounds,
                               options);
}

/// Like check_linearizable, but only the order within each process must be respected.
template <sequential_model Model>
[[nodiscard]] check_outcome check_sequential(const Model& model, const client_history& operations,
                                             const check_bounds& bounds = {},
                                             const search_options& options = {}) {
    return detail::check_order(detail::family_of(model), kept_order::process, operations, bounds,
                               options);
}

/// Checks against a built-in model that `partita check --list` shows as linearizable. An unknown
/// function or a value of the wrong shape is an error.
[[nodiscard]] result<check_outcome> check_stock_model(std::string_view name, kept_order,
                                                      const client_history&,
                                                      const check_bounds& = {},
                                                      const search_options& = {});

/// Whether `witness` respects the order and contains every successful operation, no failed one, and
/// none twice.
[[nodiscard]] bool keeps_order(const client_history&, kept_order,
                               const std::vector<std::size_t>& witness);

/// Replays a witness operation by operation. It shares nothing with the search but the model.
template <sequential_model Model>
[[nodiscard]] bool replays(const Model& model, const client_history& operations, kept_order order,
                           const std::vector<std::size_t>& witness) {
    if (!keeps_order(operations, order, witness)) return false;
    std::map<history_value, std::pair<Model, typename Model::state>> parts;
    for (const std::size_t index : witness) {
        const client_operation& operation = operations[index];
        history_value part;
        if constexpr (requires { model.partition(operation); }) part = model.partition(operation);
        auto& [part_model, state] = parts.try_emplace(part, model, model.initial()).first->second;
        auto next = detail::stepped(part_model, state, operation);
        if (!next) return false;
        state = *std::move(next);
    }
    return true;
}

}  // namespace partita
