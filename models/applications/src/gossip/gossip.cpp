#include <partita/applications/gossip.hpp>

#include <algorithm>
#include <set>

#include <partita/schedules/codec.hpp>

#include "../common/notes.hpp"
#include "gossiper.hpp"

namespace partita::gossip {
namespace {

// In the order of protocol_kind.
const std::vector<std::string> protocols{"direct-mail", "direct-mail-acked", "anti-entropy",
                                         "rumor-mongering"};

gossip_options options_of(const settings& settings) {
    return {static_cast<protocol_kind>(common::index_of(protocols, settings.value("protocol"))),
            *parse_duration(settings.value("certificates")), bug(settings),
            common::shared_nodes_of(settings)};
}

// ---- client commands ---------------------------------------------------------------------------

response run_put(fiber_context& self, const command& request) {
    const std::string& key = request.arguments[0];
    if (key.starts_with(message_prefix)) return response::fail("the key of a message");
    const bool deletes = request.name == "delete";
    return common::call_local(self, gossiper_name,
                              client_put{key, deletes ? "" : request.arguments[1], deletes});
}

response run_broadcast(fiber_context& self, const command& request) {
    return common::call_local(self, gossiper_name, client_broadcast{request.arguments[0]});
}

response run_read(fiber_context& self, const command& request) {
    return common::call_local<common::client_value>(self, gossiper_name,
                                                    client_read{request.arguments[0]});
}

// ---- properties --------------------------------------------------------------------------------

using timed_update = trace::noted<update_made>;

/// The final state of a trial, derived from its notes.
struct final_state {
    std::set<node_id> up;
    std::set<std::string> keys;
    std::vector<timed_update> updates;
    std::map<node_id, items> contents;
    std::map<node_id, std::set<update_id>> delivered;

    explicit final_state(const trace& trace) : updates(trace.notes<update_made>()) {
        for (const traced_event& each : trace.events()) {
            if (each.kind == event_kind::crash) up.erase(each.node);
            if (note_in<node_started>(trace, each)) up.insert(each.node);
            if (auto note = note_in<node_holds>(trace, each))
                contents[each.node][note->key] = std::move(note->content);
            if (const auto note = note_in<message_delivered>(trace, each))
                delivered[each.node].insert(note->id);
        }
        for (const timed_update& each : updates) keys.insert(each.value.key);
    }
};

/// Returns the item that a read at this node would see; empty if deleted.
const item& visible(const final_state& notes, node_id id, const std::string& key) {
    static const item nothing;
    const item& content = common::at_or_default(common::at_or_default(notes.contents, id), key);
    return content.deleted ? nothing : content;
}

std::string display_value(const item& item) {
    return item == gossip::item{} ? std::string(common::not_found) : item.value;
}

/// The keys that a property covers: all, or those written only by nodes that are up at the end.
enum class writers : std::uint8_t { all, up };

bool is_in_scope(writers scope, const final_state& notes, const std::string& key) {
    return scope == writers::all ||
           std::ranges::all_of(notes.updates, [&](const timed_update& each) {
               return each.value.key != key || notes.up.contains(each.node);
           });
}

std::optional<finding> nothing_is_created(const evidence& trial) {
    std::map<update_id, update_made> updates;
    for (auto& each : trial.trace.notes<update_made>())
        updates[each.value.content.id] = std::move(each.value);
    for (const auto& [node, time, note] : trial.trace.notes<node_holds>()) {
        if (note.content == item{}) continue;
        const update_made* const origin = common::lookup(updates, note.content.id);
        if (origin && origin->key == note.key && origin->content.value == note.content.value)
            continue;
        return finding{"holds what nobody wrote",
                       node.name() + " held " + note.key + " = " + note.content.value};
    }
    return std::nullopt;
}

std::optional<finding> nothing_is_delivered_twice(const evidence& trial) {
    std::set<std::pair<node_id, update_id>> deliveries;
    for (const auto& [node, time, message] : trial.trace.notes<message_delivered>()) {
        if (deliveries.emplace(node, message.id).second) continue;
        return finding{"delivered twice", node.name() + " delivered " + message.value + " twice"};
    }
    return std::nullopt;
}

std::optional<finding> all_deliver(const evidence& trial, writers scope) {
    final_state notes(trial.trace);
    for (const timed_update& each : notes.updates) {
        if (!each.value.message || !is_in_scope(scope, notes, each.value.key)) continue;
        const auto has = [&](node_id id) {
            return notes.delivered[id].contains(each.value.content.id);
        };
        const bool is_required = notes.up.contains(each.node) || std::ranges::any_of(notes.up, has);
        if (!is_required) continue;
        const auto laggard = std::ranges::find_if_not(notes.up, has);
        if (laggard == notes.up.end()) continue;
        return finding{"not delivered by all", each.node.name() + " broadcast " +
                                                   each.value.content.value + ", and " +
                                                   laggard->name() + " never delivered it"};
    }
    return std::nullopt;
}

std::optional<finding> all_hold_the_same(const evidence& trial, writers scope) {
    const final_state notes(trial.trace);
    if (notes.up.empty()) return std::nullopt;
    const node_id first_node = *notes.up.begin();
    for (const std::string& key : notes.keys) {
        if (!is_in_scope(scope, notes, key)) continue;
        const item& first = visible(notes, first_node, key);
        for (const node_id each : notes.up) {
            const item& other = visible(notes, each, key);
            if (other.id == first.id) continue;
            return finding{"nodes differ in the end", "of " + key + ", " + first_node.name() +
                                                          " holds " + display_value(first) +
                                                          " and " + each.name() + " " +
                                                          display_value(other)};
        }
    }
    return std::nullopt;
}

/// Returns true if no live node updated the key later.
bool may_be_last(const final_state& notes, const timed_update& update) {
    // Virtual clocks are synchronized, but simultaneous timestamps may be a few nanoseconds ahead.
    const time_point limit = update.at + std::chrono::microseconds(1);
    return std::ranges::none_of(notes.updates, [&](const timed_update& each) {
        return each.value.key == update.value.key && notes.up.contains(each.node) &&
               each.at > limit;
    });
}

/// Returns the values that a final read of the key may return.
std::set<std::string> last_values(const final_state& notes, const std::string& key) {
    std::set<std::string> allowed;
    bool has_live_writer = false;
    for (const timed_update& each : notes.updates) {
        if (each.value.key != key) continue;
        has_live_writer = has_live_writer || notes.up.contains(each.node);
        if (!may_be_last(notes, each)) continue;
        const item& content = each.value.content;
        allowed.insert(content.deleted ? std::string(common::not_found) : content.value);
    }
    if (!has_live_writer) allowed.insert(std::string(common::not_found));
    return allowed;
}

std::optional<finding> last_update_wins(const evidence& trial, writers scope) {
    const final_state notes(trial.trace);
    for (const std::string& key : notes.keys) {
        if (!is_in_scope(scope, notes, key)) continue;
        const auto allowed = last_values(notes, key);
        for (const node_id each : notes.up) {
            const std::string value = display_value(visible(notes, each, key));
            if (allowed.contains(value)) continue;
            return finding{value == common::not_found ? "update lost" : "overwritten value is back",
                           each.name() + " holds " + value + " of " + key + " in the end, where " +
                               *allowed.begin() + " was last"};
        }
    }
    return std::nullopt;
}

using update_check = std::optional<finding>(const evidence&, writers);

/// Ignores updates from nodes that stay down, because mail is not forwarded.
std::optional<finding> mail_arrives(const evidence& trial) {
    for (update_check* const check : {all_deliver, all_hold_the_same, last_update_wins}) {
        if (auto violation = check(trial, writers::up)) return violation;
    }
    return std::nullopt;
}

/// Returns a property that is checked by default only for the epidemic protocols. With direct mail,
/// one lost message or failed sender violates it.
property epidemic_property(std::string name, std::string summary, update_check* check) {
    return {std::move(name), std::move(summary),
            [check](const evidence& trial) { return check(trial, writers::all); },
            [](const settings& settings) { return !options_of(settings).mails(); }};
}

std::vector<property> gossip_properties() {
    return {
        {"no-creation", "every stored or delivered value was written", nothing_is_created},
        {"no-duplication", "a node delivers a message once", nothing_is_delivered_twice},
        epidemic_property("reliable-broadcast",
                          "all live nodes eventually deliver the same messages", all_deliver),
        epidemic_property("converges", "all live nodes end with the same data", all_hold_the_same),
        epidemic_property("last-update", "no node ends with an overwritten value",
                          last_update_wins),
        {"mail-arrives", "the three properties above, for updates from live nodes", mail_arrives,
         [](const settings& settings) {
             // Mail does not reach members that the sender has not discovered yet.
             return settings.is("protocol", "direct-mail-acked") &&
                    !common::follows_overlay(settings);
         }}};
}

}  // namespace

application demers() {
    const argument_generator key = one_of({"x"});
    return define_application("gossip")
        .about("replicated database and broadcast by epidemics (Demers et al. 1987)")
        .nodes({.least = 1, .most = 10'000, .usual = 3})
        .option({"protocol", "rumor-mongering", "how an update gets to the other nodes", protocols})
        .option({"certificates",
                 "500ms",
                 "how long every node keeps a death certificate",
                 {"500ms", "2s", "10s"}})
        .option(bug::option())
        .option(common::members_option())
        .on_start([](node& here, const settings& settings) {
            start_node(here, settings, options_of(settings));
        })
        .model(common::used_values{})
        .command(common::with_new_value(1, {.usage = "put KEY VALUE",
                                            .about = "sets KEY to VALUE",
                                            .run = run_put,
                                            .arguments = each_of(key, one_integer(1, 99))}))
        .command({.usage = "delete KEY", .about = "deletes KEY", .run = run_put, .arguments = key})
        .command({.usage = "read KEY",
                  .about = "returns this node's value of KEY",
                  .run = run_read,
                  .arguments = key})
        .command(common::with_new_value(0, {.usage = "broadcast VALUE",
                                            .about = "every node delivers VALUE",
                                            .run = run_broadcast,
                                            .arguments = one_integer(100, 199)}))
        .command(common::idle_command({"300ms", "1s", "3s"}))
        .commands_most(32)
        .workload({"n1 broadcast 1", "n1 put x 1", "n2 read x"})
        .always(gossip_properties());
}

}  // namespace partita::gossip
