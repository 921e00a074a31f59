#pragma once

#include <string>
#include <string_view>

#include <tl/expected.hpp>

namespace partita {

/// A node's socket address: `host:port` or `[::1]:port`. The host may be a name.
struct socket_address {
    std::string host;
    std::string port;
};

/// Does not resolve the host. An error describes the expected form.
[[nodiscard]] tl::expected<socket_address, std::string> parse_address(std::string_view);
[[nodiscard]] std::string to_text(const socket_address&);

}  // namespace partita
