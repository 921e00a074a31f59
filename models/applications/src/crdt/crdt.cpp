#include <partita/applications/crdt.hpp>

#include <algorithm>

#include <partita/checkers/counting.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/trials/clients.hpp>

#include "../common/notes.hpp"
#include "replicas.hpp"

namespace partita::crdt {
namespace {

// In the order of object_type.
const std::vector<std::string> types{"g-counter", "pn-counter", "g-set", "or-set", "lww-register"};

object_options options_of(const settings& settings) {
    return {static_cast<object_type>(common::index_of(types, settings.value("type"))),
            settings.is("transport", "op") ? transport_kind::op : transport_kind::state,
            bug(settings)};
}

// ---- client commands ---------------------------------------------------------------------------

response update(fiber_context& self, request change) {
    const auto reply = self.call<common::client_done, client_refused>(
        self.local(replica_name), client_update{std::move(change)}, common::local_timeout);
    if (!reply) return response::unknown("timeout");
    if (const auto* refused = std::get_if<client_refused>(&*reply))
        return response::fail(refused->why);
    return response::ok();
}

command_function value_command(update_kind kind) {
    return [kind](fiber_context& self, const command& input) {
        return update(self, {kind, input.arguments[0], 0});
    };
}

/// Amounts are 1 to 1,000,000, so that no sum overflows.
command_function amount_command(update_kind kind) {
    return [kind](fiber_context& self, const command& input) {
        const auto amount = parse_number<std::int64_t>(input.arguments[0], 1, 1'000'000);
        if (!amount) return response::fail("expected 1 to 1000000");
        return update(self, {kind, {}, *amount});
    };
}

response read(fiber_context& self, const command&) {
    return common::call_local<common::client_value>(self, replica_name, client_read{});
}

std::vector<command_definition> object_commands() {
    const argument_generator amount = one_integer(1, 9);
    const argument_generator element = one_of({"a", "a", "a", "b"});
    return {
        {.usage = "increment N",
         .about = "adds N to the counter",
         .run = amount_command(update_kind::increment),
         .arguments = amount},
        {.usage = "decrement N",
         .about = "subtracts N from the counter",
         .run = amount_command(update_kind::decrement),
         .arguments = amount},
        {.usage = "add V",
         .about = "adds V to the set",
         .run = value_command(update_kind::add),
         .arguments = element},
        {.usage = "remove V",
         .about = "removes the observed additions of V from the set",
         .run = value_command(update_kind::remove),
         .arguments = element},
        {.usage = "write V",
         .about = "sets the register to V",
         .run = value_command(update_kind::write),
         .arguments = one_integer(1, 99)},
        {.usage = "read",
         .about = "returns this replica's value",
         .run = read,
         .arguments = no_arguments()},
        common::idle_command({"2ms", "20ms", "1s"}),
    };
}

// ---- properties --------------------------------------------------------------------------------

update_history updates_of(const trace& trace) {
    update_history all;
    for (auto& each : trace.notes<update_made>()) all[each.value.id] = std::move(each.value);
    return all;
}

std::optional<finding> value_is_as_specified(const evidence& trial) {
    const object_type type = options_of(trial.settings).type;
    const update_history all = updates_of(trial.trace);
    std::map<update_ids, std::pair<node_id, std::string>> first_values;
    for (const auto& [node, time, state] : trial.trace.notes<replica_holds>()) {
        const auto [entry, is_new] = first_values.try_emplace(state.updates, node, state.value);
        const auto& [other, other_value] = entry->second;
        if (!is_new && other_value == state.value) continue;
        const auto allowed = values_of(type, all, state.updates);
        const std::string prefix = node.name() + " held " + state.value + ", ";
        if (!allowed.contains(state.value))
            return finding{"wrong value",
                           prefix + "and what it knew of makes " + joined(allowed, " or ")};
        if (is_new) continue;
        return finding{"equal updates, unequal values",
                       prefix + other.name() + " knew the same and held " + other_value};
    }
    return std::nullopt;
}

std::optional<finding> replicas_converge(const evidence& trial) {
    const auto last = common::last_notes<replica_holds>(trial.trace);
    update_ids ids;
    for (const auto& [node, state] : last) ids.insert(state.updates.begin(), state.updates.end());
    const update_history all = updates_of(trial.trace);
    for (const auto& [id, note] : all) {
        if (last.contains(id.node)) ids.insert(id);  // a live node has its own updates on disk
    }
    const auto allowed = values_of(options_of(trial.settings).type, all, ids);
    for (const auto& [node, state] : last) {
        const std::string& first = last.begin()->second.value;
        if (allowed.contains(state.value) && state.value == first) continue;
        return finding{"replicas differ in the end",
                       node.name() + " holds " + state.value + " in the end, " +
                           last.begin()->first.name() + " " + first + "; all updates make " +
                           joined(allowed, " or ")};
    }
    return std::nullopt;
}

/// Parses `{a b}`.
history_value list_of(const std::string& braced) {
    history_values all;
    for (const std::string& each : words_in(braced.substr(1, braced.size() - 2)))
        all.push_back({each});
    return {all};
}

/// Returns the checker's name for an operation, or "" if the type does not support it.
std::string checker_function(object_type type, const operation& call) {
    const std::string& name = call.command.name;
    const bool adds =
        type == object_type::g_set
            ? name == "add"
            : name == "increment" || (name == "decrement" && type == object_type::pn_counter);
    return name == "read" ? name : adds ? "add" : "";
}

/// Returns the client history, plus the final value of each live node as an extra read.
client_history with_last_reads(const evidence& trial, object_type type) {
    const auto last = common::last_notes<replica_holds>(trial.trace);
    std::uint64_t position = 0;
    std::uint64_t adds_end = 0;
    for (const operation& each : trial.history) {
        position = std::max({position, each.invoked_position, each.responded_position});
        if (checker_function(type, each) == "add")
            adds_end = std::max(adds_end, each.responded_position);
    }
    history operations;
    for (operation each : trial.history) {
        const std::string name = checker_function(type, each);
        const bool stays_down = !last.contains(node_id(each.command.node));
        // Updates stored only on a node that stays down may never become visible, and a replica may
        // lag behind completed updates.
        if (name.empty() || (name == "read" && stays_down)) continue;
        if (name == "read" && each.invoked_position > adds_end) continue;
        if (stays_down) each.response = response::unknown("node down");
        if (each.command.name == "decrement") each.command.arguments[0].insert(0, "-");
        each.command.name = name;
        operations.push_back(std::move(each));
    }
    for (const auto& [node, state] : last) {
        const command reads{node.name(), "read", {}, true};
        operations.push_back(
            {reads, {}, {}, response::ok(state.value), position + 1, position + 2});
        position += 2;
    }
    client_history all = clients_of(operations);
    for (client_operation& each : all) {
        if (each.function == "add") std::swap(each.argument, each.key);
        if (type != object_type::g_set) continue;
        common::number_to_text(each.argument);
        if (each.result.text() != nullptr) each.result = list_of(*each.result.text());
    }
    return all;
}

std::optional<finding> counts(const evidence& trial) {
    const object_type type = options_of(trial.settings).type;
    if (type == object_type::or_set || type == object_type::lww_register) return std::nullopt;
    const client_history all = with_last_reads(trial, type);
    return finding_of(type == object_type::g_set ? check_set(all, freshness::eventual)
                                                 : check_counter(all, counter_rules{}),
                      all);
}

}  // namespace

application replicated() {
    return define_application("crdt")
        .about("conflict-free replicated counters, sets and register (Shapiro et al. 2011)")
        .nodes({.least = 1, .most = 10'000, .usual = 3})
        .option({"type", "or-set", "the replicated data type", types})
        .option(
            {"transport", "state", "replicas send states to merge, or updates", {"state", "op"}})
        .option(bug::option())
        .option(common::members_option())
        .on_start([](node& here, const settings& settings) {
            start_node(here, settings, options_of(settings));
        })
        .commands(object_commands())
        .commands_most(32)
        .workload({"n1 add a", "n2 read"})
        .always("value", "a replica's value matches the updates that it has received",
                value_is_as_specified)
        .always("converges", "all live replicas end with the result of all their updates",
                replicas_converge)
        .always("counts", "acknowledged updates count exactly once, others at most once", counts);
}

}  // namespace partita::crdt
