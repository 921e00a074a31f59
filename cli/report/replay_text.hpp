#pragma once

#include <string>

#include <engine/replaying/replaying.hpp>
#include <engine/wording/json_report.hpp>

namespace partita::cli {

/// The base of the reports on a replay.
struct replay_fields : replay_outcome {
    replay_fit replay = fit;
    partita::verdict verdict = report.verdict;
    nullable<partita::violation> violation{report.violation};
};

/// `exact`, `trace changed`, `repaired` with its edits, or `stale` with the reason, one per line.
[[nodiscard]] std::string format_replay(const replayed&);

/// An indented line for each edit, for the neighbouring schedules that were tried, and for a
/// failure other than the stored one.
[[nodiscard]] std::string details_of(const replayed&);

/// A schedule of that replay, with the user's names for machines.
[[nodiscard]] std::string schedule_text(const replayed&, const schedule&);

/// `exact, reproduces`, `repaired, fixed`, `stale`: for a list.
[[nodiscard]] std::string replay_summary(const replayed&);

[[nodiscard]] int exit_code_of(const replayed&);

}  // namespace partita::cli
