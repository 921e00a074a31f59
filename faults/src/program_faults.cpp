#include <partita/faults/kind.hpp>
#include <partita/faults/program_faults.hpp>

#include <partita/faults/nemesis.hpp>
#include <partita/runtime/node.hpp>
#include <partita/text/assert.hpp>

namespace partita {

machine_port* program_faults::machine_of(node_id id) const {
    const node* const host = environment_.find(id);
    return host == nullptr ? nullptr : host->machine();
}

container_port* program_faults::container_of(node_id id) const {
    auto* const container = dynamic_cast<container_port*>(machine_of(id));
    return container != nullptr && container->is_on_host() ? container : nullptr;
}

call_port* program_faults::calls_of(node_id id) const {
    return dynamic_cast<call_port*>(machine_of(id));
}

bool program_faults::end(node_id id, program_action action, duration grace,
                         std::optional<fault_kind> kind) {
    machine_port* const machine = machine_of(id);
    if (machine == nullptr) return false;
    const bool kills = action == program_action::kill;
    if (machine->is_running()) count(kind.value_or(kills ? fault_kind::kill : fault_kind::stop));
    // SIGKILL also ends a frozen program, but SIGTERM waits until it continues.
    if (kills) frozen_.erase(id);
    ended_.insert(id);
    partly_frozen_.erase(id);
    machine->control(action, grace);
    return true;
}

void program_faults::start(node_id id) {
    if (ended_.erase(id) == 0) return;
    machine_port* const machine = machine_of(id);
    if (machine == nullptr) return;
    ++starts_;
    machine->control(program_action::start, {});
}

void program_faults::start_all() {
    // A program that starts can reach a site and end again, so iterate over a copy.
    for (const node_id id : std::set(ended_)) start(id);
}

void program_faults::freeze(node_id id) {
    machine_port* const machine = machine_of(id);
    if (machine == nullptr) return;
    if (frozen_.insert(id).second && machine->is_running()) count(fault_kind::freeze);
    machine->control(program_action::freeze, {});
}

child_port* program_faults::children_of(node_id id) const {
    machine_port* const machine = machine_of(id);
    return machine != nullptr && machine->is_running() ? dynamic_cast<child_port*>(machine)
                                                       : nullptr;
}

void program_faults::thaw(node_id id) {
    if (child_port* const children = children_of(id)) children->thaw_children();
    partly_frozen_.erase(id);
    if (frozen_.erase(id) == 0) return;
    if (machine_port* const machine = machine_of(id)) machine->control(program_action::thaw, {});
}

void program_faults::note_frozen_children(node_id id, bool are_frozen) {
    if (are_frozen) {
        partly_frozen_.insert(id);
    } else {
        partly_frozen_.erase(id);
    }
}

void program_faults::forget(node_id id) {
    partly_frozen_.erase(id);
    ended_.erase(id);
    frozen_.erase(id);
}

void program_faults::reset_connection(node_id id, node_id peer) {
    machine_port* const machine = machine_of(id);
    if (machine == nullptr) return;
    count(fault_kind::reset);
    machine->reset_connection(peer);
}

void program_faults::alter_stream(node_id id, stream_action action, const envelope& packet,
                                  std::uint64_t bytes) {
    count(action == stream_action::reset ? fault_kind::reset : fault_kind::segmentation);
    machine_of(id)->alter_stream(action, packet, bytes);
}

void program_faults::count(fault_kind kind) {
    PARTITA_ASSERT(row_of(kind).effect != nullptr);
    ++counts_.at(static_cast<std::size_t>(kind));
}

void program_faults::count_stall() { count(fault_kind::stall); }

program_fault_counts program_faults::counts() const {
    return {.kills = count_of(fault_kind::kill),
            .stops = count_of(fault_kind::stop),
            .starts = starts_,
            .freezes = count_of(fault_kind::freeze),
            .resets = count_of(fault_kind::reset),
            .segmentations = count_of(fault_kind::segmentation),
            .stalls = count_of(fault_kind::stall)};
}

}  // namespace partita
