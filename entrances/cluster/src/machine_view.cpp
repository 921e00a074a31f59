#include "machine_view.hpp"

#include <map>
#include <optional>
#include <utility>

#include "containers/declared_ports.hpp"
#include "containers/restart_timing.hpp"
#include "side_modes.hpp"

namespace partita::detail {

bool machine_view::is_in_plain_setup() const {
    return options.waits_for_setup && !shared.has_ended_setup && !options.has_start_sites &&
           shared.parameters->is(aged_updates_parameter, "0") &&
           shared.parameters->is(aged_minutes_parameter, "0");
}

bool machine_view::has_ended_start(const context& self) const {
    if (options.waits_for_setup) return shared.has_ended_setup;
    return shared.last_data.contains(self.node()) ||
           self.now().time_since_epoch() >= steady_run_time;
}

bool machine_view::syncs_setup() const {
    return options.is_one_program || shared.parameters->is(setup_sync_parameter, "on") ||
           (options.host.has_spared_start &&
            shared.parameters->is(setup_sync_parameter, spared_starts_value));
}

job_options machine_view::with_usual_input(job_options job) const {
    if (options.host.program.container && !job.input) job.input = "";
    return job;
}

bool machine_view::leaves_out(context& self) const {
    if (options.host.role == host_role::server || runs_workload || !omits_written_clients(shared))
        return false;
    self.note(program_exit{false, options.host.address.name + " is left out"});
    return true;
}

void machine_view::record_data(const context& self, node_id sender) const {
    const bool is_client = options.host.role == host_role::client;
    if (runs_workload) shared.last_answerer = sender;
    // The packets of a long reply arrive together.
    const time_point last = std::exchange(shared.last_data[self.node()], self.now());
    if (last != self.now() && is_client) ++shared.replies;
    if (is_client && !runs_workload) shared.has_acknowledged = true;
}

void machine_view::record_port(node_id machine, std::uint16_t port, bool is_open) const {
    const std::optional<container>& settings = options.host.program.container;
    if (options.host.role != host_role::server || !settings || !declares_port(*settings, port))
        return;
    std::map<std::uint16_t, bool>& ports = shared.ports[machine];
    if (is_open || ports.contains(port)) ports[port] = is_open;
}

}  // namespace partita::detail
