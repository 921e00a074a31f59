#pragma once

#include <optional>

#include <partita/processes/process_actor.hpp>
#include <partita/trials/supervision.hpp>

#include "cluster_layout.hpp"

namespace partita::detail {

struct call_crash {
    bool is_allowed = false;  ///< by a line `allow`
    program_end end;          ///< its description names the call
};

/// For a server that has failed right after one of its calls did. No restart policy excuses that.
/// `start` is that of its program; earlier calls are those of another process.
[[nodiscard]] std::optional<call_crash> crash_at_call(const cluster_layout&, supervised_resources&,
                                                      const context& server, time_point start,
                                                      const program_end&);

}  // namespace partita::detail
