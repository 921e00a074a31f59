#pragma once

#include <optional>
#include <string>

#include <partita/trials/supervision.hpp>

#include "cluster_workload.hpp"

namespace partita::detail {

/// Further attempts get unique values above this, which no drawn call or probe reaches.
inline constexpr std::uint64_t repeated_values_min = 500'000;

/// Decides when a client attempts a call with `within=`.
struct awaited_call {
    actor_id step;  ///< waits until the deadline
    time_point begin;
    time_point deadline;
    std::uint32_t errors = 0;

    /// Nothing if no time is left for another attempt.
    [[nodiscard]] std::optional<duration> pause_after_error(time_point now);
};

/// Whether more than half of the members are down, halted or cut off.
[[nodiscard]] bool are_most_out(const std::vector<network_host>& servers, const current_faults&);

/// Goes round the servers from the one of that name, or from the next. Takes the first that is not
/// out, or else just the first.
[[nodiscard]] std::string healthy_server(const std::vector<network_host>&, const std::string& name,
                                         bool takes_next, const current_faults&);

}  // namespace partita::detail
