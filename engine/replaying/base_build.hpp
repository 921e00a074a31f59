#pragma once

#include <engine/replaying/search_origin.hpp>
#include <engine/replaying/subject.hpp>
#include <partita/schedules/trial.hpp>

namespace partita::engine {

/// The system as it was before a change. Each function runs trials there, and throws interrupted
/// after a signal.
class base_build {
   public:
    virtual ~base_build() = default;

    /// Whether the schedule fails there with the very same words and values. One trial.
    [[nodiscard]] virtual bool fails_equally(const schedule&, const violation&) const = 0;
    /// Whether all its faults act there, and the trial holds.
    [[nodiscard]] virtual bool holds(const schedule&) const = 0;
    /// Whether the schedule, or a close neighbour, fails alike there. It should have been shrunk.
    /// If the origin has a plan and needs with a narrow window, a short search may look for those.
    [[nodiscard]] virtual bool has_failure(const subject&, const schedule&, const trial_report&,
                                           const search_origin&) const = 0;
};

}  // namespace partita::engine
