#pragma once

#include <optional>
#include <utility>

#include <partita/sim/trace.hpp>

#include "cluster_file.hpp"

namespace partita::detail {

/// For application::workload_time. The workload consists of the `client` lines and of the drivers
/// and `anytime_` commands of a template. If there is no template and no client sends a
/// packet, it is the programs' own work, for the whole trial.
[[nodiscard]] std::optional<std::pair<time_point, time_point>> workload_time_in(
    const cluster_layout&, const trace&);

}  // namespace partita::detail
