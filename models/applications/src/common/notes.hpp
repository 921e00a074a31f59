#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include <partita/sim/trace.hpp>
#include <partita/trials/account.hpp>

#include "containers.hpp"

/// Trace helpers shared by the properties of several applications.
namespace partita::common {

/// Returns the last note of type T from the current incarnation of each live node.
template <described T>
[[nodiscard]] std::map<node_id, T> last_notes(const trace& trace) {
    std::map<node_id, T> last;
    for (const traced_event& each : trace.events()) {
        if (each.kind == event_kind::crash) last.erase(each.node);
        if (auto note = note_in<T>(trace, each)) last[each.node] = std::move(*note);
    }
    return last;
}

/// Returns the nodes that are up at the end of the trial.
[[nodiscard]] inline std::set<node_id> live_nodes(const evidence& trial) {
    std::set<node_id> up(trial.nodes.begin(), trial.nodes.end());
    for (const node_id each : trial.down) up.erase(each);
    return up;
}

/// Returns the overlays named by `fault switch`.
[[nodiscard]] inline std::set<std::string> overlay_switches(const evidence& trial) {
    std::set<std::string> all;
    for (const traced_event& each : trial.trace.events()) {
        if (each.kind != event_kind::fault) continue;
        const std::string_view text = trial.trace.text(each);
        if (text.starts_with("fault switch ")) all.emplace(text.substr(text.rfind(' ') + 1));
    }
    return all;
}

}  // namespace partita::common
