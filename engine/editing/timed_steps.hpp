#pragma once

#include <map>
#include <vector>

#include <partita/trials/application.hpp>

namespace partita::detail {

/// Whether the step is a command with that effect.
[[nodiscard]] bool has_effect(const application&, const step&, command_effect);
[[nodiscard]] bool is_within_option(const std::string& word);
/// Whether the step is a call with that option, which takes time although it is no wait.
[[nodiscard]] bool is_awaited(const step&);

/// The steps of a schedule for programs, by their time from the first. One can be added or removed,
/// and the others keep their time.
struct timed_steps {
    timed_steps() = default;
    timed_steps(const application&, const std::vector<step>&);

    /// With the waits that take each step to its time, and the last at least to `length`.
    [[nodiscard]] std::vector<step> in_order() const;

    std::multimap<duration, step> steps;  ///< without those that only let time pass
    duration length{0};
    /// From the first step that waits for clients or runs the epilogue on. These have no time.
    std::vector<step> tail;
};

}  // namespace partita::detail
