#pragma once

#include <functional>
#include <string>

#include <partita/sim/trace.hpp>
#include <partita/text/json.hpp>

namespace partita::engine {

/// Like to_json(), and lets a function add members to each event.
[[nodiscard]] std::string trace_json(
    const trace&, const std::function<void(const traced_event&, json_object&)>& add_members);

}  // namespace partita::engine
