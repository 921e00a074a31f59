#pragma once

#include <optional>
#include <string>

#include <partita/partita.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/explore.hpp>
#include <partita/trials/run.hpp>
#include <partita/trials/system_kind.hpp>

namespace partita::test {

inline outcome run_lines(const application& app, const std::string& lines) {
    return run(app, parse_schedule("app " + app.name + " " + lines).value());
}

inline explore_outcome search_briefly(const application& app) {
    const fault_plan plan = detail::system_of(app).faults->usual_plan(app);
    return explore(app, {app.name, {}}, plan, {.seed = 1, .trials_max = 2'000});
}

/// Throws if the default search finds none.
inline schedule smallest_failure(const application& app) {
    local_runner trials(app);
    return shrink_failure(app, search_briefly(app).found.value(), trials).result.smallest;
}

/// Those that run in its trial, without their nodes: `open 1; close 1; `.
inline std::string commands_of(const application& app, const schedule& input) {
    std::string text;
    for (const operation& each : run(app, parse_schedule(to_text(input)).value()).history)
        text += to_text(command{{}, each.command.name, each.command.arguments}) + "; ";
    return text;
}

}  // namespace partita::test
