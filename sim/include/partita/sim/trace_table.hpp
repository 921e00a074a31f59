#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <partita/runtime/ids.hpp>
#include <partita/sim/trace.hpp>

namespace partita {

/// How a trace is laid out as a table.
struct table_options {
    /// The maximum line width. Cells wrap to fit. If that would leave less than 16 characters per
    /// node, all nodes share one column.
    std::size_t columns_max = 160;
    /// Also show spawns, actor exits, timers set, local messages and the runtime's own messages
    /// (membership, acknowledgements).
    bool all = false;
    /// Marks faults in red with terminal escapes.
    bool colour = false;
    /// The number of the last event shown.
    std::uint64_t last = UINT64_MAX;
    /// Commands and notes that this text quotes have a `>` before their number.
    std::string explanation{};
    /// What to print in place of the names of nodes: `n1` to `db`.
    std::map<std::string, std::string, std::less<>> host_names{};
    /// May return other words for the content of an event. Empty ones hide the event.
    std::function<std::optional<std::string>(const traced_event&)> describe{};
};

/// Formats the trace with one row per event and one column per node. Each row starts with the event
/// number and the virtual time in milliseconds.
///
///      #  time (ms) | n1                                 | n2
///     --------------+------------------------------------+------------------------
///     >1      0.000 | > n1 broadcast 42                  |
///      5      0.000 | x prepare -> n2  OMITTED (event 6) |
///      9      1.000 |                                    | <- n1 prepare{value: 42}
///
/// `> ` begins a command and `< ` ends it. `! ` marks a node event such as a crash. Faults and
/// failures span the line. The send of a lost message shows `x` and the reason; disk operations
/// show their faults too. Long cells wrap and are cut with an ellipsis in the fourth line. Equal
/// traces give equal bytes.
[[nodiscard]] std::string to_table(const trace&, const std::vector<node_id>& nodes,
                                   const table_options& = {});

}  // namespace partita
