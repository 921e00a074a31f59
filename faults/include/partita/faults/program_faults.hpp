#pragma once

#include <cstdint>
#include <set>

#include <partita/runtime/machine_port.hpp>

namespace partita {

struct nemesis_environment;

/// How often the faults of programs have taken effect in a trial.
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

    /// Kills or stops the program. Returns false if the node has no machine.
    bool end(node_id, program_action, duration grace);
    /// Starts the program again if a fault has ended it.
    void start(node_id);
    void start_all();
    void freeze(node_id);
    void thaw(node_id);
    /// Call when the node loses power. Its program then starts with the machine.
    void forget(node_id);

    /// `peer` may be empty; see machine_port::reset_connection.
    void reset_connection(node_id, node_id peer);
    /// Requires: the action fits the packet at that node's machine.
    void alter_stream(node_id, stream_action, const envelope& packet, std::uint64_t bytes);

    void count_stall() { ++counts_.stalls; }
    [[nodiscard]] const program_fault_counts& counts() const { return counts_; }

   private:
    const nemesis_environment& environment_;
    std::set<node_id> ended_;
    std::set<node_id> frozen_;
    program_fault_counts counts_;
};

}  // namespace partita
