#include <partita/applications/raft.hpp>

#include <algorithm>
#include <map>
#include <set>

#include <partita/checkers/linearizability.hpp>
#include <partita/runtime/node.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/clients.hpp>

#include "../common/notes.hpp"
#include "replica.hpp"

namespace partita::raft {
namespace {

// ---- client commands ---------------------------------------------------------------------------

constexpr duration request_timeout = std::chrono::seconds(2);
constexpr duration attempt_max = std::chrono::milliseconds(300);
constexpr duration attempt_pause = std::chrono::milliseconds(100);

/// Retries until a server executes or refuses the request. Contacts the local server first, then
/// the hinted leader, or the next server after a timeout. A timeout has an unknown outcome.
template <described Request>
[[nodiscard]] response call_leader(fiber_context& self, const Request& message) {
    const std::vector<node_id> all = self.members();
    node_id target = self.node();
    bool hinted = false;
    const time_point end = later(self.now(), request_timeout);
    while (self.now() < end) {
        const auto answer =
            self.call<client_answer>(actor_id::named(target, replica_name), message, attempt_max);
        if (!answer) {
            self.send(self.local(replica_name), leader_silent{target});
            const std::size_t next = common::index_of(all, target) + 1;
            target = next < all.size() ? all[next] : all.front();
        } else if (answer->kind == answer_kind::elsewhere) {
            // Follow a first hint at once; later ones may lead in a circle. Without a hint, wait
            // for an election.
            if (hinted || answer->leader == node_id{}) self.sleep(attempt_pause);
            hinted = answer->leader != node_id{};
            if (hinted) target = answer->leader;
        } else {
            const bool done = answer->kind == answer_kind::done;
            return done ? response::ok(answer->text) : response::fail(answer->text);
        }
    }
    return response::unknown("timeout");
}

response run_request(fiber_context& self, const command& input) {
    request message{self.self(), request_kind::read, input.arguments[0], {}};
    if (input.name == "write") message.kind = request_kind::write;
    if (input.name == "append") message.kind = request_kind::append;
    if (input.name != "read") message.value = input.arguments.back();
    return call_leader(self, client_request{message});
}

response run_change(fiber_context& self, const command& input) {
    return call_leader(self, change_members{node_id(input.arguments[0]), input.name == "add"});
}

/// An election takes one round trip, so this polls briefly for the result.
response run_campaign(fiber_context& self, const command&) {
    constexpr duration step = std::chrono::milliseconds(1);
    const actor_id server = self.local(replica_name);
    self.send(server, campaign_now{});
    for (int polls = 0; polls < 5; ++polls) {
        self.sleep(step);
        const auto found = self.call<leader_is>(server, ask_leader{}, step);
        if (found && found->leader == self.node()) return response::ok("leads");
    }
    return response::ok("does not lead");
}

/// The model state: the servers whose removal was requested. Used only to generate workloads.
using removed_servers = std::set<std::string>;

/// At most two servers are removed at a time.
bool may_leave(const removed_servers& removed, const command& input) {
    return removed.size() < 2 && !removed.contains(input.arguments[0]);
}
bool may_join(const removed_servers& removed, const command& input) {
    return removed.contains(input.arguments[0]);
}
void note_change(removed_servers& removed, const command& input, const response& answer) {
    if (answer.kind == response_kind::fail) return;
    if (input.name == "remove") removed.insert(input.arguments[0]);
    if (input.name == "add") removed.erase(input.arguments[0]);
}

std::string number(std::uint64_t value) { return std::to_string(value); }

/// Requires: a write or append.
std::string describe(const request& input) {
    return (input.kind == request_kind::write ? "write " : "append ") + input.key + " " +
           input.value;
}

std::string describe(const entry& entry) {
    std::string text = entry.kind == entry_kind::members ? "members" : "nothing";
    for (const node_id each : entry.members) text += " " + each.name();
    if (entry.kind == entry_kind::request) text = describe(entry.request);
    return "'" + text + "' of term " + number(entry.term);
}

// ---- safety (paper, figure 3) ------------------------------------------------------------------

std::optional<finding> one_leader_per_term(const evidence& trial) {
    std::map<term_number, node_id> leaders;
    for (const auto& [node, time, note] : trial.trace.notes<elected>()) {
        const auto [first, is_new] = leaders.try_emplace(note.term, node);
        if (is_new) continue;
        return finding{"two leaders in a term", first->second.name() + " and " + node.name() +
                                                    " were elected in term " + number(note.term)};
    }
    return std::nullopt;
}

/// A new leader's log must contain every entry that was committed in an earlier term.
std::optional<finding> leaders_are_complete(const evidence& trial) {
    std::map<log_index, applied> committed;
    for (const traced_event& event : trial.trace.events()) {
        if (auto note = note_in<applied>(trial.trace, event))
            committed.try_emplace(note->index, *note);
        const auto leader = note_in<elected>(trial.trace, event);
        if (!leader) continue;
        for (const auto& [index, each] : committed) {
            const bool has = index <= leader->log.size() &&
                             leader->log[static_cast<std::size_t>(index) - 1] == each.what.term;
            if (has || each.during >= leader->term) continue;
            return finding{"leader lacks a committed entry",
                           event.node.name() + " leads term " + number(leader->term) + " without " +
                               describe(each.what) + " at " + number(index)};
        }
    }
    return std::nullopt;
}

std::optional<finding> all_apply_the_same(const evidence& trial) {
    std::map<log_index, std::pair<node_id, entry>> first;
    for (const auto& [node, time, note] : trial.trace.notes<applied>()) {
        const auto& [origin, original] =
            first.try_emplace(note.index, node, note.what).first->second;
        if (original == note.what) continue;
        return finding{"two entries applied at an index",
                       origin.name() + " applied " + describe(original) + " at " +
                           number(note.index) + ", " + node.name() + " " + describe(note.what)};
    }
    return std::nullopt;
}

std::optional<finding> committed_entries_stay(const evidence& trial) {
    std::map<node_id, log_index> reached;  // highest applied index
    for (const traced_event& event : trial.trace.events()) {
        if (const auto note = note_in<applied>(trial.trace, event))
            reached[event.node] = std::max(reached[event.node], note->index);
        const auto cut = note_in<log_cut>(trial.trace, event);
        if (!cut || cut->from > reached[event.node]) continue;
        return finding{"committed entry cut off", event.node.name() + " cut its log at " +
                                                      number(cut->from) + ", and had applied " +
                                                      number(reached[event.node])};
    }
    return std::nullopt;
}

// ---- clients -----------------------------------------------------------------------------------

std::optional<finding> operations_are_linearizable(const evidence& trial) {
    client_history all = common::register_history(trial.history);
    // Append concatenates strings.
    for (client_operation& each : all) {
        common::number_to_text(each.argument);
        common::number_to_text(each.result);
    }
    return finding_of(check_stock_model("kv", kept_order::real_time, all), all);
}

// ---- convergence -------------------------------------------------------------------------------

/// The final state of one server.
struct last_state {
    bool is_up = true;
    configuration members;
    log_index applied_index = 0;
};

std::map<node_id, last_state> last_states(const evidence& trial) {
    std::map<node_id, last_state> all;
    for (const node_id each : trial.nodes) all[each];
    for (const traced_event& event : trial.trace.events()) {
        last_state& state = all[event.node];
        if (event.kind == event_kind::crash) state = {false, {}, 0};
        if (event.kind == event_kind::restart) state.is_up = true;
        if (auto config = note_in<configured>(trial.trace, event)) state.members = config->members;
        if (const auto note = note_in<applied>(trial.trace, event))
            state.applied_index = note->index;
    }
    return all;
}

/// Returns true if every server's configuration has a live majority. Configurations may differ
/// during a membership change.
bool majorities_are_up(const std::map<node_id, last_state>& all) {
    return std::ranges::all_of(all, [&](const auto& each) {
        const configuration& members = each.second.members;
        const auto down = std::ranges::count_if(
            members, [&](node_id id) { return !all.contains(id) || !all.at(id).is_up; });
        return 2 * static_cast<std::size_t>(down) < std::max<std::size_t>(members.size(), 1);
    });
}

std::optional<finding> members_converge(const evidence& trial) {
    const auto all = last_states(trial);
    if (!majorities_are_up(all)) return std::nullopt;
    const auto& [furthest, latest] =
        *std::ranges::max_element(all, {}, [](const auto& it) { return it.second.applied_index; });
    for (const node_id id : latest.members) {
        const last_state* const state = common::lookup(all, id);
        if (state == nullptr) continue;  // a client added a nonexistent server
        if (!state->is_up || state->applied_index == latest.applied_index) continue;
        return finding{"a member lags behind",
                       id.name() + " applied " + number(state->applied_index) + " entries, " +
                           furthest.name() + " " + number(latest.applied_index)};
    }
    return std::nullopt;
}

// ---- the application ---------------------------------------------------------------------------

/// Returns the first `members` nodes.
configuration first_members(const settings& settings) {
    std::vector<node_id> all = nodes_of(settings);
    if (!settings.is("members", "all"))
        all.resize(std::min(settings.number("members"), all.size()));
    return {all.begin(), all.end()};
}

void start_node(node& here, const settings& settings) {
    spawn_replica(here,
                  {here.id(), first_members(settings), bug(settings), settings.is("lease", "yes")});
}

std::vector<command_definition> register_commands() {
    // One key, so that operations conflict.
    const argument_generator key = one_of({"x"});
    const argument_generator key_and_value = each_of(key, one_of({"a", "b", "c"}));
    const argument_generator server = one_of({"n3", "n1", "n2"});
    return {
        {.usage = "write KEY VALUE",
         .about = "sets KEY to VALUE",
         .run = run_request,
         .arguments = key_and_value},
        {.usage = "read KEY",
         .about = "returns the value of KEY",
         .run = run_request,
         .arguments = key},
        {.usage = "append KEY VALUE",
         .about = "appends VALUE to the value of KEY",
         .run = run_request,
         .arguments = key_and_value},
        {.usage = "remove SERVER",
         .about = "removes SERVER from the cluster",
         .run = run_change,
         .arguments = server,
         .precondition = when<removed_servers>(may_leave),
         .next_state = then<removed_servers>(note_change)},
        {.usage = "add SERVER",
         .about = "adds SERVER to the cluster",
         .run = run_change,
         .arguments = server,
         .precondition = when<removed_servers>(may_join),
         .next_state = then<removed_servers>(note_change)},
        {.usage = "campaign",
         .about = "starts an election; returns whether this server wins within 5 ms",
         .run = run_campaign,
         .arguments = no_arguments()},
    };
}

std::string describe_applied(const applied& note) {
    const request& input = note.what.request;
    const std::string suffix = " at index " + number(note.index);
    if (note.what.kind == entry_kind::members) return "applies new members" + suffix;
    if (note.what.kind == entry_kind::nothing || input.kind == request_kind::read) return "";
    return "applies " + describe(input) + suffix;
}

std::vector<property> raft_properties() {
    return {
        {"election-safety", "at most one leader is elected in a term", one_leader_per_term},
        {"leader-completeness", "a leader has all entries committed in earlier terms",
         leaders_are_complete},
        {"state-machine-safety", "no two servers apply different entries at one index",
         all_apply_the_same},
        {"keeps-committed", "no server truncates an applied entry", committed_entries_stay},
        {"linearizable", "each operation takes effect atomically while it runs",
         operations_are_linearizable},
        {"converges", "all live members eventually apply the same entries", members_converge},
    };
}

}  // namespace

application service() {
    return define_application("raft")
        .about("registers replicated by Raft: elections, log, members that change, read index")
        .nodes({.least = 1, .most = 9, .usual = 3})
        .option({"members",
                 "all",
                 "the number of initial members, starting with n1",
                 {"all", "1", "2", "3", "4", "5"}})
        .option({"lease",
                 "no",
                 "whether a leader serves reads locally while it holds a lease",
                 {"no", "yes"}})
        .option(bug::option())
        .on_start(start_node)
        .model(removed_servers{})
        .commands(register_commands())
        .commands_most(12)
        .clients_most(3)
        .bounds({.settle_max = std::chrono::seconds(15)})
        .workload({"n1 write x a", "n2 append x b", "n3 read x"})
        .tells<elected>([](const elected& it) { return "leads in term " + number(it.term); })
        .tells<applied>(describe_applied)
        .sometimes("leader-changes", "a second leader is elected",
                   [](const evidence& trial) { return trial.trace.notes<elected>().size() > 1; })
        .sometimes("log-cut", "a server truncates uncommitted entries",
                   [](const evidence& trial) { return !trial.trace.notes<log_cut>().empty(); })
        .always(raft_properties());
}

}  // namespace partita::raft
