#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <partita/runtime/node_events.hpp>

#include "messages.hpp"
#include "server.hpp"

namespace partita::raft {

inline constexpr std::string_view replica_name = "raft";

/// The replicated state machine: registers by key, and which clients have been served. Sessions are
/// never forgotten: a trial is short.
class registers {
   public:
    /// Applies the request. With `sessions`, skips it if its client was already served.
    void apply(const request& input, bool sessions);
    [[nodiscard]] std::string value_of(const std::string& key) const;

   private:
    std::map<std::string, std::string> values_;
    std::set<actor_id> done_;
};

/// The actor of one server. It feeds messages and timeouts to the consensus module, syncs changes
/// before sending, applies committed entries and replies to clients. A deposed leader redirects all
/// waiting clients.
class replica {
   public:
    using accepts = messages<request_vote, vote, append, appended, confirm, confirmed, not_a_member,
                             client_request, change_members, leader_silent, campaign_now,
                             ask_leader, time_out, lease_over, promise_over, node_up, node_down>;

    explicit replica(server::options options) : options_(std::move(options)) {}

    void on_start(context&);
    template <described Message>
    void on_message(context& self, const Message& message) {
        server_.receive(self.sender().node, message);
        carry_out(self);
    }
    void on_message(context&, const client_request&);
    void on_message(context&, const change_members&);
    void on_message(context&, const leader_silent&);
    void on_message(context&, const campaign_now&);
    void on_message(context&, const ask_leader&);
    void on_message(context&, const time_out&);
    void on_message(context&, const lease_over&);
    void on_message(context&, const promise_over&);
    void on_message(context&, const node_up&) {}
    void on_message(context&, const node_down&);

   private:
    void carry_out(context&);
    void keep(context&, const server_output&);
    void say(context&, const server_output&);
    void apply_committed(context&);
    void apply(context&, const entry&);
    void answer_reads(context&, const server_output&);
    void answer(context&, const caller&, answer_kind, std::string text = {});
    void send_elsewhere(context&, node_id origin);
    void give_up_lead(context&);
    void arm(context&, bool restart);
    [[nodiscard]] duration pause(context&) const;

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
    pace pace_ = pace::asleep;
    timer_id timer_;
};

}  // namespace partita::raft
