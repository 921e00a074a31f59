#pragma once

#include <netinet/in.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include <partita/discovery/discovery.hpp>

namespace partita::detail {

/// An address and port of a name server.
struct server_address {
    std::variant<in_addr, in6_addr> address;
    std::uint16_t port = 53;
};

/// Parses a numeric address with an optional port; nullopt if invalid.
[[nodiscard]] std::optional<server_address> server_address_of(std::string_view);
[[nodiscard]] std::string_view name_of(dns_record);
/// Returns a one-line error, or nullopt if the source is valid.
[[nodiscard]] std::optional<std::string> objection_to(const discovery_source&);

}  // namespace partita::detail
