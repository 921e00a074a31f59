#pragma once

#include <optional>
#include <string>

#include <partita/processes/call_log.hpp>

/// What a call has stored.
namespace partita::detail {

struct stored_change {
    node_id node;
    std::string file{};     ///< the last that was synced, or else written
    std::size_t files = 0;  ///< that were written and synced; 0 if the change may not be durable
};

/// What the callee has written while it handled the call, itself or through further calls. Leaves
/// out the writes that the call `repeated` had made too. A write that was due anyway, because its
/// file changes at regular times between calls, does not count as synced. Requires: both were
/// handled.
[[nodiscard]] std::optional<stored_change> change_during(const call_log&, std::size_t call,
                                                         std::optional<std::size_t> repeated = {});

}  // namespace partita::detail
