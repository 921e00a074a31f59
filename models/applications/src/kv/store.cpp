#include "store.hpp"

#include <partita/applications/kv.hpp>
#include <partita/runtime/channel_options.hpp>
#include <partita/runtime/node.hpp>
#include <partita/schedules/codec.hpp>

#include "messages.hpp"

namespace partita::kv {
namespace {

// ---- client commands ---------------------------------------------------------------------------

/// Longer than any `timeout`, which the local coordinator enforces itself.
constexpr duration request_timeout = std::chrono::seconds(20);
/// Timeout for one round trip.
constexpr duration echo_timeout = std::chrono::seconds(4);
/// Timeout for announcing a ring change and moving its keys.
constexpr duration ring_timeout = std::chrono::seconds(4);

response run_read(fiber_context& self, const command& request) {
    const auto found = self.call<client_value, client_timeout>(
        self.local(coordinator_name), client_read{request.arguments[0]}, request_timeout);
    if (!found || std::holds_alternative<client_timeout>(*found))
        return response::unknown("timeout");
    return response::ok(text_of(std::get<client_value>(*found).found));
}

/// Runs `write` and `delete`.
response run_write(fiber_context& self, const command& input) {
    const bool deletes = input.name == "delete";
    const client_write request{input.arguments[0], deletes ? "" : input.arguments[1], deletes};
    const auto reply = self.call<client_done, client_timeout>(self.local(coordinator_name), request,
                                                              request_timeout);
    return common::ok_or_timeout(reply && std::holds_alternative<client_done>(*reply));
}

/// Like the echo service of Partisan's benchmarks: routed by the ring, without a quorum.
response run_echo(fiber_context& self, const command& request) {
    const auto reply = self.call<echoed>(self.local(coordinator_name),
                                         client_echo{request.arguments[0]}, echo_timeout);
    return reply ? response::ok(reply->text) : response::unknown("timeout");
}

// ---- the ring ----------------------------------------------------------------------------------

/// Sends the roster to all members and to this node, and waits for their key transfers. Returns
/// their merged rosters, or nullopt if a node did not reply.
std::optional<roster> announce(fiber_context& self, const roster& members) {
    roster result = members;
    std::set<node_id> targets = members.members();
    targets.insert(self.node());
    std::vector<actor_id> all;
    all.reserve(targets.size());
    for (const node_id each : targets) all.push_back(actor_id::named(each, replica_name));
    for (const auto& each : self.multicall<ring_members>(all, ring_changed{members}, ring_timeout,
                                                         {.monitored = false})) {
        if (!each.answer) return std::nullopt;
        result.merge(each.answer->members);
    }
    return result;
}

response run_join(fiber_context& self, const command& request) {
    const auto reply =
        self.call<ring_members>(actor_id::named(node_id(request.arguments[0]), replica_name),
                                admit_node{self.node()}, ring_timeout);
    if (!reply) return response::unknown("timeout");
    return common::ok_or_timeout(announce(self, reply->members));
}

response run_leave(fiber_context& self, const command&) {
    const auto reply =
        self.call<ring_members>(self.local(replica_name), retire_node{self.node()}, ring_timeout);
    if (!reply) return response::unknown("timeout");
    if (reply->members.has(self.node())) return response::fail("the last member");
    const auto result = announce(self, reply->members);
    if (result && result->members().empty()) {  // the last members left concurrently
        (void)self.call<ring_members>(self.local(replica_name), admit_node{self.node()},
                                      ring_timeout);
        return response::fail("the last member");
    }
    return common::ok_or_timeout(result);
}

// ---- the abstract model ------------------------------------------------------------------------

void note_write(store_model& state, const command& request, const response& answer) {
    key_model& key = state.keys[request.arguments[0]];
    const std::string value =
        request.name == "delete" ? std::string(common::not_found) : request.arguments[1];
    if (request.name == "write") state.used.insert(value);
    if (answer.kind == response_kind::unknown) key.uncertain.insert(value);
    if (answer.kind == response_kind::ok) key.acknowledged = value;
}

bool is_new(const store_model& state, const command& request) {
    return !state.used.contains(request.arguments[1]);
}

bool key_exists(const store_model& state, const command& request) {
    const auto& value = common::at_or_default(state.keys, request.arguments[0]).acknowledged;
    return value && value != common::not_found;
}

std::vector<command_definition> store_commands() {
    const argument_generator key = common::few_keys();
    return {
        {.usage = "read KEY [EXPECTED]",
         .about = "returns the value of KEY; a scenario prints FAIL if it is not EXPECTED",
         .run = run_read,
         .arguments = key,
         .show = shown_as<store_model>(shown_read)},
        {.usage = "write KEY VALUE",
         .about = "sets KEY to VALUE",
         .run = run_write,
         .arguments = each_of(key, one_integer(1, 99)),
         .precondition = when<store_model>(is_new),
         .next_state = then<store_model>(note_write)},
        {.usage = "delete KEY",
         .about = "deletes KEY",
         .run = run_write,
         .arguments = key,
         .precondition = when<store_model>(key_exists),
         .next_state = then<store_model>(note_write)},
        {.usage = "echo TEXT",
         .about = "sends TEXT to its owner in the ring and back",
         .run = run_echo},
        {.usage = "join A B",
         .about = "B joins the ring of A",
         .run = run_join,
         .on_node = false,
         .node_argument = 1},
        {.usage = "leave A",
         .about = "A leaves the ring, and hands its keys over",
         .run = run_leave,
         .on_node = false,
         .node_argument = 0},
    };
}

// ---- parameters --------------------------------------------------------------------------------

std::vector<parameter> store_parameters() {
    const std::vector<std::string> counts{"1", "2", "3", "4", "5"};
    const std::vector<std::string> on_off{"on", "off"};
    return {
        {"replicas", "3", "how many nodes hold a key (N)", counts},
        {"r", "2", "replicas that must answer a read", counts},
        {"w", "2", "replicas that must acknowledge a write", counts},
        {"ring", "16", "partitions of the ring", {"8", "16", "32", "64", "128"}},
        {"timeout", "4s", "the timeout of a read or write", {"500ms", "1s", "2s", "4s", "10s"}},
        {"versions",
         "timestamps",
         "the last writer wins, or siblings by version vectors",
         {"timestamps", "vectors"}},
        {.name = "atomic",
         .usual = "off",
         .about = "reads write back what they found, writes ask for the last timestamp first (ABD)",
         .choices = {"off", "on"},
         .deployed = "on"},
        {"repair", "on", "a read repairs stale replicas", on_off},
        {"handoff", "on", "writes for an absent replica are kept, and sent when it is back",
         on_off},
        {"exchange", "on", "replicas compare their data after changes", on_off},
        {"storage", "durable", "whether a node's data survives a crash", {"durable", "memory"}},
        {"checksum", "off", "versions have a checksum; corrupt ones are ignored", {"off", "on"}},
        {"joined", "all", "whether all nodes start in one ring, or each alone", {"all", "none"}},
        {"consistency",
         "promised",
         "the level to check; promised: the one that the other parameters guarantee",
         {"promised", "eventual", "causal", "sessions", "sequential", "strong", "deck"}},
        bug::option(),
    };
}

// ---- the application ---------------------------------------------------------------------------

void start_node(node& here, const settings& settings) {
    const auto view = std::make_shared<node_view>();
    view->options = options_of(settings);
    view->incarnation = here.incarnation();
    roster first;
    for (const node_id each : view->options.joined ? nodes_of(settings) : std::vector{here.id()})
        first.set(each, true);
    spawn_replica(here, view, first);
    spawn_coordinator(here, view);
}

/// Corrupts or erases the node's data, so that the next read there sees the damage.
result<void> inject_damage(node& here, const std::vector<std::string>& args, bool ends) {
    const bool erases = !args.empty() && args.front() == "diskloss";
    if (!erases && !args.empty() && args.front() != "bitflip") {
        return fail(error_code::bad_input,
                    "fault byzantine: expected bitflip or diskloss, not '" + args.front() + "'");
    }
    if (ends) return {};  // the damage is permanent
    here.spawn_fiber(
        "", [erases](fiber_context& self) { self.send(self.local(replica_name), damage{erases}); });
    return {};
}

}  // namespace

std::string shown_read(const store_model& state, const command& request, const response& answer) {
    if (answer.kind != response_kind::ok) return shown(answer);
    const key_model& key = common::at_or_default(state.keys, request.arguments[0]);
    const auto differs = [&](const std::string& expected) {
        return "FAIL, {" + expected + ", " + answer.value + "}";
    };
    if (request.arguments.size() > 1 && request.arguments[1] != answer.value)
        return differs(request.arguments[1]);
    if (key.acknowledged == answer.value)
        return answer.value == common::not_found ? answer.value : "OK";
    const bool siblings = answer.value.find(" | ") != std::string::npos;
    if (!key.acknowledged || key.uncertain.contains(answer.value) || siblings) return answer.value;
    return differs(*key.acknowledged);
}

store_options options_of(const settings& settings) {
    return {.replicas = settings.number("replicas"),
            .read_quorum = settings.number("r"),
            .write_quorum = settings.number("w"),
            .partitions = settings.number("ring"),
            .timeout = *parse_duration(settings.value("timeout")),
            .versions =
                settings.is("versions", "vectors") ? versioning::vectors : versioning::timestamps,
            .atomic = settings.is("atomic", "on"),
            .repair = settings.is("repair", "on"),
            .handoff = settings.is("handoff", "on"),
            .exchange = settings.is("exchange", "on"),
            .durable = settings.is("storage", "durable"),
            .checksum = settings.is("checksum", "on"),
            .joined = settings.is("joined", "all"),
            .planted = bug(settings)};
}

application store() {
    return define_application("kv")
        .about("replicated key-value store after Riak Core: ring, quorums, repair, hand-off")
        .nodes({.least = 1, .most = 16, .usual = 3})
        .options(store_parameters())
        .on_start(start_node)
        .channel({.name = std::string(transfer.name)})
        .model(store_model{})
        .commands(store_commands())
        .commands_most(16)
        .clients_most(3)
        .custom_fault({.usage = "byzantine NODE [bitflip|diskloss]",
                       .about = "corrupts or erases the node's data",
                       .strike = inject_damage,
                       .words = one_of({"bitflip", "diskloss"})})
        .workload({"n1 write x 1", "n2 read x"})
        .always(store_properties());
}

}  // namespace partita::kv
