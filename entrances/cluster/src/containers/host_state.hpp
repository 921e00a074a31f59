#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include <partita/processes/process_actor.hpp>

#include "cluster_layout.hpp"

namespace partita::detail {

struct supervised_resources;

/// What outlasts the containers of one trial.
struct host_state {
    struct container_state {
        bool is_due_for_recreation = false;
        bool has_lost_host = false;  ///< until its next boot
        std::uint32_t recreations = 0;
        std::string host_name{};  ///< empty: the first one
    };

    std::vector<network_host> hosts;  ///< see move_host()
    /// Each tells the current machine of its node about `hosts`.
    std::map<node_id, std::function<void()>> listeners{};
    std::map<node_id, container_state> containers{};

    /// Gives the node a new address, and tells the others. Returns false if none is free.
    bool move(context&, node_id, const std::string& new_alias = {});
    /// Gives the container the host name and the address of a new one, unless the file fixes them.
    void rename(context&, const cluster_host&);
};

/// Sets supervised_resources::host if the cluster needs it. Call before each machine starts.
void prepare_host(const cluster_layout&, supervised_resources&);

/// How long after a reboot an operator starts a service that has no restart policy. That is with
/// `docker compose up`, which waits for the services that it depends on.
[[nodiscard]] duration operator_delay(const cluster_layout&, const cluster_host&);

}  // namespace partita::detail
