#include <partita/runtime/address.hpp>

#include <cstdint>

#include <partita/text/number.hpp>

namespace partita {

tl::expected<socket_address, std::string> parse_address(std::string_view text) {
    const auto invalid = [&](std::string_view expected) {
        return tl::unexpected("'" + std::string(text) + "' is not an address; expected " +
                              std::string(expected));
    };
    const std::size_t colon = text.rfind(':');
    if (colon == std::string_view::npos || colon == 0) return invalid("host:port");
    std::string_view host = text.substr(0, colon);
    const std::string_view port = text.substr(colon + 1);
    if (!parse_number<std::uint16_t>(port)) {
        return invalid("a port of 0 to 65535 after the last colon");
    }
    if (host.front() == '[' && host.back() == ']') {
        host = host.substr(1, host.size() - 2);
    } else if (host.find(':') != std::string_view::npos) {
        return invalid("brackets around an IPv6 address: [::1]:9000");
    }
    if (host.empty()) return invalid("a host before the colon");
    return socket_address{std::string(host), std::string(port)};
}

std::string to_text(const socket_address& address) {
    const bool version_6 = address.host.find(':') != std::string::npos;
    return (version_6 ? "[" + address.host + "]" : address.host) + ":" + address.port;
}

}  // namespace partita
