#pragma once

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include <partita/checkers/check.hpp>
#include <partita/text/progress.hpp>

namespace partita::detail {

/// Marks an absent index into a history.
constexpr std::size_t absent = SIZE_MAX;

/// Tracks the steps and memory of one check against its bounds.
class step_meter {
   public:
    explicit step_meter(const check_bounds& bounds) : bounds_(bounds) {}

    /// Returns false once a bound is exceeded.
    bool spend(std::uint64_t steps = 1) {
        steps_ += steps;
        return !spent();
    }
    /// Returns false if the total exceeds the memory bound. Reservations are never released.
    bool reserve(std::uint64_t bytes);
    /// A new meter with half of the remaining steps. Requires: not spent.
    [[nodiscard]] step_meter half() const {
        return step_meter({(bounds_.steps_max - steps_) / 2, bounds_.memory_bytes_max});
    }
    [[nodiscard]] bool spent() const { return no_memory_ || steps_ > bounds_.steps_max; }
    [[nodiscard]] bool no_memory() const { return no_memory_; }
    [[nodiscard]] std::uint64_t steps() const { return steps_; }

   private:
    check_bounds bounds_;
    std::uint64_t steps_ = 0;
    std::uint64_t bytes_ = 0;
    bool no_memory_ = false;
    unwatched_scope unwatched_;  // the bounds take the place of the watchdog
};

[[nodiscard]] check_outcome holds(const step_meter&);
[[nodiscard]] check_outcome bound_exceeded(const step_meter&);
/// Inconclusive: no read followed the acknowledged updates.
[[nodiscard]] check_outcome never_read(const step_meter&);
/// Removes repeated and absent indices from the evidence.
[[nodiscard]] check_outcome violated(std::string kind, std::string explanation,
                                     std::vector<std::size_t> evidence, const step_meter&);

/// Returns `line 12`, `step 2`, or `operation 3` for a history from neither file nor schedule.
[[nodiscard]] std::string location(const client_history&, std::size_t operation);

/// The error of an operation that a check cannot read.
[[nodiscard]] tl::unexpected<error> bad_input(const client_history&, std::size_t operation,
                                              const std::string& reason);

/// Calls `error_of(operation)` in order, and returns the first non-empty message as an error.
template <typename ErrorOf>
[[nodiscard]] result<void> validate(const client_history& history, ErrorOf error_of) {
    for (std::size_t index = 0; index < history.size(); ++index) {
        const std::string reason = error_of(history[index]);
        if (!reason.empty()) return bad_input(history, index, reason);
    }
    return {};
}

// Messages for invalid operations.
[[nodiscard]] std::string unknown_function(const client_operation&, const std::string& expected);
[[nodiscard]] std::string wrong_argument(const client_operation&, const std::string& expected);
[[nodiscard]] std::string wrong_result(const client_operation&, const std::string& expected);

/// Whether a read has no argument. Knossos copies the result into the invocation; `[key, nil]` is
/// a keyed value instead.
[[nodiscard]] bool is_plain_read(const client_operation&);

/// Quotes an operation in full the first time, and by its location afterwards.
class quoter {
   public:
    explicit quoter(const client_history& history) : history_(history) {}
    std::string operator()(std::size_t operation);

   private:
    const client_history& history_;
    std::set<std::size_t> named_;
};

/// Replaces the middle of a long text with an ellipsis.
[[nodiscard]] std::string shortened(std::string text);

/// Positions in the history, each with the operation that takes effect there.
using linearization_points = std::vector<std::pair<std::uint64_t, std::size_t>>;
/// Returns the operations, stably sorted by position.
[[nodiscard]] std::vector<std::size_t> witness_of(linearization_points);

/// Keeps the first occurrence of each index.
[[nodiscard]] std::vector<std::size_t> without_repeats(const std::vector<std::size_t>&);

template <typename T>
void sort_unique(std::vector<T>& values) {
    std::sort(values.begin(), values.end());
    values.erase(std::unique(values.begin(), values.end()), values.end());
}

}  // namespace partita::detail
