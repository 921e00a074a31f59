#pragma once

#include <optional>
#include <string>
#include <vector>

#include <partita/schedules/runner.hpp>
#include <partita/schedules/schedule.hpp>
#include <partita/trials/programs.hpp>

namespace partita {

/// The result of a counterexample with kills in place of its crashes.
struct power_loss_need {
    power_loss_role role = power_loss_role::unknown;
    /// For `kill_suffices`: the schedule without a crash that fails in the same way.
    std::optional<schedule> with_kills{};
    /// It also fails if the crashes keep all unsynced changes, so lost data is not the cause.
    bool fails_without_loss = false;
    /// In `with_kills`, the last kill is earlier or later than its crash was.
    bool is_at_other_time = false;
};

/// Like power_loss_in(). A kill also stands in for the changes that a crash keeps: it follows the
/// last of them, or tears the same write. If those hold, kills at other times follow.
[[nodiscard]] power_loss_need power_loss_need_of(const schedule& failing, runner&);

/// The steps and deviations that kill a program, as a schedule has them. With `has_waits`, each
/// such step follows the time that the schedule waits before it.
[[nodiscard]] std::vector<std::string> kill_lines(const schedule&, bool has_waits = false);

}  // namespace partita
