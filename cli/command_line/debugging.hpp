#pragma once

#include <cstdint>
#include <optional>

#include <cli/options/declaration.hpp>
#include <engine/explaining/disks/call_text.hpp>
#include <partita/trials/run.hpp>

namespace partita::cli {

/// The flags of `run` and `replay` that inspect a trial.
struct debug_options {
    bool here = false;
    std::optional<std::uint64_t> until;
    bool trace = false;
    bool all = false;
    bool no_color = false;

    /// Whether the trial runs in this process, where a debugger sees it.
    [[nodiscard]] bool runs_here() const { return here || until; }
};
void declare(declaration&, debug_options&);

/// Runs the trial once. Under a debugger, raises SIGTRAP right after event `until` is recorded,
/// before a delivered message is handled. A crash in the trial ends the program.
[[nodiscard]] outcome run_here(const application&, const schedule&, const debug_options&);

/// Returns the trace as a table if the flags ask for it. Without a debugger, ends the table at
/// `until` and prints a notice.
[[nodiscard]] std::string table_if_wanted(const application&, const schedule&, const outcome&,
                                          const debug_options&, const disk_events* = nullptr);

}  // namespace partita::cli
