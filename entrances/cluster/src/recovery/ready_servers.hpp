#pragma once

#include <optional>
#include <string>
#include <utility>

#include "cluster_control.hpp"
#include "recovery.hpp"

/// Waits for the servers of a trial whose faults end.
namespace partita::detail {

using server_failure = std::pair<node_id, recovery_failure>;

/// Such as "within 30 s after the faults had ended".
[[nodiscard]] std::string within_bound(const live_trial&, duration bound);

/// Waits until all servers run again and are ready. A server that has exited may keep the others
/// from becoming ready, so then it does not wait: the properties judge the exit.
[[nodiscard]] std::optional<server_failure> await_ready_servers(live_trial&, const cluster_layout&,
                                                                duration bound);

/// Clients that time out end well although their server hangs, and its restart would hide that. So
/// an impaired server must first finish the requests that they have abandoned, if it does so
/// without faults.
[[nodiscard]] std::optional<server_failure> await_abandoned_requests(live_trial&,
                                                                     const cluster_layout&,
                                                                     duration bound);

}  // namespace partita::detail
