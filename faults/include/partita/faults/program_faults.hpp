#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>

#include <partita/faults/kind_type.hpp>
#include <partita/runtime/call_port.hpp>
#include <partita/runtime/child_port.hpp>
#include <partita/runtime/container_port.hpp>
#include <partita/runtime/machine_port.hpp>

namespace partita {

struct nemesis_environment;

/// The counts of program_faults under their older names.
struct program_fault_counts {
    std::uint32_t kills = 0;
    std::uint32_t stops = 0;
    std::uint32_t starts = 0;  ///< after a kill or a stop
    std::uint32_t freezes = 0;
    std::uint32_t resets = 0;
    std::uint32_t segmentations = 0;
    std::uint32_t stalls = 0;
};

/// Applies faults to the programs of nodes, and tracks which have ended or are frozen. The machine
/// keeps running. All functions have no effect on a node that is down or runs no program.
class program_faults {
   public:
    explicit program_faults(const nemesis_environment& environment) : environment_(environment) {}

    /// Returns null if the node is down or runs no program.
    [[nodiscard]] machine_port* machine_of(node_id) const;
    /// Returns null unless its program is running.
    [[nodiscard]] child_port* children_of(node_id) const;

    /// Returns null unless the node is up, and is a container on the host.
    [[nodiscard]] container_port* container_of(node_id) const;
    /// Returns null unless the node is up, and its calls can fail.
    [[nodiscard]] call_port* calls_of(node_id) const;

    /// Kills or stops the program. Returns false if the node has no machine. `kind` is what counts,
    /// if that is not the kind of the action.
    bool end(node_id, program_action, duration grace, std::optional<fault_kind> kind = {});
    /// Starts the program again if a fault has ended it.
    void start(node_id);
    void start_all();
    void freeze(node_id);
    void thaw(node_id);
    /// Call when children of the program are frozen, and when they continue.
    void note_frozen_children(node_id, bool are_frozen);
    /// Also if only a child is frozen.
    [[nodiscard]] bool is_ended_or_frozen(node_id id) const {
        return ended_.contains(id) || frozen_.contains(id) || partly_frozen_.contains(id);
    }
    /// Call when the node loses power. Its program then starts with the machine.
    void forget(node_id);

    /// `peer` may be empty; see machine_port::reset_connection.
    void reset_connection(node_id, node_id peer);
    /// Requires: the action fits the packet at that node's machine.
    void alter_stream(node_id, stream_action, const envelope& packet, std::uint64_t bytes);

    /// Call when a fault has taken effect. Requires: its row has a fault_effect.
    void count(fault_kind);
    [[nodiscard]] std::uint32_t count_of(fault_kind kind) const {
        return counts_.at(static_cast<std::size_t>(kind));
    }
    /// How often a program has started again after a fault had ended it.
    [[nodiscard]] std::uint32_t starts() const { return starts_; }

    // Older names.
    void count_stall();
    [[nodiscard]] program_fault_counts counts() const;

   private:
    const nemesis_environment& environment_;
    std::set<node_id> ended_;
    std::set<node_id> frozen_;
    std::set<node_id> partly_frozen_;
    std::array<std::uint32_t, fault_kinds_max> counts_{};
    std::uint32_t starts_ = 0;
};

}  // namespace partita
