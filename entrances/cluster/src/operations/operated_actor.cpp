#include "operated_actor.hpp"

#include <algorithm>
#include <utility>

#include <partita/runtime/context_access.hpp>
#include <partita/runtime/machine_port.hpp>
#include <partita/runtime/node.hpp>

#include "cluster_actor.hpp"
#include "cluster_operator.hpp"
#include "containers/host_state.hpp"
#include "job_reports.hpp"

namespace partita::detail {
namespace {

struct recreation_timeout {};
PARTITA_MESSAGE(recreation_timeout)

/// With the image, the names and the addresses that it has now.
program current_program(program usual, const cluster_host& host,
                        const supervised_resources& shared) {
    if (!shared.host) return usual;
    const node_id id = host.address.node;
    usual.hosts = shared.host->hosts;
    if (const std::string& name = shared.host->containers[id].host_name; !name.empty())
        usual.container.value().host_name = name;
    if (host.plan.upgrade_image && shared.operations->machines.at(id).is_upgraded)
        usual.container.value().image = host.plan.upgrade_image;
    return usual;
}

}  // namespace

operated_actor::operated_actor(const cluster_layout& cluster, const program& usual, node_id id,
                               supervised_resources& shared)
    : process_actor(current_program(usual, cluster.host_of(id), shared)),
      cluster_(cluster),
      host_(cluster.host_of(id)),
      usual_(usual),
      shared_(shared),
      state_(shared.operations ? &shared.operations->machines.at(id) : &own_state_),
      command_(usual.command) {}

void operated_actor::follow_host() {
    const node_id id = host_.address.node;
    shared_.host->listeners[id] = [this, actor = std::weak_ptr(lifetime_)] {
        if (!actor.expired()) update_hosts(shared_.host->hosts);
    };
    host_state::container_state& container = shared_.host->containers[id];
    container.is_due_for_recreation = false;  // a power loss has interrupted the deployment
    if (std::exchange(container.has_lost_host, false) && host_.lacks_restart_policy())
        start_delay_ = operator_delay(cluster_, host_);
}

void operated_actor::on_host_event(host_event event) {
    host_state::container_state& container = shared_.host->containers.at(host_.address.node);
    if (event == host_event::reboot) container.has_lost_host = true;
    if (event == host_event::recreation) container.is_due_for_recreation = true;
}

bool operated_actor::defers_restart(context& self) {
    // The times in written schedules depend on this.
    constexpr std::chrono::milliseconds creation_time(100);
    if (!shared_.host || !shared_.host->containers.at(self.node()).is_due_for_recreation)
        return false;
    self.send_after(creation_time, recreation_timeout{});
    return true;
}

void operated_actor::recreate(context& self) {
    if (!std::exchange(shared_.host->containers.at(self.node()).is_due_for_recreation, false))
        return;
    shared_.host->rename(self, host_);
    renew(self, true);
    on_new_container(self);
}

void operated_actor::accept_orders(context& self) {
    if (shared_.host) follow_host();
    if (!shared_.operations) return;
    const std::weak_ptr actor(lifetime_);
    ++state_->boots;
    state_->has_processes = state_->is_listening = false;
    state_->take_order = [self, actor](const machine_order& order) mutable {
        if (!actor.expired()) self.send_after(duration{0}, order);
    };
    state_->is_running = [this, actor] { return !actor.expired() && is_program_running(); };
}

bool operated_actor::receive_order(context& self, const envelope& message) {
    if (*message.type == message_type_of<recreation_timeout>) {
        recreate(self);
        return true;
    }
    if (*message.type != message_type_of<machine_order>) return false;
    const auto order = content_of<machine_order>(message);
    carry_out(self, order);
    // A command has its result when it ends, and nothing waits for the other two.
    const bool is_done = order.action != machine_order::run &&
                         order.action != machine_order::kill &&
                         order.action != machine_order::operate;
    if (is_done) shared_.operations->results[order.number] = {};
    return true;
}

void operated_actor::carry_out(context& self, const machine_order& order) {
    constexpr duration grace = std::chrono::seconds(10);
    switch (static_cast<machine_order::kind>(order.action)) {
        case machine_order::stop:
            if (is_program_running())
                context_access::node_of(self).machine()->control(program_action::stop, grace);
            return;
        case machine_order::start:
            if (!state_->has_processes) start(self);
            return;
        case machine_order::empty_disk:
        case machine_order::switch_image:
            return renew(self, order.action == machine_order::switch_image);
        case machine_order::sync:
            (void)sync_disk(self);
            return;
        case machine_order::run:
            boot_once(self);
            jobs_[next_job()] = {order.number};
            start_job(self, order.command, {.input = ""});
            return;
        case machine_order::kill:
            for (const auto& [job, each] : jobs_) {
                if (each.order == order.number) return kill_job(self, job);
            }
            return;
        case machine_order::operate:
            self.spawn_fiber("", [&cluster = cluster_, &shared = shared_](fiber_context& fiber) {
                const auto operation = std::move(shared.operations->due.front());
                shared.operations->due.pop_front();
                cluster_operator person(fiber, cluster, shared);
                operation(person);
            });
            return;
    }
}

void operated_actor::renew(context& self, bool keeps_own_volumes) {
    std::vector<std::string> volumes;
    for (const container_mount& each :
         usual_.container ? usual_.container->mounts : std::vector<container_mount>{}) {
        if (each.volume != 0 ||
            (keeps_own_volumes && each.content != container_mount::source::text))
            volumes.push_back(each.path);
    }
    for (const auto& [job, each] : std::exchange(jobs_, {}))
        shared_.operations->results[each.order] = {.status = 1, .description = "lost its machine"};
    replace_machine(self, current_program(usual_, host_, shared_), volumes);
    on_new_machine(self);
}

void operated_actor::select_command() {
    if (!shared_.operations) return;
    note_full_stop();
    // A cluster that began again from an empty disk would lose its data.
    const bool is_cold = std::exchange(state_->needs_cold_start, false) && !state_->lacks_data;
    if (is_cold)
        ++shared_.operation_counts.try_emplace(cold_start_name, function_outcomes{cold_start_name})
              .first->second.ok;
    command_ = is_cold ? host_.plan.cold_start
                       : (state_->command.empty() ? usual_.command : state_->command);
    set_command(command_);
    state_->is_listening = false;
}

/// A full stop is seen at the first start after it, because a power loss calls no function.
void operated_actor::note_full_stop() {
    operator_state& operations = *shared_.operations;
    const auto is_member = [&](const cluster_host& it) {
        return it.role == host_role::server && it.is_node() && !shared_.stays_down(it.address.node);
    };
    const auto runs = [&](const cluster_host& it) {
        const node_id id = it.address.node;
        return is_member(it) && shared_.is_up(id) && operations.machines.at(id).is_running();
    };
    const bool is_planned = shared_.operated == host_.address.node &&
                            std::ranges::count_if(cluster_.hosts, is_member) == 1;
    if (!shared_.has_ended_setup || !is_member(host_) || is_planned ||
        std::ranges::any_of(cluster_.hosts, runs))
        return;
    for (const cluster_host& each : cluster_.hosts) {
        operations.machines.at(each.address.node).needs_cold_start =
            is_member(each) && !each.plan.cold_start.empty();
    }
    const operation_plan& plan = *cluster_.operations;
    if (!plan.cold_start.empty() && !std::exchange(operations.is_cold, true))
        operations.begin(plan.machine, &cluster_operator::start_cluster);
}

void operated_actor::on_ordered_line(job_id job, output_stream stream, std::string_view line) {
    keep_last_output(jobs_.at(job).last_output, stream, line);
}

void operated_actor::on_ordered_exit(job_id job, program_end end) {
    const ordered_job ended = std::move(jobs_.extract(job).mapped());
    shared_.operations->results[ended.order] = with_last_output(std::move(end), ended.last_output);
}

}  // namespace partita::detail
