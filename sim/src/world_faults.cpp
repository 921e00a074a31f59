// Faults of whole nodes and of their disks.

#include <algorithm>
#include <utility>

#include <partita/runtime/space_probe.hpp>
#include <partita/sim/world.hpp>
#include <partita/text/list.hpp>

#include "event_queue.hpp"
#include "network.hpp"
#include "world_host.hpp"

namespace partita {
namespace {

std::string damage_of(const disk_operation& file, const disk_operation& outcome) {
    std::vector<std::string_view> all;
    if (outcome.bytes < file.bytes) all.emplace_back("truncated");
    if (outcome.lost) all.emplace_back("reverted");
    if (outcome.flipped) all.emplace_back("rotten");
    if (outcome.error) all.emplace_back("unreadable");
    return joined(all);
}

/// Lists the faults that affected an operation.
std::string faults_of(const disk_operation& request, const disk_operation& outcome) {
    if (request.verb == disk_verb::rest) return damage_of(request, outcome);
    std::vector<std::string_view> all;
    if (outcome.error) all.emplace_back(*outcome.error == disk_error::full ? "full" : "failed");
    if (outcome.lost) all.emplace_back("lost");
    if (outcome.flipped) all.emplace_back("rotten");
    if (outcome.offset != request.offset && !outcome.error) all.emplace_back("misdirected");
    if (outcome.delay > duration{0}) all.emplace_back("slow");
    if (outcome.kept) {
        bool whole = true;
        for (std::uint64_t each = 1; each <= outcome.sectors(); ++each)
            whole = whole && outcome.kept(each);
        all.emplace_back(whole ? "kept" : "kept in part");
    }
    if (request.verb == disk_verb::rest && outcome.bytes != request.bytes)
        all.emplace_back("truncated");
    if (outcome.withheld) all.emplace_back("withheld");
    if (outcome.kept_size) all.emplace_back("size kept");
    if (outcome.kept_data) all.emplace_back("data kept");
    return joined(all);
}

}  // namespace

using detail::pending;
using detail::pending_kind;

std::vector<node_id> world::nodes() const {
    std::vector<node_id> ids;
    ids.reserve(hosts_.size());
    for (const host& machine : hosts_) ids.push_back(machine.id);
    return ids;
}

bool world::is_up(node_id id) const { return host_of(id).running != nullptr; }

bool world::is_paused(node_id id) const { return host_of(id).paused; }

void world::crash(node_id id) {
    host& machine = host_of(id);
    std::erase(returning_, host_index(id));
    if (!machine.running) return;
    record_node(event_kind::crash, id);
    if (!machine.past) machine.past = std::make_unique<host::crash_history>();
    machine.past->crashes.push_back({trace_.size()});
    machine.past->new_lanes.clear();
    machine.running->crash();
    crashed_nodes_.push_back(std::move(machine.running));
    if (machine.paused || machine.catching_up) --stalls_;
    machine.paused = machine.catching_up = false;
    for (const pending& event : std::exchange(machine.stalled, {})) lose(event, "node down");
    // The handler that crashed may keep writing. Those writes must not reach the new disk.
    auto disk = machine.storage->after_crash();
    old_disks_.push_back(std::exchange(machine.storage, std::move(disk)));
    network_->crashed(host_index(id));
}

void world::restart(node_id id) {
    host& machine = host_of(id);
    if (machine.running || is_returning(id)) return;
    record_node(event_kind::restart, id);
    ++machine.incarnation;
    boot(machine);
    if (!in_event_ && options_.event_done) options_.event_done();
}

void world::restart_at_once(node_id id) {
    host& machine = host_of(id);
    if (is_returning(id)) return;
    crash(id);
    // Messages sent from now on go to the next incarnation.
    ++machine.incarnation;
    returning_.push_back(host_index(id));
}

bool world::is_returning(node_id id) const {
    return std::ranges::find(returning_, host_index(id)) != returning_.end();
}

void world::boot_returning() {
    while (!returning_.empty() && !in_event_) {
        host& machine = hosts_[returning_.front()];
        returning_.erase(returning_.begin());
        record_node(event_kind::restart, machine.id);
        boot(machine);
        if (options_.event_done) options_.event_done();
    }
}

void world::pause(node_id id) {
    host& machine = host_of(id);
    if (!machine.running || machine.paused) return;
    record_node(event_kind::pause, id);
    if (!machine.catching_up) ++stalls_;
    machine.paused = true;
    links_changed();
}

void world::resume(node_id id) {
    host& machine = host_of(id);
    if (!machine.paused) return;
    record_node(event_kind::resume, id);
    machine.paused = false;
    links_changed();
    if (!machine.catching_up) schedule_catch_up(machine);
    machine.catching_up = true;
}

void world::schedule_catch_up(const host& machine) {
    push_for(host_index(machine.id), pending_kind::catch_up, now_, nullptr);
}

/// Records the operation, calls the disk watcher, and records any resulting faults.
void world::at_disk(node_id here, disk_operation& operation) {
    if (is_space_probe(operation)) {
        if (options_.disk) options_.disk(here, operation);
        return;
    }
    const std::string label = label_of(operation);
    const auto record_operation = [&] {
        return record({event_kind::disk, now_, here, {}, nullptr, {}, label});
    };
    const running_node* const instance = find(here);
    event_id number = operation.unsynced ? event_id{} : record_operation();
    const disk_operation request = operation;
    if (options_.disk) options_.disk(here, operation);
    const std::string faults = faults_of(request, operation);
    if (find(here) != instance) {  // it crashed first
        if (operation.unsynced) return;
        record({event_kind::disk_fault, now_, here, {}, nullptr, number, "not done"});
        return;
    }
    if (faults.empty()) return;
    if (operation.unsynced) number = record_operation();
    record({event_kind::disk_fault, now_, here, {}, nullptr, number, faults});
}

}  // namespace partita
