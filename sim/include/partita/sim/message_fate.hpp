#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include <partita/runtime/ids.hpp>
#include <partita/runtime/payload.hpp>

namespace partita {

/// Overrides the latency model for one message.
struct message_fate {
    /// The arrival time of each copy; empty if the message is lost. Past times mean now. The
    /// message reaches the incarnation that is running at that time.
    std::vector<time_point> arrivals;
    std::string_view reason;         ///< why it is lost; must outlive the world
    std::optional<payload> content;  ///< if set, replaces the payload
};

}  // namespace partita
