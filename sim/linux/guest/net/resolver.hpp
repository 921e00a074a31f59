#pragma once

#include <string>

#include "socket_address.hpp"

// The name server that /etc/resolv.conf names. The guest kernel answers for it at once.
namespace partita::guest {

/// That of systemd-resolved, or in a container that of Docker.
ip_endpoint resolver_endpoint();

/// Returns the DNS response to a datagram, or nothing if that is not a query.
std::string answer_query(std::string_view query);

}  // namespace partita::guest
