#include <partita/applications/broadcast.hpp>

#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "../common/notes.hpp"
#include "bugs.hpp"
#include "messages.hpp"

namespace partita::broadcast {
namespace {

// ---- client commands ---------------------------------------------------------------------------

response run_broadcast(fiber_context& self, const command& request) {
    return common::call_local(self, broadcaster_name, client_broadcast{request.arguments[0]});
}

response run_delivered(fiber_context& self, const command&) {
    return common::call_local<common::client_values>(self, broadcaster_name, client_read{});
}

// ---- properties --------------------------------------------------------------------------------

std::optional<finding> nothing_is_created(const evidence& trial) {
    std::map<broadcast_id, std::string> texts;
    for (auto& [node, time, each] : trial.trace.notes<value_made>()) texts[each.id] = each.text;
    for (const auto& [node, time, each] : trial.trace.notes<value_delivered>()) {
        if (texts.contains(each.id) && texts[each.id] == each.text) continue;
        return finding{"delivered what nobody broadcast", node.name() + " delivered " + each.text};
    }
    return std::nullopt;
}

std::optional<finding> nothing_is_delivered_twice(const evidence& trial) {
    std::map<node_id, std::set<broadcast_id>> delivered;  // in this incarnation
    for (const traced_event& each : trial.trace.events()) {
        if (each.kind == event_kind::crash) delivered.erase(each.node);
        const auto note = note_in<value_delivered>(trial.trace, each);
        if (!note || delivered[each.node].insert(note->id).second) continue;
        return finding{"delivered twice", each.node.name() + " delivered " + note->text + " twice"};
    }
    return std::nullopt;
}

/// Returns true for a fault, a recovery, a lost message or a connection change.
bool is_disturbance(const trace& trace, const traced_event& event) {
    switch (event.kind) {
        case event_kind::fault:
        case event_kind::crash:
        case event_kind::restart:
            return true;
        case event_kind::drop:
            return trace.text(event) != "came by another way before";
        default:
            return note_in<link_changed>(trace, event).has_value();
    }
}

/// The final state of a trial, derived from its notes.
struct final_state {
    struct broadcast {
        value_made note;
        time_point time;
        std::set<node_id> survivors;  ///< nodes that have been up since `time`
    };
    std::vector<broadcast> broadcasts;
    std::map<node_id, std::set<broadcast_id>> delivered;
    std::map<node_id, std::set<node_id>> links;
    time_point last_disturbance;

    explicit final_state(const evidence& trial) {
        const trace& trace = trial.trace;
        std::set<node_id> up(trial.nodes.begin(), trial.nodes.end());
        for (const traced_event& each : trace.events()) {
            if (is_disturbance(trace, each)) last_disturbance = each.at;
            if (each.kind == event_kind::restart) up.insert(each.node);
            if (each.kind == event_kind::crash) {
                up.erase(each.node);
                delivered.erase(each.node);
                links.erase(each.node);
                for (broadcast& before : broadcasts) before.survivors.erase(each.node);
            }
            if (auto note = note_in<value_made>(trace, each))
                broadcasts.push_back({std::move(*note), each.at, up});
            if (const auto note = note_in<value_delivered>(trace, each))
                delivered[each.node].insert(note->id);
            if (const auto note = note_in<link_changed>(trace, each)) {
                if (note->is_up) links[each.node].insert(note->with);
                if (!note->is_up) links[each.node].erase(note->with);
            }
        }
    }
    /// Returns the nodes reachable from `first`.
    [[nodiscard]] std::set<node_id> reachable_from(node_id first) const {
        std::set<node_id> reached{first};
        std::vector<node_id> queue{first};
        for (std::size_t next = 0; next < queue.size(); ++next) {
            for (const node_id each : common::at_or_default(links, queue[next])) {
                if (reached.insert(each).second) queue.push_back(each);
            }
        }
        return reached;
    }
};

/// Returns how long after a broadcast faults are tolerated. Trees retain a message for a minute and
/// announce it to one neighbour every 10 s.
duration fault_window(const evidence& trial, bool is_direct) {
    if (is_direct) return std::chrono::seconds(45);
    const auto neighbours = static_cast<std::int64_t>(trial.nodes.size()) - 1;
    return std::chrono::seconds(55 - 10 * neighbours);
}

std::optional<finding> all_deliver(const evidence& trial) {
    final_state notes(trial);
    for (const final_state::broadcast& each : notes.broadcasts) {
        const bool is_direct = !each.note.known.empty();
        if (notes.last_disturbance - each.time > fault_window(trial, is_direct)) continue;
        const auto has = [&](node_id node) { return notes.delivered[node].contains(each.note.id); };
        for (const node_id witness : each.survivors) {
            if (is_direct ? witness != each.note.id.root : !has(witness)) continue;
            const std::set<node_id> reachable = notes.reachable_from(witness);
            for (const node_id other : each.survivors) {
                const bool is_target = !is_direct || common::contains(each.note.known, other);
                if (!is_target || !reachable.contains(other) || has(other)) continue;
                return finding{"not delivered by all", witness.name() + " has " + each.note.text +
                                                           ", and " + other.name() +
                                                           " never delivered it"};
            }
        }
    }
    return std::nullopt;
}

bool by_actor(const settings& settings) { return settings.is("by", "actor"); }

std::optional<finding> grafts_go_to_live_nodes(const evidence& trial) {
    std::map<node_id, std::set<node_id>> down;
    for (const traced_event& each : trial.trace.events()) {
        if (each.kind == event_kind::crash) down.erase(each.node);
        if (const auto link = note_in<link_changed>(trial.trace, each)) {
            if (link->is_up) down[each.node].erase(link->with);
            if (!link->is_up) down[each.node].insert(link->with);
        }
        const auto request = note_in<asks>(trial.trace, each);
        if (!request || !down[each.node].contains(request->whom)) continue;
        return finding{"asks who is gone", each.node.name() + " asked " + request->whom.name() +
                                               " for a message after it lost it"};
    }
    return std::nullopt;
}

/// The messages that one broadcast caused.
struct broadcast_cost {
    broadcast_id id;
    time_point time;
    bool undisturbed = true;                             ///< no other activity, no graft needed
    std::map<node_id, node_id> delivered{};              ///< receiver to sender
    std::set<std::pair<node_id, node_id>> duplicates{};  ///< sender, receiver
    std::set<std::pair<node_id, node_id>> prunes{};      ///< receiver, sender

    void add(const trace& trace, const traced_event& event) {
        constexpr duration latency_max = std::chrono::milliseconds(50);  // below the graft timeout
        if (const auto note = note_in<value_delivered>(trace, event)) {
            undisturbed = undisturbed && note->id == id && event.at - time < latency_max;
            delivered[event.node] = note->by;
        } else if (const auto again = note_in<came_again>(trace, event)) {
            undisturbed = undisturbed && again->id == id;
            // Duplicates created by the network do not count.
            if (delivered[event.node] != again->by) duplicates.emplace(again->by, event.node);
        } else if (const auto stop = note_in<told_to_stop>(trace, event)) {
            prunes.emplace(event.node, stop->by);
        } else if (const auto request = note_in<asked_for>(trace, event)) {
            undisturbed = undisturbed && request->wanted == id;
        } else if (is_disturbance(trace, event)) {
            undisturbed = false;
        }
    }
    /// Returns true if all nodes delivered and every redundant link was pruned at both ends.
    [[nodiscard]] bool makes_a_tree(std::size_t nodes) const {
        return undisturbed && delivered.size() == nodes && duplicates == prunes;
    }
};

/// Returns true if, after `event`, a copy of the broadcast arrives or an older message is lost.
bool is_in_flight(const trace& trace, const broadcast_id& id, event_id event) {
    return std::ranges::any_of(trace.events(), [&](const traced_event& each) {
        if (each.id.value < event.value) return false;
        if (each.kind == event_kind::drop) return each.cause.value < event.value;
        const auto again = note_in<came_again>(trace, each);
        return again && again->id == id;
    });
}

std::optional<finding> one_message_per_node(const evidence& trial) {
    broadcast_cost last;
    bool is_tree = false;  // after the previous broadcast
    for (const traced_event& each : trial.trace.events()) {
        if (const auto note = note_in<value_made>(trial.trace, each)) {
            is_tree = last.makes_a_tree(trial.nodes.size()) &&
                      !is_in_flight(trial.trace, last.id, each.id);
            last = {note->id, each.at};
            continue;
        }
        last.add(trial.trace, each);
        if (!is_tree || !last.undisturbed || last.duplicates.empty() ||
            last.delivered.size() != trial.nodes.size())
            continue;
        const auto& [sender, receiver] = *last.duplicates.begin();
        return finding{"a tree with a link too many",
                       sender.name() + " handed a value on to " + receiver.name() +
                           ", which had it, though all had the one before in peace"};
    }
    return std::nullopt;
}

}  // namespace

application to_all() {
    return define_application("broadcast")
        .about("broadcast over any overlay, by trees (Plumtree) or directly")
        .nodes({.least = 2, .most = 1'000, .usual = 3})
        .option({"by", "runtime", "the layer that maintains the trees", {"runtime", "actor"}})
        .option(bug::option())
        .on_start(start_node)
        .model(common::used_values{})
        .command(common::with_new_value(0, {.usage = "broadcast VALUE",
                                            .about = "every node delivers VALUE",
                                            .run = run_broadcast,
                                            .arguments = one_integer(1, 99)}))
        .command({.usage = "delivered",
                  .about = "returns this node's values in order of delivery",
                  .run = run_delivered,
                  .arguments = no_arguments()})
        .command(common::idle_command({"300ms", "1s", "3s"}))
        .workload({"n1 broadcast 1", "n2 broadcast 2", "n3 idle 1s", "n3 delivered"})
        .always("no-creation", "every delivered value was broadcast", nothing_is_created)
        .always("no-duplication", "a node delivers a value once per incarnation",
                nothing_is_delivered_twice)
        .always("reliable", "connected nodes that stay up deliver the same values", all_deliver)
        .always(
            {{"thrifty", "after an undisturbed broadcast, the next costs one message per node",
              one_message_per_node, by_actor},
             {"asks-the-living", "no node requests a message from a node that it knows has left",
              grafts_go_to_live_nodes, by_actor}})
        // Trees exchange summaries for a minute.
        .bounds({.settle_max = std::chrono::minutes(2)});
}

}  // namespace partita::broadcast
