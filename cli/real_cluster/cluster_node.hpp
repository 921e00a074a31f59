#pragma once

#include <string>
#include <vector>

#include <partita/faults/nemesis.hpp>
#include <partita/sim/trace.hpp>
#include <partita/trials/application.hpp>
#include <partita/workers/pipe.hpp>

namespace partita::cli {

/// One incarnation of a cluster node, which runs in its own process.
struct incarnation_config {
    const application& app;
    const partita::settings& settings;
    const std::vector<node_id>& nodes;  ///< all nodes
    const decision_set& decisions;
    const action_table& actions;  ///< referenced by `decisions`
    node_id id;
    std::string storage_directory;
    std::string output_file;           ///< receives the application's output
    time_point start_time{};           ///< relative to the cluster's start
    std::vector<trace> traces{};       ///< one per incarnation, including this one
    nemesis::event_counts ordinals{};  ///< at the end of the previous incarnation
};

/// Runs the node until it receives `end` or the parent exits.
void run_cluster_node(const incarnation_config&, pipe_end&);

}  // namespace partita::cli
