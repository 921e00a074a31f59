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
/// end of a fault starts that time again, because it may need a new election. With
/// cluster_workload::outage_max, it also makes updates of its own.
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

    /// Whether these faults need not last any longer. A cluster may go on working for a while, for
    /// example until a lease has run out.
    [[nodiscard]] bool knows_enough(const current_faults&) const;
    [[nodiscard]] bool is_call_due(const current_faults&, time_point now) const;
    /// One update, for the next server. Around that of a lock, all that may hold it release it.
    [[nodiscard]] std::vector<workloads::call> next_calls();

    [[nodiscard]] duration longest() const { return longest_; }

   private:
    /// Whether updates should work.
    [[nodiscard]] bool is_minority(const current_faults&) const;
    [[nodiscard]] bool is_promised(const current_faults&) const;
    /// The number of ways to send a call.
    [[nodiscard]] std::size_t choices() const;
    [[nodiscard]] std::string explanation_for(const ended_update&, const current_faults&) const;

    const cluster_workload& workload_;
    std::optional<time_point> since_;      // the first of the updates that have failed in a row
    time_point last_success_{};            // its beginning
    std::set<std::string> late_failures_;  // the servers of those that began after the bound
    std::set<std::uint32_t> callers_;      // the clients of all updates
    duration longest_{0};
    std::uint64_t last_unique_ = 10'000;  // beyond the values of all drawn workloads
    std::size_t turn_ = 0;                // it stays with a server that works
    bool has_failed_ = false;
};

}  // namespace partita::detail
