#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include <partita/runtime/envelope.hpp>
#include <partita/trials/supervision.hpp>

#include "cluster_layout.hpp"

namespace partita::detail {

/// Follows which requests of clients the servers have answered. After a disk error, that tells a
/// server that refuses work from one that hangs, and from one that works again. Servers do not
/// count as clients, because many send to each other on connections that never have an answer.
class request_watch {
   public:
    explicit request_watch(const cluster_layout& cluster) : cluster_(cluster) {}

    /// For each message that a machine receives.
    void on_message(node_id receiver, const envelope&, time_point now);
    /// A `ready` command has not ended since then.
    void on_stuck_probe(node_id server, time_point since);
    /// A client has printed or recorded that an update has succeeded.
    void on_acknowledgement(node_id client);

    /// `on_recovery` is called when the server has acknowledged an update that it has received
    /// after its last error.
    void on_disk_error(node_id server, time_point now, std::function<void()> on_recovery);
    void on_start(node_id server) { servers_.erase(server); }
    /// For when all clients have ended, and so wait for none of these.
    void forget_open_requests();

    /// Whether it has answered a request that it received after its last error, and all others.
    [[nodiscard]] bool has_answered_all(node_id server) const;
    /// Whether a request has had no answer since that time. The end of its connection counts as
    /// one, unless the client has given up first.
    [[nodiscard]] bool is_silent_since(node_id server, time_point) const;
    /// Whether it keeps a connection open without an answer, although the client has closed it.
    /// False if it already did before a disk error: it may just not notice such ends.
    [[nodiscard]] bool holds_abandoned_request(node_id server) const;

   private:
    /// The client, and its port or the serial number of its call.
    using request_key = std::pair<node_id, std::uint64_t>;
    struct server_requests {
        std::map<request_key, time_point> open{};
        std::map<request_key, time_point> abandoned{};  // those of `open`, with their end
        /// By client. These outlast their connections, until that client gets any answer.
        std::map<node_id, time_point> given_up{};
        time_point first_error = time_point::max();
        time_point last_error = time_point::max();
        std::function<void()> on_recovery{};
        bool has_answered = false;
    };

    void close(node_id server, const request_key&, bool is_answer);
    void abandon(node_id server, const request_key&, time_point now);

    const cluster_layout& cluster_;
    std::map<node_id, server_requests> servers_;
    /// By client: the server of its last answer, if that request has followed a disk error.
    std::map<node_id, node_id> answerers_;
};

/// Null unless the trial has `disk-exits=restart` or measures undisturbed_facts, and can have
/// faults already.
[[nodiscard]] request_watch* requests_of(supervised_resources&, const cluster_layout&);

}  // namespace partita::detail
