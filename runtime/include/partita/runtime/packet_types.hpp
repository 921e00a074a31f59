#pragma once

#include <array>
#include <string_view>

namespace partita {

/// The types of the messages that carry the traffic of programs, as site labels name them.
inline constexpr std::array<std::string_view, 8> packet_types{
    "tcp_connect", "tcp_accept", "tcp_data", "tcp_close",
    "tcp_reset",   "tcp_ack",    "udp",      "udp_refused"};

}  // namespace partita
