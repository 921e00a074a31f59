#include <partita/applications/replication.hpp>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <partita/checkers/linearizability.hpp>
#include <partita/runtime/node.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/trials/clients.hpp>

#include "../common/clients.hpp"
#include "../common/notes.hpp"
#include "replica.hpp"

namespace partita::replication {
namespace {

replica_options options_of(const settings& settings) {
    const variant variant = settings.is("variant", "plain")   ? variant::plain
                            : settings.is("variant", "acked") ? variant::acked
                                                              : variant::membership;
    return {variant, bug(settings)};
}

// ---- client commands ---------------------------------------------------------------------------

response run_read(fiber_context& self, const command& request) {
    const auto reply = self.call<answered>(self.local(replica_name),
                                           client_read{request.arguments[0]}, client_time);
    return reply ? response::ok(reply->value) : response::unknown("timeout");
}

response run_write(fiber_context& self, const command& request) {
    const client_write message{request.arguments[0], request.arguments[1]};
    return common::ok_or_timeout(
        self.call<answered>(self.local(replica_name), message, client_time));
}

// ---- properties --------------------------------------------------------------------------------

/// Returns the replica whose log a view change would choose. Requires: `up` is not empty.
const std::pair<const node_id, replica_is>& newest_of(const std::map<node_id, replica_is>& up) {
    return *std::ranges::max_element(up, {}, [](const auto& it) { return it.second.known.rank(); });
}

std::optional<finding> linearizable(const evidence& trial) {
    const client_history all = common::register_history(trial.history);
    return finding_of(check_stock_model("register", kept_order::real_time, all), all);
}

/// Returns the number of writes with the same key and value as `write`.
std::ptrdiff_t equal_writes(const history& all, const command& write) {
    return std::ranges::count_if(all, [&](const operation& each) {
        return each.command.name == write.name && each.command.arguments == write.arguments;
    });
}

/// Finds an acknowledged write that the log lacks, or a write logged more often than requested.
std::optional<finding> check_log(const evidence& trial, node_id node,
                                 const std::vector<entry>& log) {
    for (const operation& each : trial.history) {
        if (each.command.name != "write") continue;
        const auto copies = std::ranges::count_if(log, [&](const entry& item) {
            return item.key == each.command.arguments[0] && item.value == each.command.arguments[1];
        });
        command plain = each.command;
        plain.background = false;
        const std::string text = "'" + to_text(plain) + "'";
        if (copies == 0 && each.response.kind == response_kind::ok)
            return finding{.kind = "acknowledged write lost",
                           .explanation = node.name() + " has no " + text,
                           .citation = {.subject = each.invoked_position}};
        if (copies > equal_writes(trial.history, each.command))
            return finding{.kind = "write done twice",
                           .explanation = node.name() + " did " + text + " twice",
                           .citation = {.subject = each.invoked_position}};
    }
    return std::nullopt;
}

std::optional<finding> writes_are_kept(const evidence& trial) {
    if (!options_of(trial.settings).changes_views()) {
        std::map<node_id, replica_state> last;  // includes the disks of nodes that are down
        for (auto& each : trial.trace.notes<replica_is>())
            last[each.node] = std::move(each.value.known);
        for (const auto& [node, state] : last) {
            if (auto violation = check_log(trial, node, state.log)) return violation;
        }
        return std::nullopt;
    }
    const auto up = common::last_notes<replica_is>(trial.trace);
    if (up.size() <= trial.nodes.size() / 2) return std::nullopt;
    return check_log(trial, newest_of(up).first, newest_of(up).second.known.log);
}

/// A liveness property, so it covers only nodes that are up at the end.
std::optional<finding> converged(const evidence& trial) {
    const replica_options options = options_of(trial.settings);
    const auto up = common::last_notes<replica_is>(trial.trace);
    const bool all_up = up.size() == trial.nodes.size();
    const bool enough = options.changes_views() ? up.size() > trial.nodes.size() / 2 : all_up;
    if (!enough) return std::nullopt;
    const replica_state& newest = newest_of(up).second.known;
    const auto primary = up.find(newest.now.primary);
    if (primary != up.end() && primary->second.known.committed < newest.last_index()) {
        return finding{"stuck write", "place " + std::to_string(newest.last_index()) + " of " +
                                          newest.now.primary.name() + " is still not committed"};
    }
    for (const auto& [node, note] : up) {
        if (all_up && note.known.log != newest.log)
            return finding{"replicas differ", node.name() + " and " + newest_of(up).first.name()};
    }
    return std::nullopt;
}

std::optional<finding> quiet(const evidence& trial) {
    // Overlays that optimize their neighbours never stop their timers.
    const std::set<std::string> quiet_overlays{"none", "full-mesh", "client-server", "static",
                                               "ring"};
    const bool was_changed = !common::overlay_switches(trial).empty();
    if (was_changed || !quiet_overlays.contains(trial.settings.value("overlay")))
        return std::nullopt;
    if (trial.quiescent || common::last_notes<replica_is>(trial.trace).size() != trial.nodes.size())
        return std::nullopt;
    return finding{"retries for ever", "all nodes are up, and yet timers go on"};
}

}  // namespace

application primary_backup() {
    return define_application("primary-backup")
        .about("primary-backup replication after Alsberg and Day, with and without view changes")
        .nodes({.least = 2, .most = 7, .usual = 3})
        .option({"variant",
                 "membership",
                 "acked: resends unacknowledged writes; membership: also replaces failed nodes",
                 {"plain", "acked", "membership"}})
        .option(bug::option())
        .on_start([](node& here, const settings& settings) {
            spawn_replica(here, options_of(settings), nodes_of(settings));
        })
        .model(common::used_values{})
        .command(common::with_new_value(
            1, {.usage = "write KEY VALUE",
                .about = "sets KEY to VALUE",
                .run = run_write,
                .arguments = each_of(common::few_keys(), one_integer(1, 99))}))
        .command({.usage = "read KEY",
                  .about = "returns the value of KEY from the primary",
                  .run = run_read,
                  .arguments = common::few_keys()})
        .workload({"n1 write x 1", "n2 read x"})
        .commands_most(6)
        .clients_most(3)
        .always("linearizable", "each operation takes effect atomically while it runs",
                linearizable)
        .always("kept", "an acknowledged write is kept, and no write is done twice",
                writes_are_kept)
        .always({{"converged", "live nodes end with the same, fully committed log", converged,
                  [](const settings& settings) { return options_of(settings).retries(); }}})
        .always("quiet", "retries stop once all nodes are up", quiet);
}

}  // namespace partita::replication
