#pragma once

#include <optional>
#include <string>

// What the other parts of the guest kernel need of its sockets.
namespace partita::guest {

/// Call once during the boot, before the simulator's first record. Sets the network's record
/// receiver.
void start_network();

/// Ends TIME_WAIT for all ports, as a new network namespace does.
void release_closed_ports();

/// The content of /etc/hosts and /etc/resolv.conf.
std::string hosts_file();
std::string resolver_file();

/// The content of /proc/net/NAME, or nothing if there is no such file.
std::optional<std::string> describe_network(std::string_view name);

}  // namespace partita::guest
