// Puts the packets of a trial together into the streams of their connections.
#include <deque>
#include <map>
#include <tuple>

#include <partita/processes/process_actor.hpp>

#include "connection_reader.hpp"
#include "network/packets.hpp"

namespace partita {
namespace detail::requests {
namespace {

class packet_reader final : public request_reader {
   public:
    std::vector<request_part> read(node_id source, node_id destination, const message_type& type,
                                   std::span<const std::byte> payload) override {
        const auto is = [&](const message_type& other) { return type.hash == other.hash; };
        const bool connects = is(message_type_of<wire::tcp_connect>);
        const bool closes = is(message_type_of<wire::tcp_close>);
        const bool resets = is(message_type_of<wire::tcp_reset>);
        last_connection_ = 0;
        wire::fields packet;
        if ((!connects && !closes && !resets && !carries_data(type)) ||
            !partita::decode(payload, packet))
            return {};
        name_counts& counts = counts_[{source, destination}];
        if (is(message_type_of<wire::udp>)) return read_datagram(packet, counts);
        const connection_key forward{source, packet.from_port, destination, packet.to_port};
        const connection_key backward{destination, packet.to_port, source, packet.from_port};
        if (connects) {
            const auto old = connections_.find(forward);
            if (old == connections_.end() || old->second.first != packet.sequence) {
                connections_.erase(forward);
                connections_.erase(backward);
                connections_.try_emplace(forward, packet, ++connection_count_, keeps_texts_);
            }
            last_connection_ = connections_.at(forward).number;
            return {};
        }
        const side sender = connections_.contains(forward) ? side::client : side::server;
        const auto it = connections_.find(sender == side::client ? forward : backward);
        if (it == connections_.end()) return {};
        last_connection_ = it->second.number;
        if (!closes && packet.data.empty()) return {};
        return read_segment(it->second, sender, packet, counts);
    }

    std::uint32_t last_connection() const override { return last_connection_; }
    void omit_texts() override { keeps_texts_ = false; }

   private:
    /// The parts of a packet, kept for when TCP sends its bytes again.
    struct sent_packet {
        std::uint64_t begin = 0;
        std::uint64_t end = 0;
        std::vector<request_part> parts;
    };
    struct direction {
        std::uint64_t next = 0;  ///< the first position that was never sent; 0 before any data
        std::deque<sent_packet> unacknowledged{};
    };
    struct connection {
        connection(const wire::fields& opening, std::uint32_t ordinal, bool keeps_texts)
            : reader(opening.to_port, keeps_texts), first(opening.sequence), number(ordinal) {}

        connection_reader reader;
        std::uint64_t first;  ///< of the client
        std::uint32_t number;
        by_side<direction> directions;
    };
    /// The client and the server, each with its port.
    using connection_key = std::tuple<node_id, std::uint32_t, node_id, std::uint32_t>;

    /// A datagram is a connection of its own, which ends with it.
    std::vector<request_part> read_datagram(const wire::fields& packet, name_counts& counts) const {
        constexpr std::uint32_t first_chosen_port = 32'768;
        const bool is_reply = packet.to_port >= first_chosen_port;
        return connection_reader(is_reply ? packet.from_port : packet.to_port, keeps_texts_)
            .read(is_reply ? side::server : side::client, packet.data + '\n', counts);
    }

    static std::vector<request_part> read_segment(connection& link, side sender,
                                                  const wire::fields& packet, name_counts& counts) {
        constexpr std::size_t unacknowledged_max = 256;
        direction& own = link.directions[sender];
        auto& answered = link.directions[sender == side::client ? side::server : side::client];
        std::erase_if(answered.unacknowledged,
                      [&](const sent_packet& it) { return it.end < packet.acknowledged; });
        // The end of a stream takes one position.
        const std::uint64_t end = packet.sequence + std::max<std::size_t>(packet.data.size(), 1);
        std::vector<request_part> parts;
        for (const sent_packet& each : own.unacknowledged) {
            if (each.end <= packet.sequence || each.begin >= end) continue;
            for (const request_part& part : each.parts) parts.emplace_back(part).is_repeat = true;
        }
        if (end <= own.next) return parts;
        const std::uint64_t begin = std::max(own.next, packet.sequence);
        const std::string_view fresh =
            std::string_view(packet.data).substr(begin - packet.sequence);
        own.next = end;
        own.unacknowledged.push_back({begin, end, link.reader.read(sender, fresh, counts)});
        std::ranges::copy(own.unacknowledged.back().parts, std::back_inserter(parts));
        if (own.unacknowledged.size() > unacknowledged_max) own.unacknowledged.pop_front();
        return parts;
    }

    std::map<connection_key, connection> connections_;
    std::map<std::pair<node_id, node_id>, name_counts> counts_;
    std::uint32_t connection_count_ = 0;
    std::uint32_t last_connection_ = 0;
    bool keeps_texts_ = true;
};

}  // namespace
}  // namespace detail::requests

std::unique_ptr<request_reader> make_request_reader() {
    return std::make_unique<detail::requests::packet_reader>();
}

}  // namespace partita
