#include <partita/applications/libraft.hpp>

#include <algorithm>
#include <map>

#include <common/notes.hpp>
#include <partita/runtime/node.hpp>
#include <partita/trials/account.hpp>

#include "port.hpp"

namespace partita::libraft {
namespace {

// ---- client messages ---------------------------------------------------------------------------

struct write {
    std::string value;
};
PARTITA_MESSAGE(write, value)
struct read {};
PARTITA_MESSAGE(read)
struct transfer {
    node_id to;
};
PARTITA_MESSAGE(transfer, to)
struct assign {
    node_id server;
    int role = RAFT_VOTER;
};
PARTITA_MESSAGE(assign, server, role)

struct answer {
    int error = 0;       // libraft error code; 0 on success
    bool begun = false;  // the request may take effect despite the error
    node_id leader;      // as known to the server
    std::string text;
};
PARTITA_MESSAGE(answer, error, begun, leader, text)

// ---- notes for properties ----------------------------------------------------------------------

struct leads {  // on becoming leader
    raft_term term = 0;
    raft_index last = 0;  // last log index
};
PARTITA_MESSAGE(leads, term, last)
struct accepted {  // by a leader, into its log
    raft_term term = 0;
    std::string value;
};
PARTITA_MESSAGE(accepted, term, value)
struct applied {
    raft_index index = 0;
    std::string value;
    std::string list;  // including `value`
    raft_term term = 0;
    bool leads = false;
};
PARTITA_MESSAGE(applied, index, value, list, term, leads)

// ---- the state machine -------------------------------------------------------------------------

/// The library's default; the randomized timeout is up to twice as long.
constexpr auto election_timeout = std::chrono::milliseconds(1000);
/// Longer than the default, to keep trials short. Also the library's tick interval.
constexpr auto heartbeat = std::chrono::milliseconds(500);

struct options {
    duration disk{0};
    std::size_t voters = SIZE_MAX;
    unsigned snapshot = 1024;
    unsigned trailing = 128;
    bool pre_vote = false;
    std::vector<node_id> nodes{};
};

/// A library request and its caller. Freed with the server's memory.
template <typename Request>
struct pending_request {
    Request request;
    caller client;
};

class server final : public port {
   public:
    using accepts = messages_and<write, read, transfer, assign>;
    using port::on_message;

    explicit server(const options& config) : port(machine_, config.disk), options_(config) {
        machine_.version = 1;
        machine_.apply = callback<&server::apply>;
        machine_.snapshot = callback<&server::save>;
        machine_.restore = callback<&server::restore>;
    }
    void on_start(context& ctx) {
        enter(ctx, [this] {
            begin(options_.nodes, options_.voters, [this](struct raft* instance) {
                raft_set_heartbeat_timeout(instance, heartbeat.count());
                raft_set_snapshot_threshold(instance, options_.snapshot);
                raft_set_snapshot_trailing(instance, options_.trailing);
                raft_set_pre_vote(instance, options_.pre_vote);
            });
        });
    }
    void on_message(context& ctx, const write& message) {
        submit<struct raft_apply>(ctx, [&](struct raft_apply* request) {
            const raft_buffer entry = buffer_of(message.value);
            const int error = raft_apply(&raft_, request, &entry, 1,
                                         [](struct raft_apply* pending, int status, void*) {
                                             done(pending, status, std::to_string(pending->index));
                                         });
            if (error == 0) ctx.note(accepted{raft_.current_term, message.value});
            return error;
        });
    }
    void on_message(context& ctx, const read&) {
        enter(ctx, [&, this] { respond(ctx.caller(), 0, false, "[" + list_ + "]"); });
    }
    void on_message(context& ctx, const transfer& message) {
        submit<struct raft_transfer>(ctx, [&](struct raft_transfer* request) {
            return raft_transfer(&raft_, request, id_of(message.to), transfer_ended);
        });
    }
    void on_message(context& ctx, const assign& message) {
        submit<struct raft_change>(ctx, [&](struct raft_change* request) {
            return raft_assign(
                &raft_, request, id_of(message.server), message.role,
                [](struct raft_change* pending, int status) { done(pending, status); });
        });
    }

   private:
    /// Passes a new request to `call`, and replies at once if the library rejects it.
    template <typename Request, typename Call>
    void submit(context& ctx, Call call) {
        enter(ctx, [&, this] {
            auto* const pending = new (allocate(sizeof(pending_request<Request>)))
                pending_request<Request>{{}, ctx.caller()};
            pending->request.data = pending;
            if (const int error = call(&pending->request)) respond(pending->client, error, false);
        });
    }
    template <typename Request>
    static void done(Request* request, int error, const std::string& text = {}) {
        auto* const pending = static_cast<pending_request<Request>*>(request->data);
        entered<server>().respond(pending->client, error, true, text);
    }
    /// The library also calls this after the election timeout.
    static void transfer_ended(struct raft_transfer* request) {
        raft_id leader = 0;
        const char* address = nullptr;
        raft_leader(&entered<server>().raft_, &leader, &address);
        done(request, leader == request->id ? 0 : RAFT_CANCELED);
    }
    void respond(const caller& client, int error, bool begun, const std::string& text = {}) {
        raft_id id = 0;
        const char* leader = nullptr;
        raft_leader(&raft_, &id, &leader);
        self().reply(client, answer{error, begun, leader == nullptr ? node_id{} : node_id(leader),
                                    error == 0 ? text : raft_strerror(error)});
    }

    void returned() override {
        if (raft_state(&raft_) != RAFT_LEADER || last_led_term_ == raft_.current_term) return;
        last_led_term_ = raft_.current_term;
        self().note(leads{last_led_term_, raft_last_index(&raft_)});
    }
    int apply(const raft_buffer* entry, void** result) {
        const std::string value = text_of(*entry);
        list_ += (list_.empty() ? "" : " ") + value;
        self().note(applied{raft_last_applied(&raft_) + 1, value, list_, raft_.current_term,
                            raft_state(&raft_) == RAFT_LEADER});
        *result = nullptr;
        return 0;
    }
    int save(raft_buffer** buffers, unsigned* count) {
        *buffers = new (allocate(sizeof(raft_buffer))) raft_buffer(buffer_of(list_));
        *count = 1;
        return 0;
    }
    int restore(raft_buffer* buffer) {
        list_ = text_of(*buffer);
        release(buffer->base);
        return 0;
    }

    options options_;
    raft_fsm machine_{};
    std::string list_;
    raft_term last_led_term_ = 0;
};

// ---- clients -----------------------------------------------------------------------------------

/// Tries the local server, then follows leader hints until one accepts the request. Retries only
/// rejected requests, so that none is applied twice.
template <described Request>
response ask_leader(fiber_context& self, const Request& request) {
    constexpr duration timeout = std::chrono::seconds(5);
    constexpr duration pause = std::chrono::milliseconds(100);
    const time_point end = later(self.now(), timeout);
    for (node_id target = self.node(); self.now() < end;) {
        const auto reply = self.call<answer>(actor_id::named(target, "raft"), request, timeout);
        if (!reply) return response::unknown("timeout");
        if (reply->error == 0) return response::ok(reply->text);
        if (reply->begun) return response::unknown(reply->text);
        if (reply->error != RAFT_NOTLEADER) return response::fail(reply->text);
        const bool has_hint = reply->leader != node_id{} && reply->leader != target;
        target = has_hint ? reply->leader : self.node();
        if (!has_hint) self.sleep(pause);
    }
    return response::fail("nobody leads");
}

response run_write(fiber_context& self, const command& request) {
    return ask_leader(self, write{request.arguments[0]});
}
response run_transfer(fiber_context& self, const command& request) {
    return ask_leader(self, transfer{node_id(request.arguments[0])});
}
response run_assign(fiber_context& self, const command& request) {
    const std::string& role = request.choice(1, {"voter", "standby", "spare", "idle"});
    const int code = role == "voter" ? RAFT_VOTER : role == "standby" ? RAFT_STANDBY : RAFT_SPARE;
    return ask_leader(self, assign{node_id(request.arguments[0]), code});
}
response run_read(fiber_context& self, const command&) {
    const auto reply = self.call<answer>(self.local("raft"), read{}, std::chrono::seconds(1));
    return reply ? response::ok(reply->text) : response::unknown("timeout");
}

// ---- properties --------------------------------------------------------------------------------

std::optional<finding> state_machines_agree(const evidence& trial) {
    std::map<raft_index, std::pair<node_id, applied>> entries;
    for (const auto& [node, time, note] : trial.trace.notes<applied>()) {
        const auto& [first, before] = entries.try_emplace(note.index, node, note).first->second;
        if (before.list == note.list) continue;
        const bool same = before.value == note.value;
        return finding{
            "replicas diverge",
            "at index " + std::to_string(note.index) + " " + first.name() +
                (same ? " has [" + before.list + "], " : " applied " + before.value + ", ") +
                node.name() + (same ? " [" + note.list + "]" : " applied " + note.value)};
    }
    return std::nullopt;
}

std::optional<finding> one_leader_per_term(const evidence& trial) {
    std::map<raft_term, node_id> leaders;
    for (const auto& [node, time, note] : trial.trace.notes<leads>()) {
        const node_id first = leaders.try_emplace(note.term, node).first->second;
        if (first == node) continue;
        return finding{"two leaders", first.name() + " and " + node.name() + " both lead in term " +
                                          std::to_string(note.term)};
    }
    return std::nullopt;
}

/// Whether the leader that applied the entry had it already when it was elected.
bool is_from_earlier_term(const evidence& trial, const applied& entry) {
    return std::ranges::any_of(trial.trace.notes<leads>(), [&](const auto& each) {
        return each.value.term == entry.term && each.value.last >= entry.index;
    });
}

/// An entry that a leader has applied is in the log of every later leader (Raft, figure 3).
std::optional<finding> acknowledged_writes_stay(const evidence& trial) {
    std::map<raft_index, applied> written;
    const auto loss_of = [&](const applied& entry, node_id leader) {
        return finding{is_from_earlier_term(trial, entry) ? "old write lost" : "write lost",
                       leader.name() + " leads without " + entry.value +
                           ", which was written at index " + std::to_string(entry.index)};
    };
    for (const traced_event& event : trial.trace.events()) {
        if (const auto done = note_in<applied>(trial.trace, event); done && done->leads) {
            const applied& first = written.try_emplace(done->index, *done).first->second;
            if (first.value != done->value) return loss_of(first, event.node);
        }
        const auto leader = note_in<leads>(trial.trace, event);
        if (!leader || written.empty()) continue;
        const applied& last = written.rbegin()->second;
        if (leader->term > last.term && leader->last < last.index) return loss_of(last, event.node);
    }
    return std::nullopt;
}

/// Whether the last message among the causes of the event is a snapshot.
bool follows_snapshot(const trace& events, event_id cause) {
    for (std::size_t left = events.events().size(); left > 0; --left) {
        const traced_event& each = events.events()[left - 1];
        if (each.id != cause) continue;
        if (each.kind == event_kind::deliver && each.source.node != each.node)
            return each.type->name == "install_snapshot";
        cause = each.cause;
    }
    return false;
}

std::optional<finding> sends_have_addresses(const evidence& trial) {
    for (const traced_event& event : trial.trace.events()) {
        const auto sent = note_in<sent_to_nobody>(trial.trace, event);
        if (!sent) continue;
        const bool is_for_snapshot = follows_snapshot(trial.trace, event.cause);
        return finding{is_for_snapshot ? "null address after a snapshot" : "null address",
                       event.node.name() + " sends a message of type " +
                           std::to_string(sent->type) + " to no address"};
    }
    return std::nullopt;
}

// ---- coverage goals ----------------------------------------------------------------------------

bool is_committed(const evidence& trial) { return !trial.trace.notes<applied>().empty(); }
bool has_two_terms(const evidence& trial) {
    const auto all = trial.trace.notes<accepted>();
    return !all.empty() && all.front().value.term != all.back().value.term;
}
bool is_old_committed(const evidence& trial) {
    std::map<std::string, raft_term> accepted_in;
    for (const auto& each : trial.trace.notes<accepted>())
        accepted_in[each.value.value] = each.value.term;
    const auto all = trial.trace.notes<applied>();
    return std::ranges::any_of(all, [&](const auto& each) {
        return each.value.leads && each.value.term > accepted_in[each.value.value];
    });
}

/// Randomly promotes or demotes servers if this node leads. Bounded, so that trials end.
void change_roles(fiber_context& self) {
    for (int attempts = 0; attempts < 8; ++attempts) {
        self.sleep(std::chrono::milliseconds(self.random().between(250, 2000)));
        const node_id target = self.members()[self.random().below(self.members().size())];
        const int role = self.random().chance(1, 2) ? RAFT_VOTER : RAFT_STANDBY;
        self.send(self.local("raft"), assign{target, role});
    }
}

void start_node(node& here, const settings& config) {
    const std::size_t voters = config.is("voters", "all") ? SIZE_MAX : config.number("voters");
    here.spawn<server>("raft", options{std::chrono::milliseconds(config.number("disk")), voters,
                                       static_cast<unsigned>(config.number("snapshot")),
                                       static_cast<unsigned>(config.number("trailing")),
                                       config.is("pre_vote", "yes"), nodes_of(config)});
    if (config.is("roles", "change")) here.spawn_fiber("operator", change_roles);
}

}  // namespace

application replicated_list() {
    return define_application("libraft")
        .about("an append-only list replicated by canonical's Raft library in C, as packaged")
        .nodes({.least = 1, .most = 9, .usual = 3})
        .options({
            {"disk",
             "0",
             "milliseconds added to each disk write",
             {"0", "1", "5", "20", "100", "300", "1500"}},
            {"snapshot", "1024", "entries between snapshots", {"2", "5", "20", "1024"}},
            {"trailing", "128", "entries retained after a snapshot", {"1", "5", "20", "128"}},
            {"voters", "all", "the number of initial voters", {"all", "1", "2", "3"}},
            {"roles",
             "stay",
             "whether nodes are randomly demoted and promoted",
             {"stay", "change"}},
            {"pre_vote", "no", "whether to use pre-vote (Raft, 9.6)", {"no", "yes"}},
        })
        .on_start(start_node)
        .command({.usage = "write VALUE",
                  .about = "appends VALUE to the list",
                  .run = run_write,
                  .arguments = one_integer(1, 99)})
        .command({.usage = "read", .about = "returns this node's list", .run = run_read})
        .command({.usage = "transfer SERVER",
                  .about = "transfers leadership to SERVER",
                  .run = run_transfer,
                  .arguments = one_of({"n1", "n2", "n3"})})
        .command({.usage = "assign SERVER ROLE",
                  .about = "makes SERVER a voter, standby or spare",
                  .run = run_assign})
        .commands_most(8)
        .clients_most(8)
        .bounds({.settle_max = std::chrono::seconds(15),
                 .repeats_max = 2 * election_timeout + heartbeat})
        .workload({"n1 write 1", "n2 write 2", "n3 write 3"})
        .always("state-machines-agree", "no two nodes apply different entries at one index",
                state_machines_agree)
        .always("one-leader-a-term", "a term has one leader at most", one_leader_per_term)
        .always("acknowledged-writes-stay", "a leader has all writes of earlier terms",
                acknowledged_writes_stay)
        .always("sends-have-addresses", "the library sends nothing to a null address",
                sends_have_addresses)
        .tells<leads>([](const leads& it) { return "leads in term " + std::to_string(it.term); })
        .tells<applied>([](const applied& it) {
            return "applies " + it.value + " at index " + std::to_string(it.index);
        })
        .sometimes("committed", "an entry is committed", is_committed)
        .sometimes("two-terms", "leaders of two terms accept entries", has_two_terms)
        .sometimes("old-entry", "a leader commits an entry of an earlier term", is_old_committed);
}

}  // namespace partita::libraft
