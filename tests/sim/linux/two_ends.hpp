#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/tcp_connection.hpp"

namespace partita::detail::tcp {

inline constexpr std::uint64_t usual_receive_bytes = 128 << 10;

/// One machine with at most one connection, and what its socket has seen.
struct test_end {
    opening start{.first = 1000, .receive_bytes = usual_receive_bytes};
    std::optional<connection> link{};
    bool is_listening = false;
    bool is_connected = false;
    bool is_finished = false;
    int error = 0;
    time_point failed_at{};
    std::uint64_t acknowledged_bytes = 0;
    std::vector<std::string> reads{};  ///< one per change

    [[nodiscard]] std::string received() const {
        std::string all;
        for (const std::string& each : reads) all += each;
        return all;
    }
};

/// A client, a server and the network between them, in virtual time.
class two_ends {
   public:
    test_end client;
    test_end server{.is_listening = true};
    time_point now{};
    /// Returns the delay of each copy of a packet that arrives.
    std::function<std::vector<duration>()> delays = [] {
        return std::vector<duration>{std::chrono::milliseconds(1)};
    };

    void connect() { client.link.emplace(client.start, now); }
    void cut_network() {
        delays = [] { return std::vector<duration>{}; };
    }
    /// Returns and forgets the packets that were sent, such as `> data 3` from the client.
    [[nodiscard]] std::vector<std::string> take_log() { return std::exchange(log_, {}); }

    void run_for(duration span) {
        const time_point end = now + span;
        for (;;) {
            settle(client);
            settle(server);
            const time_point arrival = flying_.empty() ? never : flying_.begin()->first;
            now = std::max(now, std::min({arrival, deadline(client), deadline(server), end}));
            if (arrival <= now) {
                auto [receiver, content] = std::move(flying_.extract(flying_.begin()).mapped());
                deliver(*receiver, std::move(content));
            } else if (deadline(client) <= now) {
                client.link->advance(now);
            } else if (deadline(server) <= now) {
                server.link->advance(now);
            } else {
                return;
            }
        }
    }

   private:
    static time_point deadline(const test_end& end) {
        return end.link ? end.link->deadline() : never;
    }

    void send(const test_end& sender, const packet& content) {
        const std::vector<std::string> names{"connect", "accept", "data", "close", "reset", "ack"};
        const bool is_client = &sender == &client;
        log_.push_back((is_client ? "> " : "< ") + names[static_cast<std::size_t>(content.kind)] +
                       (content.data.empty() ? "" : " " + std::to_string(content.data.size())));
        for (const duration each : delays())
            flying_.insert({now + each, {is_client ? &server : &client, content}});
    }

    void deliver(test_end& end, packet content) {
        if (end.link && (end.link->expiry() <= now || end.link->yields_to(content)))
            end.link.reset();
        if (end.link) {
            end.link->receive(std::move(content), now);
        } else if (content.kind == packet_kind::connect && end.is_listening) {
            end.start.first += static_cast<position>(now.time_since_epoch().count());
            end.link.emplace(end.start, content, now);
        } else if (content.kind != packet_kind::reset) {
            send(end, reset_for(content));
        }
    }

    void settle(test_end& end) {
        if (!end.link) return;
        while (const std::optional<packet> next = end.link->next_packet(now)) send(end, *next);
        if (const std::optional<packet> owed = end.link->next_acknowledgement()) send(end, *owed);
        const socket_changes changes = end.link->take_changes();
        end.is_connected |= changes.is_connected;
        end.is_finished |= changes.is_finished;
        end.acknowledged_bytes += changes.acknowledged_bytes;
        if (!changes.data.empty()) end.reads.push_back(changes.data);
        if (changes.error != 0) end.error = changes.error;
        if (!end.link->is_closed()) return;
        end.failed_at = now;
        end.link.reset();
    }

    std::multimap<time_point, std::pair<test_end*, packet>> flying_;
    std::vector<std::string> log_;
};

}  // namespace partita::detail::tcp
