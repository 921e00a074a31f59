#include "replica.hpp"

#include <algorithm>
#include <utility>

#include <partita/runtime/node.hpp>
#include <partita/runtime/node_events.hpp>

#include "../common/replicas.hpp"

namespace partita::raft {
namespace {

// Keys are prefixed because all actors of a node share its storage.
constexpr std::string_view ballot_key = "raft/ballot";
constexpr std::string_view log_key = "raft/log";

constexpr duration heartbeat_interval = std::chrono::milliseconds(20);
constexpr duration election_timeout_min = std::chrono::milliseconds(150);
/// How long a follower withholds its vote after confirming a leader. The lease lasts 80% of this,
/// which allows both clocks to drift by 10%.
constexpr duration promise_time = election_timeout_min;
constexpr duration lease_time = promise_time * 4 / 5;
/// The maximum number of times that the retry interval doubles.
constexpr std::uint32_t doublings_max = 4;

/// The actor of one server. It feeds messages and timeouts to the consensus module, syncs changes
/// before sending, applies committed entries and replies to clients. A deposed leader redirects all
/// waiting clients.
class replica {
   public:
    using accepts = messages<request_vote, vote, append, appended, confirm, confirmed, not_a_member,
                             client_request, change_members, leader_silent, campaign_now,
                             ask_leader, time_out, lease_over, promise_over, node_up, node_down>;

    explicit replica(server::options options) : options_(std::move(options)) {}

    void on_start(context& self) {
        const auto state = common::load<ballot>(self.storage(), ballot_key);
        const auto entries = common::load<std::vector<entry>>(self.storage(), log_key);
        server_ = server(options_, state.value_or(ballot{}), entries ? log(*entries) : log());
        self.monitor_nodes();
        process_output(self);
    }

    // ---- input ---------------------------------------------------------------------------------

    template <described Message>
    void on_message(context& self, const Message& message) {
        server_.receive(self.sender().node, message);
        process_output(self);
    }
    void on_message(context&, const node_up&) {}

    void on_message(context& self, const client_request& message) {
        if (!server_.leads()) return redirect(self, self.sender().node);
        const request& input = message.request;
        if (input.kind == request_kind::read) {
            reads_[++last_token_] = {self.caller(), input.key};
            const bool is_expired =
                options_.planted == "lease-by-clock" && self.now() >= lease_until_;
            server_.read(last_token_, options_.leases && !is_expired);
        } else {
            requests_[input.client] = self.caller();
            server_.propose(input);
        }
        process_output(self);
    }

    void on_message(context& self, const change_members& message) {
        if (!server_.leads()) return redirect(self, self.sender().node);
        const change_outcome outcome = server_.change(message.server, message.joins);
        const caller waiter = self.caller();
        if (outcome == change_outcome::begun) changes_[server_.log().last()] = waiter;
        if (outcome == change_outcome::refused)
            answer(self, waiter, answer_kind::refused, "it leads");
        if (outcome == change_outcome::unchanged) answer(self, waiter, answer_kind::done);
        if (outcome == change_outcome::retry_later) answer(self, waiter, answer_kind::elsewhere);
        process_output(self);
    }

    /// To avoid competing candidates, only the client's local server starts an election, unless
    /// that server is not a member.
    void redirect(context& self, node_id origin) {
        answer(self, self.caller(), answer_kind::elsewhere);
        const bool may_wake = origin == self.node() || !server_.members().contains(origin);
        if (may_wake && server_.leader() == node_id{}) server_.wake();
        process_output(self);
    }

    void on_message(context& self, const leader_silent& event) {
        server_.suspect(event.leader);
        process_output(self);
    }

    void on_message(context& self, const node_down& event) {
        server_.suspect(event.node);
        process_output(self);
    }

    void on_message(context& self, const campaign_now&) {
        server_.campaign();
        process_output(self);
    }

    void on_message(context& self, const ask_leader&) {
        self.reply(self.caller(), leader_is{server_.leader()});
    }

    // ---- server output -------------------------------------------------------------------------

    void process_output(context& self) {
        const server_output output = server_.take_output();
        persist(self, output);
        note_changes(self, output);
        if (output.promised) self.send_after(promise_time, promise_over{++promises_});
        if (output.round != 0 && options_.leases) {
            self.send_after(lease_time, lease_over{output.round});
            lease_until_ = self.now() + lease_time;
        }
        for (const auto& [server, body] : output.messages) {
            std::visit([&, id = server](const auto& message) { self.send(self.peer(id), message); },
                       body);
        }
        apply_committed(self);
        answer_reads(self, output);
        if (!server_.leads()) redirect_all(self);
        arm(self, output.restart_timer);
    }

    /// Writes the persistent state (paper, figure 2: currentTerm, votedFor, log[]).
    void persist(context& self, const server_output& output) {
        storage_port& disk = self.storage();
        if (output.ballot_changed && options_.planted != "ballot-in-memory")
            common::save(disk, ballot_key, server_.ballot());
        if (output.log_changed) {
            disk.put(log_key, common::to_bytes(server_.log().entries()));
            if (options_.planted != "log-in-memory") disk.sync();
        }
    }

    void note_changes(context& self, const server_output& output) {
        if (output.cut) self.note(log_cut{*output.cut});
        if (output.members_changed) self.note(configured{server_.members()});
        if (!output.elected) return;
        elected event{server_.ballot().term, {}};
        for (const entry& each : server_.log().entries()) event.log.push_back(each.term);
        self.note(event);
    }

    void apply_committed(context& self) {
        while (applied_ < std::min(server_.commit(), server_.log().last())) {
            const entry& next = server_.log().at(++applied_);
            self.note(applied{applied_, server_.ballot().term, next});
            apply(self, next);
        }
    }

    /// Applies the entry and replies to its client, if it is waiting on this server.
    void apply(context& self, const entry& item) {
        if (const auto change = changes_.extract(applied_))
            answer(self, change.mapped(), answer_kind::done);
        if (item.kind != entry_kind::request) return;
        registers_.apply(item.request, options_.planted != "no-sessions");
        if (const auto pending = requests_.extract(item.request.client))
            answer(self, pending.mapped(), answer_kind::done);
    }

    void answer_reads(context& self, const server_output& output) {
        for (const std::uint64_t token : output.reads) {
            const auto pending = reads_.extract(token);
            if (!pending) continue;
            const auto& [waiter, key] = pending.mapped();
            answer(self, waiter, answer_kind::done, registers_.value_of(key));
        }
    }

    void answer(context& self, const caller& client, answer_kind kind, std::string text = {}) {
        self.reply(client, client_answer{kind, std::move(text), server_.redirect_target()});
    }

    void redirect_all(context& self) {
        for (const auto& [client, waiter] : std::exchange(requests_, {}))
            answer(self, waiter, answer_kind::elsewhere);
        for (const auto& [index, waiter] : std::exchange(changes_, {}))
            answer(self, waiter, answer_kind::elsewhere);
        for (const auto& [token, read] : std::exchange(reads_, {}))
            answer(self, read.first, answer_kind::elsewhere);
    }

    // ---- time ----------------------------------------------------------------------------------

    void on_message(context& self, const time_out&) {
        if (timer_kind_ == timer_kind::heartbeat) server_.heartbeat();
        if (timer_kind_ == timer_kind::election) server_.campaign();
        timer_kind_ = timer_kind::none;
        process_output(self);
    }

    /// Timers are not affected by clock jumps.
    void on_message(context&, const lease_over& lease) {
        if (options_.planted != "lease-by-clock") server_.end_lease(lease.round);
    }

    void on_message(context&, const promise_over& expiry) {
        if (expiry.number == promises_) server_.end_promise();
    }

    void arm(context& self, bool restart) {
        const timer_kind next = server_.next();
        if (next == timer_kind_ && !restart) return;
        if (std::exchange(timer_kind_, next) != timer_kind::none) self.cancel(timer_);
        if (next != timer_kind::none) timer_ = self.send_after(timer_delay(self), time_out{});
    }

    /// Election timeouts are randomized to make split votes rare (paper, 5.2).
    [[nodiscard]] duration timer_delay(context& self) const {
        const auto factor = std::int64_t{1} << std::min(server_.failures(), doublings_max);
        if (timer_kind_ == timer_kind::heartbeat) return heartbeat_interval * factor;
        const auto jitter = self.random().between(0, election_timeout_min.count());
        return (election_timeout_min + duration(jitter)) * factor;
    }

   private:
    server::options options_;
    server server_{{}, {}, {}};
    registers registers_;
    log_index applied_ = 0;
    std::map<actor_id, caller> requests_;                            // by client
    std::map<log_index, caller> changes_;                            // by log index
    std::map<std::uint64_t, std::pair<caller, std::string>> reads_;  // by token: caller, key
    std::uint64_t last_token_ = 0;
    std::uint64_t promises_ = 0;
    time_point lease_until_;
    timer_kind timer_kind_ = timer_kind::none;
    timer_id timer_;
};

}  // namespace

void spawn_replica(node& here, const server::options& options) {
    here.spawn<replica>(replica_name, options);
}

}  // namespace partita::raft
