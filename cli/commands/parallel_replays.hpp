#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <vector>

#include <cli/report/session.hpp>
#include <engine/replaying/replaying.hpp>

namespace partita::cli {

struct replay_listener {
    /// Receives the replay of the input with this index, and the real time that it took.
    std::function<void(std::size_t index, replayed, double seconds)> on_replay;
    /// Called several times per second while replays run.
    std::function<void()> on_wait;
};

/// Calls replay_stored() for each input in one of `isolation.jobs` worker processes, and passes on
/// the results as they arrive. After a signal it abandons the rest and returns. Throws the failure
/// of the first input that has one. Requires: an interruptions object exists.
void replay_in_parallel(const session&, std::vector<stored_schedule> inputs,
                        const isolation_options& isolation,
                        std::optional<std::size_t> neighbours_max, const replay_listener&);

}  // namespace partita::cli
