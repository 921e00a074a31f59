#pragma once

#include <optional>
#include <string>

#include <cli/report/json_report.hpp>
#include <partita/schedules/replay.hpp>
#include <partita/workers/messages.hpp>

#include <cli/options/schedule_source.hpp>
#include <cli/report/session.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::cli {

/// A stored schedule, run again.
struct replayed {
    std::optional<application> app;         ///< empty if the program lacks the application
    std::optional<std::string> property{};  ///< the only one that `app` checks, if any
    replay_outcome outcome;
    std::string note;                    ///< see note_on_steps()
    bool fails_differently = false;      ///< it fails with a different violation
    std::vector<std::string> notices{};  ///< see stored_schedule

    /// Whether it is not stale and has any violation.
    [[nodiscard]] bool reproduces() const {
        return outcome.fit != replay_fit::stale && outcome.report.verdict == verdict::violated;
    }
    [[nodiscard]] bool is_stale() const { return outcome.fit == replay_fit::stale; }
};

/// The base of the reports on a replay.
struct replay_fields : replay_outcome {
    replay_fit replay = fit;
    partita::verdict verdict = report.verdict;
    nullable<partita::violation> violation{report.violation};
};

/// Returns a replay that has not run yet. Its application checks only the stored property, if it
/// has that property.
[[nodiscard]] replayed prepare_replay(const application&, const stored_schedule&);

/// Replays a schedule against the property it was stored for. If it names something the program
/// lacks, a counterexample is stale; for any other file this throws failure. If the trace of a
/// counterexample has changed and it no longer fails, searches its neighbourhood, by default within
/// a budget of work.
[[nodiscard]] replayed replay_stored(const session&, stored_schedule, const isolation_options&,
                                     std::optional<std::size_t> neighbours_max = {});

/// `exact`, `trace changed`, `repaired` with its edits, or `stale` with the reason, one per line.
[[nodiscard]] std::string format_replay(const replayed&);

/// An indented line for each edit, and one for the neighbouring schedules that were tried.
[[nodiscard]] std::string details_of(const replay_outcome&);

/// `exact, reproduces`, `repaired, fixed`, `stale`: for a list.
[[nodiscard]] std::string replay_summary(const replayed&);

/// The status that a replay gives a counterexample.
[[nodiscard]] counterexample_status status_of(const replayed&);

[[nodiscard]] int exit_code_of(const replayed&);

}  // namespace partita::cli
