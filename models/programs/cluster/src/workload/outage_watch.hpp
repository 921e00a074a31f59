#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include <partita/trials/supervision.hpp>
#include <partita/workloads/call.hpp>

#include "cluster_workload.hpp"

namespace partita::detail {

/// Measures how long updates fail while only a minority of the servers is faulty. Each beginning or
/// end of a fault starts that time anew, because it may need a new election. With
/// cluster_workload::outage_max, it also makes updates of its own until one succeeds.
class outage_watch {
   public:
    /// It makes the calls of the watch.
    static constexpr std::uint32_t client = workload_clients_max;

    /// The workload must outlive this.
    explicit outage_watch(const cluster_workload& workload) : workload_(workload) {}

    struct ended_update {
        const workloads::call& request;
        time_point begin;
        time_point end;
        std::optional<std::string> error;  ///< nothing for a success or a refusal
    };
    /// Call for each call of the steps and of the watch. Returns an explanation if the outage has
    /// become too long.
    [[nodiscard]] std::optional<std::string> count(const ended_update&, const current_faults&);

    /// Whether it is unknown that updates work under these faults, although they should.
    [[nodiscard]] bool has_doubt(const current_faults&) const;
    /// Requires: has_doubt(), and its client is idle.
    [[nodiscard]] std::vector<workloads::call> next_calls(const current_faults&);

    [[nodiscard]] duration longest() const { return longest_; }

   private:
    [[nodiscard]] bool is_minority(const current_faults&) const;
    /// Those that should take an update.
    [[nodiscard]] word_list healthy_servers(const current_faults&) const;

    const cluster_workload& workload_;
    std::optional<time_point> since_;      // the first of the updates that have failed in a row
    time_point last_success_{};            // its beginning
    std::set<std::string> late_failures_;  // the servers of those that began after the bound
    duration longest_{0};
    std::uint64_t last_unique_ = 10'000;  // no drawn workload gets this far
    std::size_t turn_ = 0;
    bool has_failed_ = false;
};

}  // namespace partita::detail
