#pragma once

#include <netinet/in.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include <partita/discovery/discovery.hpp>
#include <partita/text/result.hpp>

namespace partita::detail {

/// An address and port of a name server.
struct server_address {
    std::variant<in_addr, in6_addr> address;
    std::uint16_t port = 53;
};

/// Parses a numeric address with an optional port; nullopt if invalid.
[[nodiscard]] std::optional<server_address> parse_server_address(std::string_view);
[[nodiscard]] std::string_view name_of(dns_record);
/// Returns bad_input if the source is invalid.
[[nodiscard]] result<void> check_source(const discovery_source&);

}  // namespace partita::detail
