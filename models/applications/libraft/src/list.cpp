#include <partita/applications/libraft.hpp>

#include <map>

#include <common/notes.hpp>
#include <partita/runtime/node.hpp>
#include <partita/trials/account.hpp>

#include "port.hpp"

namespace partita::libraft {
namespace {

// ---- what clients ask, and are told ------------------------------------------------------------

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
    int error = 0;       // the library's; 0: done
    bool begun = false;  // with an error: it may be done all the same
    node_id leader;      // that the server knows of
    std::string text;
};
PARTITA_MESSAGE(answer, error, begun, leader, text)

// ---- what properties read ----------------------------------------------------------------------

struct leads {  // from now on
    raft_term term = 0;
    raft_index last = 0;  // that its log has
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
    std::string list;  // with it
    raft_term term = 0;
    bool leads = false;
};
PARTITA_MESSAGE(applied, index, value, list, term, leads)

// ---- the state machine -------------------------------------------------------------------------

/// The library's usual one; it takes up to twice that.
constexpr auto election_timeout = std::chrono::milliseconds(1000);
/// Less often than usual, so that trials are short: also how often the library looks at the time.
constexpr auto heartbeat = std::chrono::milliseconds(500);

struct options {
    duration disk{0};
    std::size_t voters = SIZE_MAX;
    unsigned snapshot = 1024;
    unsigned trailing = 128;
    bool pre_vote = false;
    std::vector<node_id> nodes{};
};

/// A request of the library's, and who waits for it. It goes with the server's memory.
template <typename Request>
struct waiting {
    Request request;
    caller who;
};

class server final : public port {
   public:
    using accepts = messages_and<write, read, transfer, assign>;
    using port::on_message;

    explicit server(const options& with) : port(machine_, with.disk), options_(with) {
        machine_.version = 1;
        machine_.apply = callback<&server::apply>;
        machine_.snapshot = callback<&server::save>;
        machine_.restore = callback<&server::restore>;
    }
    void on_start(context& now) {
        enter(now, [this] {
            begin(options_.nodes, options_.voters, [this](struct raft* it) {
                raft_set_heartbeat_timeout(it, heartbeat.count());
                raft_set_snapshot_threshold(it, options_.snapshot);
                raft_set_snapshot_trailing(it, options_.trailing);
                raft_set_pre_vote(it, options_.pre_vote);
            });
        });
    }
    void on_message(context& now, const write& it) {
        ask<struct raft_apply>(now, [&](struct raft_apply* request) {
            const raft_buffer entry = buffer_of(it.value);
            const int error = raft_apply(&raft_, request, &entry, 1,
                                         [](struct raft_apply* asked, int status, void*) {
                                             done(asked, status, std::to_string(asked->index));
                                         });
            if (error == 0) now.note(accepted{raft_.current_term, it.value});
            return error;
        });
    }
    void on_message(context& now, const read&) {
        enter(now, [&, this] { tell(now.caller(), 0, false, "[" + list_ + "]"); });
    }
    void on_message(context& now, const transfer& it) {
        ask<struct raft_transfer>(now, [&](struct raft_transfer* request) {
            return raft_transfer(&raft_, request, id_of(it.to), transfer_ended);
        });
    }
    void on_message(context& now, const assign& it) {
        ask<struct raft_change>(now, [&](struct raft_change* request) {
            return raft_assign(&raft_, request, id_of(it.server), it.role,
                               [](struct raft_change* asked, int status) { done(asked, status); });
        });
    }

   private:
    template <typename Request, typename Ask>
    void ask(context& now, Ask ask) {
        enter(now, [&, this] {
            auto* const asked =
                new (allocate(sizeof(waiting<Request>))) waiting<Request>{{}, now.caller()};
            asked->request.data = asked;
            if (const int error = ask(&asked->request)) tell(asked->who, error, false);
        });
    }
    template <typename Request>
    static void done(Request* request, int error, const std::string& text = {}) {
        auto* const asked = static_cast<waiting<Request>*>(request->data);
        entered<server>().tell(asked->who, error, true, text);
    }
    /// The library also calls this after the election timeout.
    static void transfer_ended(struct raft_transfer* request) {
        raft_id leader = 0;
        const char* address = nullptr;
        raft_leader(&entered<server>().raft_, &leader, &address);
        done(request, leader == request->id ? 0 : RAFT_CANCELED);
    }
    void tell(const caller& who, int error, bool begun, const std::string& text = {}) {
        raft_id id = 0;
        const char* leader = nullptr;
        raft_leader(&raft_, &id, &leader);
        self().reply(who, answer{error, begun, leader == nullptr ? node_id{} : node_id(leader),
                                 error == 0 ? text : raft_strerror(error)});
    }

    void returned() override {
        if (raft_state(&raft_) != RAFT_LEADER || led_ == raft_.current_term) return;
        led_ = raft_.current_term;
        self().note(leads{led_, raft_last_index(&raft_)});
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
    int restore(raft_buffer* saved) {
        list_ = text_of(*saved);
        release(saved->base);
        return 0;
    }

    options options_;
    raft_fsm machine_{};
    std::string list_;
    raft_term led_ = 0;  // the term in which it led last
};

// ---- clients -----------------------------------------------------------------------------------

/// Asks the server on the client's own node, then whoever that says leads, until one takes it. Only
/// what was refused is sent again, so that nothing is done twice.
template <described Request>
response ask_leader(fiber_context& self, const Request& wanted) {
    constexpr duration patience = std::chrono::seconds(5);
    constexpr duration pause = std::chrono::milliseconds(100);
    const time_point end = later(self.now(), patience);
    for (node_id target = self.node(); self.now() < end;) {
        const auto told = self.call<answer>(actor_id::named(target, "raft"), wanted, patience);
        if (!told) return response::unknown("timeout");
        if (told->error == 0) return response::ok(told->text);
        if (told->begun) return response::unknown(told->text);
        if (told->error != RAFT_NOTLEADER) return response::fail(told->text);
        const bool elsewhere = told->leader != node_id{} && told->leader != target;
        target = elsewhere ? told->leader : self.node();
        if (!elsewhere) self.sleep(pause);
    }
    return response::fail("nobody leads");
}

response run_write(fiber_context& self, const command& asked) {
    return ask_leader(self, write{asked.arguments[0]});
}
response run_transfer(fiber_context& self, const command& asked) {
    return ask_leader(self, transfer{node_id(asked.arguments[0])});
}
response run_assign(fiber_context& self, const command& asked) {
    const std::string& role = asked.choice(1, {"voter", "standby", "spare", "idle"});
    return ask_leader(self, assign{node_id(asked.arguments[0]), role == "voter"     ? RAFT_VOTER
                                                                : role == "standby" ? RAFT_STANDBY
                                                                                    : RAFT_SPARE});
}
response run_read(fiber_context& self, const command&) {
    const auto told = self.call<answer>(self.local("raft"), read{}, std::chrono::seconds(1));
    return told ? response::ok(told->text) : response::unknown("timeout");
}

// ---- what must hold ----------------------------------------------------------------------------

std::optional<finding> state_machines_agree(const evidence& seen) {
    std::map<raft_index, std::pair<node_id, applied>> known;
    for (const auto& [node, at, now] : seen.trace.notes<applied>()) {
        const auto& [first, before] = known.try_emplace(now.index, node, now).first->second;
        if (before.list == now.list) continue;
        const bool same = before.value == now.value;
        return finding{
            "replicas diverge",
            "at index " + std::to_string(now.index) + " " + first.name() +
                (same ? " has [" + before.list + "], " : " applied " + before.value + ", ") +
                node.name() + (same ? " [" + now.list + "]" : " applied " + now.value)};
    }
    return std::nullopt;
}

std::optional<finding> one_leader_a_term(const evidence& seen) {
    std::map<raft_term, node_id> leaders;
    for (const auto& [node, at, now] : seen.trace.notes<leads>()) {
        const node_id first = leaders.try_emplace(now.term, node).first->second;
        if (first == node) continue;
        return finding{"two leaders", first.name() + " and " + node.name() + " both lead in term " +
                                          std::to_string(now.term)};
    }
    return std::nullopt;
}

/// What a leader applied in a term is in the log of every later one (Raft, figure 3).
std::optional<finding> acknowledged_writes_stay(const evidence& seen) {
    applied last;
    for (const traced_event& event : seen.trace.events()) {
        const auto done = common::note_in<applied>(seen.trace, event);
        if (done && done->leads && done->index > last.index) last = *done;
        const auto leader = common::note_in<leads>(seen.trace, event);
        if (!leader || leader->term <= last.term || leader->last >= last.index) continue;
        return finding{"write lost", event.node.name() + " leads without " + last.value +
                                         ", which was written at index " +
                                         std::to_string(last.index)};
    }
    return std::nullopt;
}

std::optional<finding> sends_have_addresses(const evidence& seen) {
    const auto all = seen.trace.notes<sent_to_nobody>();
    if (all.empty()) return std::nullopt;
    return finding{"null address", all.front().node.name() + " sends a message of type " +
                                       std::to_string(all.front().value.type) + " to no address"};
}

// ---- how near a search comes -------------------------------------------------------------------

bool is_committed(const evidence& seen) { return !seen.trace.notes<applied>().empty(); }
bool has_two_terms(const evidence& seen) {
    const auto all = seen.trace.notes<accepted>();
    return !all.empty() && all.front().value.term != all.back().value.term;
}
bool is_old_committed(const evidence& seen) {
    std::map<std::string, raft_term> since;
    for (const auto& each : seen.trace.notes<accepted>()) since[each.value.value] = each.value.term;
    const auto all = seen.trace.notes<applied>();
    return std::any_of(all.begin(), all.end(), [&](const auto& each) {
        return each.value.leads && each.value.term > since[each.value.value];
    });
}

/// Now and then, some server loses its vote or gets it back, if that of this node leads. Not for
/// ever, so that trials end.
void change_roles(fiber_context& self) {
    for (int attempts = 0; attempts < 8; ++attempts) {
        self.sleep(std::chrono::milliseconds(self.random().between(250, 2000)));
        const node_id some = self.members()[self.random().below(self.members().size())];
        const int role = self.random().chance(1, 2) ? RAFT_VOTER : RAFT_STANDBY;
        self.send(self.local("raft"), assign{some, role});
    }
}

void start_node(node& here, const settings& with) {
    const std::size_t voters = with.is("voters", "all") ? SIZE_MAX : with.number("voters");
    here.spawn<server>("raft", options{std::chrono::milliseconds(with.number("disk")), voters,
                                       static_cast<unsigned>(with.number("snapshot")),
                                       static_cast<unsigned>(with.number("trailing")),
                                       with.is("pre_vote", "yes"), nodes_of(with)});
    if (with.is("roles", "change")) here.spawn_fiber("operator", change_roles);
}

}  // namespace

application replicated_list() {
    return define_application("libraft")
        .about("an append-only list replicated by canonical's Raft library in C, as packaged")
        .nodes({.least = 1, .most = 9, .usual = 3})
        .options({
            {"disk",
             "0",
             "milliseconds that a write to disk takes, and one more",
             {"0", "1", "5", "20", "100", "300", "1500"}},
            {"snapshot", "1024", "entries from snapshot to snapshot", {"2", "5", "20", "1024"}},
            {"trailing", "128", "entries that a snapshot leaves", {"1", "5", "20", "128"}},
            {"voters", "all", "how many nodes vote at first", {"all", "1", "2", "3"}},
            {"roles", "stay", "whether nodes lose their vote and get it back", {"stay", "change"}},
            {"pre_vote", "no", "whether candidates ask first (Raft, 9.6)", {"no", "yes"}},
        })
        .on_start(start_node)
        .command({.usage = "write VALUE",
                  .about = "VALUE comes behind the others",
                  .run = run_write,
                  .arguments = one_integer(1, 99)})
        .command({.usage = "read", .about = "what the node has applied", .run = run_read})
        .command({.usage = "transfer SERVER",
                  .about = "SERVER is to lead",
                  .run = run_transfer,
                  .arguments = one_of({"n1", "n2", "n3"})})
        .command({.usage = "assign SERVER ROLE",
                  .about = "SERVER is voter, standby or spare from now on",
                  .run = run_assign})
        .commands_most(8)
        .clients_most(8)
        .bounds({.settle_max = std::chrono::seconds(15),
                 .repeats_max = 2 * election_timeout + heartbeat})
        .workload({"n1 write 1", "n2 write 2", "n3 write 3"})
        .always("state-machines-agree", "no two nodes apply different entries at one index",
                state_machines_agree)
        .always("one-leader-a-term", "a term has one leader at most", one_leader_a_term)
        .always("acknowledged-writes-stay", "a leader has what was written in earlier terms",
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
