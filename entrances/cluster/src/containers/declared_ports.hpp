#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include <partita/processes/container.hpp>

namespace partita::detail {

struct port_range {
    std::uint16_t first = 0;
    std::uint16_t last = 0;
    bool is_tcp = true;
};

/// Reads `80`, `53/udp` or `8000-8010/tcp`.
[[nodiscard]] std::optional<port_range> parse_ports(std::string_view);

/// Whether the container or its image declares this port of TCP.
[[nodiscard]] bool declares_port(const container&, std::uint16_t port);
/// Whether the container itself declares one. An image that has a server also serves for its tools.
[[nodiscard]] bool has_own_tcp_port(const container&);

}  // namespace partita::detail
