#pragma once

#include <concepts>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <partita/checkers/client_history.hpp>

namespace partita {

/// Facts about one operation that the history implies in every order. Default: none. The search
/// rejects orders that contradict them, and never leaves a state that is still needed and cannot be
/// reached again. Incorrect observations cause incorrect verdicts.
template <typename State>
struct observation {
    /// The only state in which the operation can return its recorded result.
    std::optional<State> before;
    /// The only state that it can lead to, if it changes the state.
    std::optional<State> after;
    /// Applies if `after` is unset. True: the operation may lead to any state. False: of the
    /// `before` states of other operations, it can lead only to those in `perhaps`.
    bool leads_anywhere = true;
    std::vector<State> perhaps;
    /// The outcome is unknown and no other operation observes or needs the effect, so a legal order
    /// stays legal without this operation.
    bool unseen = false;
};

namespace detail {

template <typename Model>
struct operation_of_model {
    using type = client_operation;
};
template <typename Model>
requires requires { typename Model::operation; }
struct operation_of_model<Model> {
    using type = typename Model::operation;
};
template <typename Model>
using operation_of = typename operation_of_model<Model>::type;

}  // namespace detail

/// A sequential specification: what operations do, one at a time. A plain value; it is copied, once
/// for each object of a history.
///
///     using state = ...;                   equality comparable and copyable
///     state initial() const;
///     std::optional<state> step(const state&, const client_operation&) const;
///
/// `step` returns the next state, or nullopt if the recorded result is impossible in this state. If
/// the outcome is `unknown`, it must accept any result. `step` must not depend on positions or
/// lines, nor on the process unless the model sets `looks_at_process`.
///
/// Optional members:
///
///     bool read_only(const client_operation&) const;
///         True if the operation, given its result, changes no state. A write of the
///         current value is not read-only.
///     history_value partition(const client_operation&) const;
///         Operations on different parts are independent. Each part begins as `initial`.
///     std::vector<observation<state>> observe(const std::vector<client_operation>&) const;
///         For each operation (of outcome ok or unknown) of one part.
///     std::optional<history_value> answer(const state&, const client_operation&) const;
///         The result of the operation in that state, for explanations.
///     std::string describe(const state&) const;   "3", "[1, 2]": ends "can only be ..."
///     std::uint64_t hash(const state&) const;     default: of numbers, texts, ranges of these
///     static constexpr bool looks_at_process = true;
///     using operation = ...; operation prepare(const client_operation&);
///         A faster representation, passed to all functions above except `partition`.
template <typename Model>
concept sequential_model = std::copyable<Model> && std::copyable<typename Model::state> &&
    std::equality_comparable<typename Model::state> &&
    requires(const Model& model, const typename Model::state& state,
             const detail::operation_of<Model>& operation) {
    { model.initial() } -> std::convertible_to<typename Model::state>;
    { model.step(state, operation) } -> std::same_as<std::optional<typename Model::state>>;
};

/// Uses a sequential implementation as the model. `Object` is copyable and comparable and has
/// `history_value apply(const client_operation&)`, which executes an operation and returns its
/// result. The result of an operation with outcome ok must match. Explanations use `describe()` if
/// the class has it.
template <typename Object>
struct model_by_example {
    using state = Object;

    Object first = {};

    [[nodiscard]] state initial() const { return first; }
    [[nodiscard]] std::optional<state> step(const state& current,
                                            const client_operation& operation) const {
        std::optional<state> next = current;
        const history_value response = next->apply(operation);
        if (operation.outcome == response_kind::ok && response != operation.result) next.reset();
        return next;
    }
    [[nodiscard]] std::optional<history_value> answer(const state& current,
                                                      const client_operation& operation) const {
        state next = current;
        return next.apply(operation);
    }
    [[nodiscard]] std::string describe(const state& current) const requires requires {
        { current.describe() } -> std::convertible_to<std::string>;
    }
    { return current.describe(); }
    [[nodiscard]] std::uint64_t hash(const state& current) const requires requires {
        { current.hash() } -> std::convertible_to<std::uint64_t>;
    }
    { return current.hash(); }
};

/// Like model_by_example, with a separate object for each key.
template <typename Object>
struct model_by_example_for_each_key : model_by_example<Object> {
    [[nodiscard]] history_value partition(const client_operation& operation) const {
        return operation.key;
    }
};

}  // namespace partita
