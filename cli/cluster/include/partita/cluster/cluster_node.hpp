#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <partita/faults/nemesis.hpp>
#include <partita/sim/trace.hpp>
#include <partita/trials/application.hpp>

#include <partita/workers/event_log.hpp>
#include <partita/workers/pipe.hpp>

namespace partita::cli {

/// One life of one node of a cluster, in a process of its own.
struct node_life {
    const application& of;
    const partita::settings& settings;
    const std::vector<node_id>& nodes;  ///< all
    const decision_set& decisions;
    const action_table& actions;  ///< that they name
    node_id id;
    std::uint64_t incarnation = 1;
    time_point begun;  ///< since the first lives began
    std::string storage_directory;
    std::string output_file;  ///< what the application prints
    shared_log& log;
    std::span<const std::unique_ptr<trace>> lives{};  ///< what happened in all so far
    nemesis::event_counts ordinals{};                 ///< at the end of the previous one
};

/// Runs until it is told to end, or the program is gone.
void live_as_node(const node_life&, pipe_end&);

}  // namespace partita::cli
