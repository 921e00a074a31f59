#pragma once

#include <string>

#include "socket_address.hpp"

// The name server that /etc/resolv.conf names. The guest kernel answers for it at once.
namespace partita::guest {

inline constexpr ip_endpoint resolver_endpoint{53, ip_address::ipv4(0x7f000035)};  // 127.0.0.53

/// Returns the DNS response to a datagram, or nothing if that is not a query.
std::string answer_query(std::string_view query);

}  // namespace partita::guest
