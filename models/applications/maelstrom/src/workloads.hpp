#pragma once

#include "client.hpp"

namespace partita::maelstrom {

/// The commands and checks of one Maelstrom workload.
struct workload {
    std::string name;
    std::string summary;
    std::vector<command_definition> commands;
    std::vector<std::string> steps;  ///< of the undisturbed schedule
    property safety;
    /// Returns the commands that each node runs after the faults have ended. May be null.
    std::function<std::vector<std::string>(const history&)> final_reads{};
    /// Whether the last read of a node lacks an update that may still arrive. May be null.
    std::function<bool(const history&, node_id)> is_behind{};
    std::vector<parameter> parameters{};
};

[[nodiscard]] std::vector<workload> workloads();
[[nodiscard]] workload kafka_workload();

/// The model state: the values that commands have written, which checkers require to be distinct.
using written_values = std::vector<std::string>;
/// Keeps random workloads from repeating the last argument of the command.
[[nodiscard]] command_definition with_unique_value(command_definition);
/// For workload::final_reads: `VERB KEY` for each key that a command has named.
[[nodiscard]] std::function<std::vector<std::string>(const history&)> for_each_key(
    std::string verb);

}  // namespace partita::maelstrom
