#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/schedules/trial.hpp>
#include <partita/sim/crash_states.hpp>
#include <partita/sim/workspace.hpp>
#include <partita/trials/application.hpp>

/// The application `crash-test`, and what a search needs to try all its states; see
/// docs/programs/crash-test.md.
namespace partita {

/// One machine runs the parameter `setup`, then `command`, and then `check`, however the command
/// has ended. A check that a fault ends runs again.
[[nodiscard]] application crash_test();

/// The property that the check violates.
inline constexpr std::string_view crash_check_property = "check";
/// Whether the check of that trial has read its standard input.
[[nodiscard]] bool has_check_read_input(const trial_report&);

/// The part of a trial that is recorded.
enum class crash_window : std::uint8_t {
    command,  ///< from its start to its end
    end,      ///< from its first disk error to its end; without one, only that end
    check,    ///< its first run
};

/// The kinds of states that a recorded window has, but that no listing of it contains.
struct unlisted_states {
    bool between_stores = false;   ///< through a shared mapping
    bool lost_attributes = false;  ///< a power loss undoes their change; only under POSIX
    bool cut_in_memory = false;    ///< a kill ends a write to a file that has no disk
    bool late_points = false;      ///< the program has had more crash points than their limit
    bool late_children = false;    ///< a child of the command has outlasted the wait for it
    bool other_mount = false;      ///< on this computer, a rename or a link would fail with EXDEV
    bool other_order = false;      ///< of the completions of asynchronous operations
    bool other_errors = false;     ///< disk errors are tried, but only some kinds and one at a time

    void add(const unlisted_states&);
    [[nodiscard]] bool is_empty() const { return *this == unlisted_states{}; }
    bool operator==(const unlisted_states&) const = default;
};

struct recorded_trial {
    std::optional<disk_recording> disk;  ///< nothing if the window has not ended
    std::uint64_t trace_hash = 0;        ///< for crash_window::end, of a trial without the check
    unlisted_states unlisted{};
    std::uint64_t output_hash = 0;
};

/// Runs a schedule of crash_test() in this process. It must have no fault within the window.
[[nodiscard]] recorded_trial record_trial(const schedule&, crash_window, workspace&);

/// The lines that add the crash to the recorded schedule.
[[nodiscard]] std::vector<deviation> crash_lines(crash_replay&, const crash_recipe&);
/// One line for each way in which one of the recorded operations can fail.
[[nodiscard]] std::vector<deviation> disk_error_lines(crash_replay&);

/// A state as the check finds it.
struct replayed_state {
    crash_replay& replay;
    const crash_recipe& recipe;
};

inline constexpr std::string_view state_parameter = "state-number";

/// crash_test() with a short cut: if a schedule sets state_parameter, its trial begins with that
/// state on a new machine, and runs only the check. It does not excuse a failure, so a search must
/// confirm each with its ordinary schedule.
[[nodiscard]] application crash_test_on_states(std::function<replayed_state(std::size_t number)>);

}  // namespace partita
