#pragma once

#include <optional>
#include <utility>

#include <partita/sim/trace.hpp>

#include "cluster_file.hpp"

namespace partita::detail {

/// For application::workload_time. The workload consists of the `client` lines and of the drivers
/// and `anytime_` commands of a template. In a cluster without those, it is the servers' own work.
[[nodiscard]] std::optional<std::pair<time_point, time_point>> workload_time_in(
    const cluster_layout&, const trace&);

}  // namespace partita::detail
