#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <partita/runtime/trial_resources.hpp>

namespace partita::detail {

/// How likely later trials are to repeat what the machines are doing.
enum class sharing_phase : std::uint8_t {
    setup,        ///< all with the same seed and parameters do
    undisturbed,  ///< many do, up to their first fault
    other
};

/// The content of a trial_cache. It changes only what a trial costs.
struct trial_sharing {
    sharing_phase phase = sharing_phase::other;  ///< set by the current trial
    std::shared_ptr<void> records;               ///< belongs to the machines
    /// Keeps the present state of all machines for later trials, and returns trial_tally::unshared.
    /// Empty until a machine has started. Call between two events.
    std::function<std::string()> keep_setup;
    /// Whether a machine has a real process, which a fork of the simulator could not share. Empty
    /// until then too, like the next.
    std::function<bool()> has_processes;
    /// Does for all machines what the end of the trial would, for a process that exits instead.
    std::function<void()> end_machines;
};

[[nodiscard]] inline std::shared_ptr<trial_sharing> sharing_in(trial_cache& cache) {
    if (!cache.content) cache.content = std::make_shared<trial_sharing>();
    return std::static_pointer_cast<trial_sharing>(cache.content);
}

}  // namespace partita::detail
