#include "guest_network.hpp"

#include <algorithm>
#include <array>
#include <cerrno>

#include <partita/runtime/context_access.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/ports.hpp>

namespace partita::detail {
namespace packets {

struct packet {
    std::string data;
    std::uint32_t from_port = 0;
    std::uint32_t to_port = 0;
    std::uint64_t sequence = 0;
    std::uint64_t acknowledged = 0;
    std::uint32_t checksum = 0;

    [[nodiscard]] std::uint32_t sum() const {
        std::uint64_t hash = name_hash(data);
        for (const auto each : {std::uint64_t{from_port} << 32 | to_port, sequence, acknowledged})
            hash = mix_bits(hash ^ each);
        return static_cast<std::uint32_t>(hash);
    }
};
PARTITA_MESSAGE(packet, data, from_port, to_port, sequence, acknowledged, checksum)

// One message type per kind of packet, so that site labels name the kind.
#define PARTITA_PACKET(name) \
    struct name : packet {}; \
    PARTITA_MESSAGE(name, data, from_port, to_port, sequence, acknowledged, checksum)
PARTITA_PACKET(tcp_connect)
PARTITA_PACKET(tcp_accept)
PARTITA_PACKET(tcp_data)
PARTITA_PACKET(tcp_close)
PARTITA_PACKET(tcp_reset)
PARTITA_PACKET(tcp_ack)
PARTITA_PACKET(udp)

struct tcp_retry {};
PARTITA_MESSAGE(tcp_retry)

}  // namespace packets

namespace {

using guest::record_kind;
using packets::packet;

/// Acknowledgements never reach the guest, so they borrow a kind that is no packet.
constexpr record_kind acknowledgement_kind = record_kind::reply;

constexpr std::size_t unacknowledged_bytes_max = 256 << 20;

struct packet_type {
    record_kind kind;
    std::uint64_t hash;
    void (*send)(context&, node_id, const packet&);
};
template <typename Message>
constexpr packet_type type_for(record_kind kind) {
    return {kind, message_type_of<Message>.hash,
            [](context& self, node_id to, const packet& content) {
                self.send(self.peer(to), Message{content});
            }};
}
constexpr std::array packet_types{type_for<packets::tcp_connect>(record_kind::connect),
                                  type_for<packets::tcp_accept>(record_kind::accept),
                                  type_for<packets::tcp_data>(record_kind::data),
                                  type_for<packets::tcp_close>(record_kind::finish),
                                  type_for<packets::tcp_reset>(record_kind::reset),
                                  type_for<packets::tcp_ack>(acknowledgement_kind),
                                  type_for<packets::udp>(record_kind::datagram)};

time_point steady_time(context& self) { return context_access::node_of(self).real_clock().now(); }

}  // namespace

bool guest_network::connection::is_connecting() const {
    return unacknowledged.front().header.kind == record_kind::connect;
}

time_point guest_network::connection::retry_time() const {
    using namespace std::chrono_literals;
    if (unacknowledged.empty()) return time_point::max();
    return last_attempt + std::min<duration>((is_connecting() ? 1s : 200ms) * (1 << retries), 120s);
}

void guest_network::transmit(context& self, const guest_packet& source, std::uint64_t sequence) {
    const guest::route& route = source.header.route;
    packet content{.data = source.data,
                   .from_port = route.port,
                   .to_port = route.peer_port,
                   .sequence = sequence};
    const auto it = connections_.find(route);
    if (it != connections_.end() && source.header.kind != record_kind::datagram) {
        content.acknowledged = it->second.received;
        it->second.owes_acknowledgement = false;
    }
    content.checksum = content.sum();
    std::ranges::find(packet_types, source.header.kind, &packet_type::kind)
        ->send(self, hosts_.at(route.peer_address - guest::first_address).node, content);
}

void guest_network::send(context& self, const guest_packet& source) {
    const record_kind kind = source.header.kind;
    const guest::route& route = source.header.route;
    if (kind == record_kind::reset) connections_.erase(route);
    if (kind == record_kind::reset || kind == record_kind::datagram)
        return transmit(self, source, 0);
    if (kind == record_kind::connect) connections_[route] = {};
    if (!connections_.contains(route)) return;
    connection& link = connections_[route];
    if (kind == record_kind::finish) ++link.finishes;
    if (link.unacknowledged.empty()) link.last_attempt = steady_time(self);
    link.unacknowledged.push_back(source);
    link.unacknowledged_bytes += source.data.size();
    if (link.unacknowledged_bytes > unacknowledged_bytes_max)
        cannot_simulate("send bound: a connection has 256 MiB of unacknowledged data");
    // After a timeout, new data waits until the peer answers.
    if (link.retries == 0)
        transmit(self, source, link.acknowledged + link.unacknowledged.size() - 1);
}

void guest_network::retransmit(context& self, std::vector<guest_packet>& arrivals) {
    // With a drifting clock the timer may fire early.
    const time_point now =
        std::max(steady_time(self), std::exchange(timer_time_, time_point::max()));
    for (auto& [route, link] : connections_) {
        if (link.retry_time() > now) continue;
        link.last_attempt = now;
        if (++link.retries <= (link.is_connecting() ? 6 : 15)) {
            transmit(self, link.unacknowledged.front(), link.acknowledged);
        } else {
            arrivals.push_back(
                {{.kind = record_kind::reset, .number = ETIMEDOUT, .route = route}, {}});
        }
    }
    for (const guest_packet& each : arrivals) connections_.erase(each.header.route);
}

handling guest_network::receive(context& self, const envelope& message,
                                std::vector<guest_packet>& arrivals) {
    if (message.is_timer && *message.type == message_type_of<packets::tcp_retry>) {
        retransmit(self, arrivals);
        return handling::handled;
    }
    const auto type = std::ranges::find(packet_types, message.type->hash, &packet_type::hash);
    const auto host = std::ranges::find(hosts_, message.source.node, &network_host::node);
    if (type == packet_types.end() || host == hosts_.end()) return handling::not_accepted;
    packet content;
    if (!partita::decode(message.payload, content) || content.checksum != content.sum())
        return handling::handled;
    const record_kind kind = type->kind;
    const guest::route route{
        guest::first_address + static_cast<std::uint32_t>(host - hosts_.begin()), content.from_port,
        content.to_port};
    guest_packet arrival{{.kind = kind, .number = ECONNRESET, .route = route},
                         std::move(content.data)};
    if (kind == record_kind::datagram || kind == record_kind::reset) {
        if (kind == record_kind::datagram || connections_.erase(route) != 0)
            arrivals.push_back(std::move(arrival));
        return handling::handled;
    }
    if (kind != record_kind::connect && !connections_.contains(route)) {
        if (kind != acknowledgement_kind)
            send(self, {{.kind = record_kind::reset, .route = route}, {}});
        return handling::handled;
    }

    if (!connections_.contains(route)) {
        // As in TCP, the first sequence number grows with time, which exposes old packets.
        connection& fresh = connections_[route];
        fresh.first = fresh.acknowledged =
            static_cast<std::uint64_t>(steady_time(self).time_since_epoch().count()) + 1;
    }
    connection& link = connections_[route];
    if (content.acknowledged != 0 && content.acknowledged <= link.first) {
        arrival.header.kind = record_kind::reset;
        send(self, arrival);
        arrivals.push_back(std::move(arrival));
        return handling::handled;
    }
    if (kind == record_kind::accept && link.received == 0) link.received = content.sequence;
    if (content.acknowledged > link.acknowledged) {
        for (; link.acknowledged < content.acknowledged && !link.unacknowledged.empty();
             ++link.acknowledged) {
            link.unacknowledged_bytes -= link.unacknowledged.front().data.size();
            link.unacknowledged.pop_front();
        }
        link.last_attempt = steady_time(self);
        if (std::exchange(link.retries, 0) != 0) {
            std::uint64_t sequence = link.acknowledged;
            for (const guest_packet& each : link.unacknowledged) transmit(self, each, sequence++);
        }
    }
    if (kind == acknowledgement_kind) return handling::handled;
    link.owes_acknowledgement = true;
    if (content.sequence >= link.received) link.early.emplace(content.sequence, std::move(arrival));
    for (; link.early.contains(link.received); ++link.received) {
        arrivals.push_back(std::move(link.early.extract(link.received).mapped()));
        if (arrivals.back().header.kind == record_kind::finish) ++link.finishes;
    }
    return handling::handled;
}

void guest_network::flush(context& self) {
    time_point next = time_point::max();
    for (const auto& [route, link] : connections_) {
        if (link.owes_acknowledgement)
            transmit(self, {{.kind = acknowledgement_kind, .route = route}, {}}, 0);
        next = std::min(next, link.retry_time());
    }
    std::erase_if(connections_, [](const auto& it) {
        return it.second.finishes == 2 && it.second.unacknowledged.empty();
    });
    if (next == timer_time_) return;
    if (std::exchange(timer_time_, next) != time_point::max()) self.cancel(timer_);
    if (next != time_point::max())
        timer_ =
            self.send_after(std::max(next - steady_time(self), duration{0}), packets::tcp_retry{});
}

}  // namespace partita::detail
