#pragma once

#include <cstdint>
#include <optional>

#include <cli/options/declaration.hpp>
#include <partita/sim/trace_table.hpp>
#include <partita/trials/run.hpp>

namespace partita::cli {

/// `--here` and `--until EVENT`: one trial in this process, without workers and watchdog, so that a
/// debugger sees it.
struct here_options {
    bool here = false;
    std::optional<std::uint64_t> until;
    [[nodiscard]] bool wanted() const { return here || until; }
};
void declare(declaration&, here_options&);

/// Runs the trial once. Under a debugger, raises SIGTRAP right after event `until` is recorded,
/// before a delivered message is handled. A crash in the trial ends the program.
[[nodiscard]] outcome run_here(const application&, const schedule&, const here_options&);

/// Without a debugger, ends the table at `until` and prints a notice.
void end_at(const here_options&, table_options&);

}  // namespace partita::cli
