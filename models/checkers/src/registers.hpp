#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "graph.hpp"

namespace partita::detail {

/// A register operation known to have happened: a successful read, or a write that was acknowledged
/// or read.
struct register_event {
    std::size_t operation = 0;
    std::uint32_t key = 0;
    bool write = false;
    std::uint32_t source = none;    ///< of a read: the write it read from; none: the initial value
    std::uint32_t previous = none;  ///< the event before it in its process
    std::uint32_t chain = 0;
    std::uint32_t position = 0;  ///< in its chain, from 0
};

/// A history of reads and writes, as relations between numbered events.
///
/// A chain is a process. A write of unknown outcome with later events in its process is a separate
/// chain, because it may take effect after them.
struct register_view {
    const client_history* history = nullptr;
    std::vector<register_event> events;  ///< in the history's order
    std::vector<std::vector<std::uint32_t>> chains;

    /// The writes of one chain to one key, in order.
    struct writer {
        std::uint32_t chain = 0;
        std::vector<std::uint32_t> writes;
    };
    std::vector<std::vector<writer>> writers;  ///< by key
};

/// Calls `check` with the view of a history of `read`/`get` and `write`/`put` by key, with each
/// value written once. An unwritten register holds null. A read of any other value is a violation.
[[nodiscard]] result<check_outcome> check_registers(
    const client_history&, const check_bounds&,
    const std::function<check_outcome(const register_view&, step_meter&)>& check);

// The kinds of edges between register events.
constexpr edge_kinds same_process = 1;
constexpr edge_kinds reads_from = 2;
/// Between writes of a key. Its reason is a read that returned the later one's value, by a client
/// that must have known of both.
constexpr edge_kinds overwritten = 4;

/// The edges of process order and reads-from.
[[nodiscard]] graph_edges causal_edges(const register_view&);

/// The cost of joining two clocks. One step covers 16 entries.
constexpr std::uint64_t clock_steps(std::size_t entries) { return 1 + entries / 16; }

/// `A comes before B, because ...`, for each edge of a path, `. ` between.
[[nodiscard]] std::string path_text(const register_view&, const graph_edges&, quoter&);

/// How to report a cycle.
struct cycle_report {
    const char* kind;
    std::string preface;                 ///< of the explanation
    edge_kinds preferred = overwritten;  ///< report a cycle with such an edge if possible
};
/// Returns `violated` if the edges have a cycle. The explanation lists its edges; the last one
/// contradicts the others. The evidence begins with the latest read that is a reason, if any.
[[nodiscard]] check_outcome check_acyclic(const register_view&, const graph_edges&,
                                          const cycle_report&, step_meter&);

/// Returns `violated` for a read of the initial value although `write` was visible to it.
[[nodiscard]] check_outcome initial_read(const register_view&, std::uint32_t read,
                                         std::uint32_t write, const graph_edges&, step_meter&);

}  // namespace partita::detail
