// Maelstrom's workloads. Their operations, arguments and checkers are those of the table in
// partita/workloads. This file adds the names of the protocol, the checks for each node, and the
// loads. A stored schedule draws its load again, so a load must keep its use of random numbers.

#include "workloads.hpp"

#include <algorithm>
#include <array>
#include <set>

#include <partita/runtime/node.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/list.hpp>
#include <partita/workloads/call.hpp>

namespace partita::maelstrom {
namespace {

using words = std::vector<std::string>;
namespace shared = partita::workloads;

/// Requires: the table has it.
const shared::workload& row_named(std::string_view name) { return *shared::find_workload(name); }

/// Requires: that checker exists.
result<check_outcome> check_as(const std::string& model, const std::string& consistency,
                               const client_history& operations) {
    return shared::checker_named(model, consistency).check(operations, {});
}

property checked_as(const shared::workload& row, const char* summary) {
    return {row.consistency, summary, [&checker = row.checker()](const evidence& facts) {
                const client_history operations = operations_of(facts.history);
                return finding_of(checker.check(operations, {}), operations);
            }};
}

/// Sends the integer arguments of a command as `members`, and returns one member of the reply.
command_function request_with(const words& members, const std::string& result = {}) {
    return with_client([=](client& node, const command& request) {
        json_object body;
        for (std::size_t index = 0; index < members.size(); ++index)
            body.signed_number(members[index], request.number(index));
        const json_reader reply = node.call(request.name, body);
        return result.empty() ? "" : json_text(reply[result].value());
    });
}

command_definition with_unique(command_definition definition,
                               const std::function<words(const command&)>& values_of) {
    definition.precondition = when<written_values>([=](written_values all, const command& request) {
        std::ranges::copy(values_of(request), std::back_inserter(all));
        return std::set(all.begin(), all.end()).size() == all.size();
    });
    definition.next_state =
        then<written_values>([=](written_values& all, const command& request, const response&) {
            std::ranges::copy(values_of(request), std::back_inserter(all));
        });
    return definition;
}

/// A command whose name and members are those of the operation. It returns the member `result`.
command_definition command_for(const shared::operation& source, const std::string& result = {}) {
    words members;
    for (const shared::argument& each : source.arguments) members.push_back(each.name);
    return {.usage = source.usage(),
            .run = request_with(members, result),
            .arguments = shared::generator_of(source)};
}

/// The update of a row, for a protocol that has other names for it and for its argument.
command_definition update_of(const shared::workload& row, const char* usage, const char* member) {
    const shared::operation& update = row.operations.front();
    const command_definition definition{
        .usage = usage, .run = request_with({member}), .arguments = shared::generator_of(update)};
    const bool is_unique = update.arguments.front().kind == shared::argument_kind::unique;
    return is_unique ? with_unique_value(definition) : definition;
}

/// Exports a command whose only argument, if it has one, is a number.
void export_plain(const operation& source, jepsen_operation& target) {
    const words& arguments = source.command.arguments;
    target.argument = arguments.empty() ? "nil" : std::to_string(source.command.number(0));
    target.result = arguments.empty() ? result_as_edn(source) : target.argument;
}

workload echo() {
    const auto run = [](client& node, const command& request) {
        return json_text(
            node.call("echo", json_object().text("echo", request.arguments[0]))["echo"].value());
    };
    const auto check = [](const evidence& facts) -> std::optional<finding> {
        for (const operation& each : facts.history) {
            if (each.response.kind == response_kind::ok &&
                each.response.value != json_quoted(each.command.arguments[0]))
                return finding{.kind = "wrong echo",
                               .explanation = "'" + to_text(each.command) + "' returned " +
                                              each.response.value,
                               .citation = {.subject = each.invoked_position}};
        }
        return std::nullopt;
    };
    return {.name = "echo",
            .summary = "returns what it receives",
            .commands = {{.usage = "echo TEXT",
                          .run = with_client(run),
                          .arguments = one_integer(1, 99)}},
            .steps = {"n1 echo hello"},
            .spare_update = "echo again",
            .load = [](const load_turn& turn) { return "echo " + std::to_string(turn.number); },
            .for_jepsen =
                [](const operation& source, jepsen_operation& target) {
                    target.argument = json_quoted(source.command.arguments[0]);
                    target.result = "{:echo " + result_as_edn(source) + "}";
                },
            .safety = {{"echo", "each reply has the text of its request", check}}};
}

workload unique_ids() {
    const shared::workload& row = row_named("unique-ids");
    return {.name = "unique-ids",
            .summary = "generates identifiers",
            .commands = {command_for(row.at("generate"), "id")},
            .steps = {"n1 generate", "n2 generate", "n1 generate"},
            .spare_update = "generate",
            .load = [](const load_turn&) { return "generate"; },
            .for_jepsen = export_plain,
            .safety = {checked_as(row, "no identifier is returned twice")}};
}

// ---- eventually consistent objects ----

struct replica_check {
    std::optional<finding> failure;
};

/// Checks the reads of one node against all updates. Returns nullopt if its last read failed.
std::optional<replica_check> check_replica(const std::string& model, const history& commands,
                                           node_id replica) {
    history relevant;
    std::ranges::copy_if(commands, std::back_inserter(relevant), [&](const operation& it) {
        return it.command.name != "read" || node_id(it.command.node) == replica;
    });
    client_history operations = operations_of(relevant);
    bool has_read = false;
    for (client_operation& each : operations) {
        has_read = each.function == "read" && each.outcome == response_kind::ok;
        each.process = 0;
        each.argument = std::exchange(each.key, {});
    }
    if (!has_read) return std::nullopt;
    return replica_check{finding_of(check_as(model, "eventual", operations), operations)};
}

/// A load has as many reads as updates. `argument` returns that of the update with this number.
workload replicated(const std::string& name, const char* summary, const command_definition& update,
                    std::function<std::int64_t(std::int64_t, random_source&)> argument) {
    const std::string verb = words_in(update.usage).front();
    const auto load = [verb, argument = std::move(argument),
                       updates = std::int64_t{0}](const load_turn& turn) mutable {
        if (turn.random.chance(1, 2)) return std::string("read");
        return verb + " " + std::to_string(argument(updates++, turn.random));
    };
    const std::string model = name == "g-set" ? row_named("set").model : name;
    const auto check = [model](const evidence& facts) -> std::optional<finding> {
        bool is_complete = true;
        for (const node_id each : facts.nodes) {
            if (const auto outcome = check_replica(model, facts.history, each)) {
                if (outcome->failure) return outcome->failure;
            } else if (std::ranges::count(facts.down, each) == 0) {
                is_complete = false;
            }
        }
        if (!is_complete) throw bound_reached{"the final read of a running node failed"};
        return std::nullopt;
    };
    return {.name = name,
            .summary = summary,
            .commands = {update,
                         {.usage = "read",
                          .run = request_with({}, name == "broadcast" ? "messages" : "value"),
                          .arguments = no_arguments()}},
            .steps = {"n1 " + verb + " 1"},
            .spare_update = verb + " 1000000000",
            .load = load,
            .for_jepsen = export_plain,
            .safety = {{"convergence", "each node ends with all acknowledged updates", check}},
            .final_reads = [](const history&) { return words{"read"}; },
            .is_behind =
                [model](const history& commands, node_id replica) {
                    const auto outcome = check_replica(model, commands, replica);
                    return !outcome || outcome->failure;
                }};
}

std::int64_t next_element(std::int64_t number, random_source&) { return number; }

workload broadcast() {
    workload definition =
        replicated("broadcast", "spreads values to all nodes",
                   update_of(row_named("set"), "broadcast NUMBER", "message"), next_element);
    definition.parameters = {
        {.name = "topology",
         .usual = "grid",
         .about = "the neighbours that nodes are offered",
         .choices = {"grid", "line", "total", "tree", "tree2", "tree3", "tree4"}}};
    return definition;
}

workload grow_only_set() {
    return replicated("g-set", "replicates a set that only grows",
                      update_of(row_named("set"), "add NUMBER", "element"), next_element);
}

workload counter(const std::string& name, const char* summary, int delta_min) {
    constexpr int delta_max = 5;
    command_definition add = update_of(row_named("counter"), "add DELTA", "delta");
    add.arguments = one_integer(delta_min, delta_max);
    return replicated(name, summary, add, [=](std::int64_t, random_source& random) {
        return random.between(delta_min, delta_max);
    });
}

// ---- registers and transactions ----

/// A load moves on to another key after this many commands, which keeps the checks short.
constexpr std::uint64_t commands_per_key = 32;

std::string register_load(const load_turn& turn) {
    constexpr std::uint64_t values = 5;
    constexpr std::array verbs{"read", "write", "cas"};  // by their number of values
    const std::uint64_t count = turn.random.below(verbs.size());
    std::string line = verbs[count] + (" " + std::to_string(turn.number / commands_per_key));
    for (std::uint64_t index = 0; index < count; ++index)
        line += " " + std::to_string(turn.random.below(values));
    return line;
}

void export_register(const operation& source, jepsen_operation& target) {
    const command& request = source.command;
    const auto number = [&](std::size_t index) { return std::to_string(request.number(index)); };
    const auto with_key = [&](const std::string& it) { return "[" + number(0) + " " + it + "]"; };
    target.is_keyed = true;
    if (request.name == "read") {
        target.argument = with_key("nil");
        target.result = with_key(result_as_edn(source));
        return;
    }
    target.argument =
        with_key(request.name == "write" ? number(1) : "[" + number(1) + " " + number(2) + "]");
    target.result = target.argument;
}

words reads_of_all_keys(const history& commands) {
    std::set<std::string> lines;
    for (const operation& each : commands) lines.insert("read " + each.command.arguments[0]);
    return {lines.begin(), lines.end()};
}

workload linearizable_keys() {
    const auto read = [](client& node, const command& request) -> std::string {
        try {
            return json_text(
                node.call("read", json_object().signed_number("key", request.number(0)))["value"]
                    .value());
        } catch (const request_error& error) {
            if (error.code != key_does_not_exist) throw;
            return "null";
        }
    };
    const shared::workload& row = row_named("register");
    const auto by_key = [&](const char* function) {
        shared::operation keyed = row.at(function);
        keyed.arguments.insert(keyed.arguments.begin(),
                               {"key", shared::argument_kind::key, one_of({"0", "0", "0", "1"})});
        return command_for(keyed);
    };
    command_definition read_command = by_key("read");
    read_command.run = with_client(read);
    return {.name = "lin-kv",
            .summary = "is a linearizable key-value store",
            .commands = {read_command, by_key("write"), by_key("cas")},
            .steps = {"n1 write 0 1", "n2 cas 0 1 2"},
            .spare_update = "write 0 5",
            .load = register_load,
            .for_jepsen = export_register,
            .safety = {checked_as(row, "each key is an atomic register")},
            .final_reads = reads_of_all_keys};
}

/// `txn r 1 w 1 6` is `[["r",1,null],["w",1,6]]`.
history_value micro_operations(const command& request, const shared::operation& transaction) {
    const result<shared::call> parsed = shared::call_of(transaction, request.arguments);
    if (!parsed) throw bad_argument(parsed.error().message);
    return shared::values_of(*parsed).front().value;
}

words values_in_transaction(const command& request, const shared::operation& transaction) {
    words values;
    for (const std::size_t each : shared::unique_arguments({&transaction, request.arguments}))
        values.push_back(request.arguments[each]);
    return values;
}

load_generator transaction_load(const std::string& update) {
    return [update, value = 0](const load_turn& turn) mutable {
        constexpr std::uint64_t length_max = 4;
        constexpr std::uint64_t keys_in_use = 3;
        std::string line = "txn";
        for (std::uint64_t left = 1 + turn.random.below(length_max); left > 0; --left) {
            const std::string key =
                std::to_string(turn.number / commands_per_key + turn.random.below(keys_in_use));
            line += turn.random.chance(1, 2)
                        ? " r " + key
                        : " " + update + " " + key + " " + std::to_string(++value);
        }
        return line;
    };
}

/// `[["r",1,null]]` is `[[:r 1 nil]]`. Other shapes are kept.
std::string micro_operations_as_edn(const json_value& transaction) {
    const auto* const steps = std::get_if<json_value::list>(&transaction.is);
    if (steps == nullptr) return edn_text(transaction);
    const auto converted = [](const json_value& step) {
        const auto* const parts = std::get_if<json_value::list>(&step.is);
        if (parts == nullptr || parts->size() != 3) return edn_text(step);
        const auto* const verb = std::get_if<std::string>(&parts->front().is);
        if (verb == nullptr || (*verb != "r" && *verb != "w" && *verb != "append"))
            return edn_text(step);
        return "[:" + *verb + " " + edn_text((*parts)[1]) + " " + edn_text((*parts)[2]) + "]";
    };
    return "[" + joined_names(*steps, converted, " ") + "]";
}

workload transactions(const std::string& model, const char* summary, const std::string& update) {
    const shared::operation transaction = shared::transaction(update);
    const auto run = [transaction](client& node, const command& request) {
        const std::string steps = to_text(micro_operations(request, transaction));
        return json_text(node.call("txn", json_object().raw("txn", steps))["txn"].value());
    };
    const auto check = [=](const evidence& facts) {
        client_history operations = operations_of(facts.history);
        auto source = facts.history.begin();
        for (client_operation& each : operations) {
            each.key = {};
            each.argument = micro_operations((source++)->command, transaction);
        }
        return finding_of(check_as(model, facts.settings.value("consistency"), operations));
    };
    const auto for_jepsen = [transaction](const operation& source, jepsen_operation& target) {
        target.argument = micro_operations_as_edn(
            json_of(to_text(micro_operations(source.command, transaction))));
        if (source.response.kind == response_kind::ok)
            target.result = micro_operations_as_edn(json_of(source.response.value));
    };
    parameter level{"consistency", row_named("list-append").consistency, "the isolation level"};
    for (const history_checker& each : history_checkers()) {
        if (each.model == model) level.choices.push_back(each.consistency);
    }
    return {.name = "txn-" + model,
            .summary = summary,
            .commands = {with_unique({.usage = transaction.usage(),
                                      .about = "each is r KEY, or " + update + " KEY VALUE",
                                      .run = with_client(run),
                                      .arguments = shared::generator_of(transaction)},
                                     [transaction](const command& it) {
                                         return values_in_transaction(it, transaction);
                                     })},
            .steps = {"n1 txn " + update + " 0 1", "n2 txn r 0 " + update + " 0 2"},
            .spare_update = "txn " + update + " 0 1000000000",
            .load = transaction_load(update),
            .for_jepsen = for_jepsen,
            .safety = {{"isolation", "no anomaly that the isolation level forbids", check}},
            .final_reads = [](const history&) { return words{"txn r 0 r 1 r 2"}; },
            .parameters = {level}};
}

}  // namespace

command_definition with_unique_value(command_definition definition) {
    return with_unique(std::move(definition),
                       [](const command& it) { return words{it.arguments.back()}; });
}

std::string result_as_edn(const operation& source) {
    const bool has_result =
        source.response.kind == response_kind::ok && !source.response.value.empty();
    return has_result ? edn_text(json_of(source.response.value)) : "nil";
}

std::vector<workload> workloads() {
    return {echo(),
            unique_ids(),
            broadcast(),
            grow_only_set(),
            counter("g-counter", "replicates a counter that only grows", 0),
            counter("pn-counter", "replicates a counter", -5),
            linearizable_keys(),
            transactions("list-append", "runs transactions on lists", "append"),
            transactions("rw-register", "runs transactions on registers", "w"),
            kafka_workload()};
}

}  // namespace partita::maelstrom
