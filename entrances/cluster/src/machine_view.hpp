#pragma once

#include <cstdint>

#include <partita/processes/process_actor.hpp>
#include <partita/trials/supervision.hpp>

#include "cluster_actor.hpp"

namespace partita::detail {

/// What the actor of a machine concludes from the state that all machines share, and adds to it.
struct machine_view {
    const cluster_actor_options& options;
    supervised_resources& shared;
    bool runs_workload = false;  ///< it has the generated clients

    /// Faults and an ageing belong to the trial, so what happens there is no mistake in the file.
    [[nodiscard]] bool is_in_plain_setup() const;
    /// Until then, a server may fail because those that it needs are not up yet.
    [[nodiscard]] bool has_ended_start(const context&) const;
    /// Whether its files are made durable at the end of the set-up.
    [[nodiscard]] bool syncs_setup() const;
    /// In a container, only an adapter has a standard input that stays open.
    [[nodiscard]] job_options with_usual_input(job_options) const;

    /// Returns whether it is a written client in a side trial without those, and then ends it.
    [[nodiscard]] bool leaves_out(context&) const;
    void record_data(const context&, node_id sender) const;
    void record_port(node_id, std::uint16_t port, bool is_open) const;
};

}  // namespace partita::detail
