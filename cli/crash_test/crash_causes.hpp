#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include <partita/schedules/trial.hpp>

namespace partita::cli {

/// Returns for each failure the index of the first one with its cause.
///
/// A power loss damages files in many combinations, and a check lists all damage that it meets. So
/// failures in no known format have one cause if their last complaints are equal. A complaint of
/// all failures, such as `check failed`, does not count.
[[nodiscard]] std::vector<std::size_t> first_with_same_cause(std::span<const violation>);

}  // namespace partita::cli
