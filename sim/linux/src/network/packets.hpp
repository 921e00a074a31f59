#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <string>

#include <partita/runtime/ids.hpp>
#include <partita/runtime/message.hpp>
#include <partita/runtime/packet_types.hpp>

/// The messages that carry the traffic of programs. Stored schedules refer to their names.
namespace partita::detail::wire {

/// The content of all these messages; see tcp::packet.
struct fields {
    std::string data{};
    std::uint32_t from_port = 0;
    std::uint32_t to_port = 0;
    std::uint64_t sequence = 0;
    std::uint64_t acknowledged = 0;
    std::uint32_t checksum = 0;
    std::uint64_t window = 0;
    bool is_ipv6 = false;

    /// The right value of `checksum`.
    [[nodiscard]] std::uint32_t sum() const {
        std::uint64_t hash = std::uint64_t{from_port} << 32 | to_port;
        for (const std::uint64_t each :
             {sequence, acknowledged, window, std::uint64_t{is_ipv6}, data.size()})
            hash = mix_bits(hash) ^ each;
        std::size_t done = 0;
        for (std::uint64_t word = 0; done + sizeof word <= data.size(); done += sizeof word) {
            std::memcpy(&word, data.data() + done, sizeof word);
            hash = mix_bits(hash) ^ word;
        }
        for (; done < data.size(); ++done)
            hash = mix_bits(hash) ^ static_cast<unsigned char>(data[done]);
        return static_cast<std::uint32_t>(mix_bits(hash));
    }
};

#define PARTITA_PACKET_FIELDS(name)                                                           \
    PARTITA_MESSAGE(name, data, from_port, to_port, sequence, acknowledged, checksum, window, \
                    is_ipv6)
PARTITA_PACKET_FIELDS(fields)

// One message type per kind of packet, so that site labels name the kind.
#define PARTITA_PACKET_TYPE(name)                                                  \
    struct name : fields {};                                                       \
    static_assert(std::ranges::count(packet_types, std::string_view(#name)) == 1); \
    PARTITA_PACKET_FIELDS(name)
PARTITA_PACKET_TYPE(tcp_connect)
PARTITA_PACKET_TYPE(tcp_accept)
PARTITA_PACKET_TYPE(tcp_data)
PARTITA_PACKET_TYPE(tcp_close)
PARTITA_PACKET_TYPE(tcp_reset)
PARTITA_PACKET_TYPE(tcp_ack)
PARTITA_PACKET_TYPE(udp)
PARTITA_PACKET_TYPE(udp_refused)  // ICMP's "port unreachable"
#undef PARTITA_PACKET_TYPE
#undef PARTITA_PACKET_FIELDS

/// The one timer for all connections of a node.
struct tcp_retry {};
PARTITA_MESSAGE(tcp_retry)

}  // namespace partita::detail::wire
