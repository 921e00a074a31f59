#pragma once

#include <string>
#include <vector>

#include <partita/checkers/check.hpp>
#include <partita/processes/process_actor.hpp>

namespace partita::detail {

enum class process_role { server, client, final_client };

struct cluster_process {
    process_role role = process_role::server;
    network_host host;
    partita::program program;
};

struct cluster_file {
    std::vector<cluster_process> processes;
    const history_checker* checker = nullptr;  ///< null: only exit codes count

    [[nodiscard]] std::vector<node_id> nodes_with(process_role) const;
};

/// Also checks that the programs exist. Errors name the line.
[[nodiscard]] result<cluster_file> read_cluster_file(const std::string& path);

}  // namespace partita::detail
