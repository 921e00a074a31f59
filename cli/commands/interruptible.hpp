#pragma once

#include <partita/schedules/runner.hpp>
#include <partita/text/failure.hpp>
#include <partita/workers/interruptions.hpp>

namespace partita::cli {

/// For work that precedes a search, such as a build. Throws interrupted after a signal, also in
/// place of a failure: Ctrl-C ends the programs that the work has started too.
auto interruptible(const auto& work) {
    const engine::interruptions signal_guard;
    try {
        auto result = work();
        if (engine::interruptions::came() == 0) return result;
    } catch (const partita::detail::failure&) {
        if (engine::interruptions::came() == 0) throw;
    }
    throw interrupted();
}

}  // namespace partita::cli
