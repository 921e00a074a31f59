#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <partita/applications/crash_test.hpp>
#include <partita/processes/process_actor.hpp>
#include <partita/runtime/describe.hpp>

/// The machine of a crash test. It also makes some of the notes of a cluster's machine, and
/// handles inspect_waits.
namespace partita::detail {

/// The `sometimes` condition of the application.
inline constexpr std::string_view input_mark = "the check reads its input";

// Requests.

struct begin_command {};
PARTITA_MESSAGE(begin_command)
struct begin_check {
    std::string input;
};
PARTITA_MESSAGE(begin_check, input)
/// Kills the processes that the command has left running; phase_end follows.
struct end_children {};
PARTITA_MESSAGE(end_children)

// Notes.

/// What the command has written to standard output.
struct command_output {
    std::string bytes;
};
PARTITA_MESSAGE(command_output, bytes)
struct check_start {};
PARTITA_MESSAGE(check_start)
/// Follows the end of the check, or of the command and its children, after the last site at which
/// that can crash.
struct phase_end {};
PARTITA_MESSAGE(phase_end)

/// Records one window of a trial. All incarnations of the machine share it.
struct window_recorder {
    crash_window window = crash_window::command;
    std::optional<disk_recording> disk{};
    unlisted_states unlisted{};
    bool has_ended = false;
    std::map<std::string, std::uint64_t, std::less<>> timers{};  ///< how many have fired, by type
};

struct crash_actor_options {
    partita::program program;  ///< has the command
    std::string setup;         ///< for a shell; may be empty
    std::string check;
    bool is_first_start = true;
    bool logs = false;
    window_recorder* recorder = nullptr;
    /// Fills the disk in place of the set-up. May be null.
    std::function<void(volume_port&)> restore{};
};
[[nodiscard]] std::unique_ptr<behaviour> make_crash_actor(crash_actor_options);

[[nodiscard]] inline std::vector<std::string> shell_command(const std::string& script) {
    return {"/bin/sh", "-c", script};
}

}  // namespace partita::detail
