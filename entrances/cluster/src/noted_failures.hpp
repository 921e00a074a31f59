#pragma once

#include <optional>
#include <string>

#include <partita/sim/trace.hpp>
#include <partita/text/program_failure.hpp>

/// Reads the failures that machines attach to their notes.
namespace partita::detail {

[[nodiscard]] inline std::optional<program_failure> failure_of(const trace& log,
                                                               const traced_event& event) {
    const program_failure* const failure = log.failure_at(event);
    return failure == nullptr ? std::nullopt : std::optional(*failure);
}

/// The description of the event's failure. `noted` is that in the note, which quotes only lines.
[[nodiscard]] inline std::string description_of(const trace& log, const traced_event& event,
                                                const std::string& noted) {
    const program_failure* const failure = log.failure_at(event);
    return failure == nullptr ? noted : failure->description;
}

}  // namespace partita::detail
