#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <vector>

#include <cli/options/replaying.hpp>

namespace partita::cli {

/// Receives the replay of the input with this index, and the real time that it took.
using replay_sink = std::function<void(std::size_t index, replayed, double seconds)>;

/// Calls replay_stored() for each input in a process of its own, `isolation.jobs` at a time. Passes
/// the results to `done` in the order of the inputs. After a signal it passes those that have
/// ended, and returns. Throws the failure of the first input that has one. Requires: an
/// interruptions object exists.
void replay_in_parallel(const session&, std::vector<stored_schedule> inputs,
                        const isolation_options& isolation,
                        std::optional<std::size_t> neighbours_max, const replay_sink& done);

}  // namespace partita::cli
