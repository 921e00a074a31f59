#include "declared_ports.hpp"

#include <algorithm>
#include <string>

#include <partita/text/encoding.hpp>
#include <partita/text/number.hpp>

namespace partita::detail {

std::optional<port_range> parse_ports(std::string_view text) {
    const std::size_t slash = text.find('/');
    const std::string protocol =
        slash == text.npos ? "tcp" : lower_case(std::string(text.substr(slash + 1)));
    const std::string_view numbers = text.substr(0, slash);
    const std::size_t dash = numbers.find('-');
    const auto first = parse_number<std::uint16_t>(numbers.substr(0, dash), 1, UINT16_MAX);
    const auto last = dash == numbers.npos
                          ? first
                          : parse_number<std::uint16_t>(numbers.substr(dash + 1), 1, UINT16_MAX);
    if (!first || !last || *last < *first ||
        (protocol != "tcp" && protocol != "udp" && protocol != "sctp"))
        return std::nullopt;
    return port_range{*first, *last, protocol == "tcp"};
}

bool declares_port(const container& settings, std::uint16_t port) {
    const auto covers = [port](const std::string& it) {
        const std::optional<port_range> range = parse_ports(it);
        return range && range->is_tcp && range->first <= port && port <= range->last;
    };
    return std::ranges::any_of(settings.ports, covers) ||
           std::ranges::any_of(settings.image->ports, covers);
}

bool has_own_tcp_port(const container& settings) {
    return std::ranges::any_of(settings.ports, [](const std::string& it) {
        const std::optional<port_range> range = parse_ports(it);
        return range && range->is_tcp;
    });
}

}  // namespace partita::detail
