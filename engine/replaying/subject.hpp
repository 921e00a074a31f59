#pragma once

#include <optional>
#include <string>
#include <vector>

#include <engine/wording/failure.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/trials/application.hpp>
#include <partita/trials/scenario.hpp>

namespace partita::engine {

/// The application and base schedule of an entrance: all that the engine knows about it.
struct subject {
    application app;
    schedule base;
    /// Arguments of `run` that select the same trial. Empty if its file cannot be read again.
    std::vector<std::string> words;
    /// The scenario file, if any.
    std::optional<scenario> story{};
    /// Whether commands of --with run in place of the usual workload.
    bool replaces_workload = false;
    /// A line about assumed defaults, printed first; may be empty.
    std::string note{};
    bool has_schedule = false;              ///< from a file or from --with
    std::optional<std::string> property{};  ///< the only one that is checked
    bool has_usual_workload = true;         ///< neither a file nor --with has replaced it

    [[nodiscard]] settings config() const {
        return value_or_throw(settings_of(app, base.application));
    }
    /// Whether a scenario's expected output decides the result instead of the verdict.
    [[nodiscard]] bool has_expectations() const { return story && story->has_expectations(); }
};

}  // namespace partita::engine
