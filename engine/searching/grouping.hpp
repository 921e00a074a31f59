#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include <engine/replaying/subject.hpp>
#include <engine/searching/reducing.hpp>
#include <partita/schedules/trial.hpp>

/// Which failures of a search are one bug.
namespace partita::engine {

/// The failures of one cause.
struct bug_group : reduced_failure {
    schedule generated{};  ///< the first of them, before it was reduced
    failure_needs needs{};
    std::uint64_t failures = 1;
    std::string id{};          ///< of its counterexample; empty if it has none
    bool was_put_off = false;  ///< see explore_outcome::first_start_failures
    // Only a search that lists its faults knows these.
    bool has_power_loss = false;
    bool has_disk_error = false;
};

/// The machines whose first start the bug needs. Empty for most bugs.
[[nodiscard]] std::vector<std::string> first_starts_in(const subject&, const bug_group&);

/// The first bug of a failure with these needs. Null if there is none.
[[nodiscard]] bug_group* bug_with(std::span<bug_group>, const failure_needs&);

/// Returns for each failure the index of the first one with its cause.
///
/// A power loss damages files in many combinations, and a check lists all damage that it meets. So
/// failures in no known format have one cause if their last complaints are equal. A complaint of
/// all failures, such as `check failed`, does not count.
[[nodiscard]] std::vector<std::size_t> first_with_same_cause(std::span<const violation>);

}  // namespace partita::engine
