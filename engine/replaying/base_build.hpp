#pragma once

#include <engine/replaying/replaying.hpp>
#include <engine/replaying/search_origin.hpp>
#include <engine/replaying/subject.hpp>
#include <partita/schedules/trial.hpp>

namespace partita::engine {

inline constexpr std::string_view holds_on_base_text = "inconclusive here, but holds on the base";

/// What a trial has in common with the same schedule on the base. Each includes the former.
enum class likeness : std::uint8_t {
    none,
    symptom,
    words,  ///< and values
    trace,  ///< so the change has no part in it
};

/// The system as it was before a change. Each function runs trials there, and throws interrupted
/// after a signal.
class base_build {
   public:
    virtual ~base_build() = default;

    /// Takes one trial. Without a violation, only the trace can be alike.
    [[nodiscard]] virtual likeness likeness_of(const schedule&, const trial_report&) const = 0;
    /// For a trial that was inconclusive here: whether it holds there with all its faults, and
    /// does not hold here either when it gets much more time than it took there.
    [[nodiscard]] virtual bool holds_only_there(const application&, const schedule&) const = 0;
    /// Whether the schedule, or a close neighbour, fails alike there. It should have been shrunk.
    /// If the origin has a plan and needs with a narrow window, a short search may look for those.
    [[nodiscard]] virtual bool has_failure(const subject&, const schedule&, const trial_report&,
                                           const search_origin&,
                                           std::optional<std::size_t> neighbours_max) const = 0;
    /// The same for the replay of a stored schedule, to which it adds the excuse. If an old failure
    /// has taken the place of the stored one, it replaces the replay with one that goes past that.
    [[nodiscard]] virtual bool has_failure_of(const stored_schedule&, replayed&) const = 0;
};

}  // namespace partita::engine
