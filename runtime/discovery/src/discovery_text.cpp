#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include <partita/runtime/address.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "lookup.hpp"

namespace partita {
namespace {

constexpr std::string_view forms =
    "list:HOST:PORT,HOST:PORT or dns:a:NAME:PORT or dns:aaaa:NAME:PORT or dns:srv:NAME or "
    "kubernetes:LABELS:PORT or marathon:/APP@http://HOST:PORT";
constexpr std::size_t name_length_max = 253;  // RFC 1035, section 2.3.4
constexpr std::size_t label_length_max = 63;

constexpr std::array<std::pair<std::string_view, duration discovery_options::*>, 3> times{{
    {"delay", &discovery_options::initial_delay},
    {"interval", &discovery_options::polling_interval},
    {"timeout", &discovery_options::lookup_timeout},
}};
/// In the order of dns_record.
constexpr std::array<std::string_view, 3> records{"a", "aaaa", "srv"};

/// Quotes user input for one terminal line.
std::string quoted(std::string_view text) {
    constexpr std::size_t bytes_max = 100;
    return '"' + without_controls(text, bytes_max) + (text.size() > bytes_max ? "...\"" : "\"");
}

tl::unexpected<error> expected_found(std::string_view expected, std::string_view found) {
    return fail(error_code::bad_input,
                "expected " + std::string(expected) + ", found " + quoted(found));
}

/// Consumes `rest` through the first `mark` and returns the text before it, or else all of it.
std::string_view take_until(char mark, std::string_view& rest) {
    const std::size_t position = std::min(rest.find(mark), rest.size());
    const std::string_view part = rest.substr(0, position);
    rest.remove_prefix(std::min(position + 1, rest.size()));
    return part;
}

/// Splits at each `mark`. Returns at least one part, possibly empty.
std::vector<std::string> split(std::string_view text, char mark) {
    std::vector<std::string> parts;
    for (bool more = true; more;) {
        more = text.find(mark) != std::string_view::npos;
        parts.emplace_back(take_until(mark, text));
    }
    return parts;
}

std::optional<std::uint16_t> parse_port(std::string_view text) {
    return parse_number<std::uint16_t>(text, 1);
}

template <typename Address>
std::optional<Address> numeric(int family, std::string_view text) {
    Address address{};
    if (inet_pton(family, std::string(text).c_str(), &address) != 1) return std::nullopt;
    return address;
}

bool is_label(std::string_view text) {
    const auto is_allowed = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || is_digit(c) || c == '-' ||
               c == '_';
    };
    return !text.empty() && text.size() <= label_length_max &&
           std::ranges::all_of(text, is_allowed);
}

bool is_name(std::string_view text) {
    if (text.ends_with('.')) text.remove_suffix(1);
    if (text.size() > name_length_max) return false;
    return std::ranges::all_of(split(text, '.'), is_label);
}

result<void> check_address(std::string_view text) {
    const auto address = parse_address(text);
    const bool has_host = address && (is_name(address->host) ||
                                      numeric<in6_addr>(AF_INET6, address->host).has_value());
    if (has_host && parse_port(address->port)) return {};
    return expected_found(
        "HOST:PORT with a port from 1 to 65535, or an IPv6 address in brackets ([::1]:9000)", text);
}

result<void> check_fields(const static_discovery& list) {
    if (list.addresses.empty())
        return fail(error_code::bad_input, "the list of addresses is empty");
    for (const std::string& address : list.addresses) {
        if (auto status = check_address(address); !status) return status;
    }
    return {};
}

result<void> check_fields(const dns_discovery& dns) {
    if (!is_name(dns.name)) return expected_found("a DNS name", dns.name);
    if (dns.record == dns_record::srv && dns.port != 0) {
        return fail(error_code::bad_input,
                    "a port (" + std::to_string(dns.port) +
                        ") is not allowed with srv, whose records contain the ports");
    }
    if (dns.record != dns_record::srv && dns.port == 0) {
        return fail(error_code::bad_input, "no port for the addresses of " + dns.name);
    }
    if (!dns.server.empty() && !detail::parse_server_address(dns.server)) {
        return expected_found("a name server's address (127.0.0.1:53)", dns.server);
    }
    return {};
}

bool is_url(std::string_view text) {
    for (const std::string_view scheme : {"http://", "https://"}) {
        if (text.starts_with(scheme))
            return text.size() > scheme.size() && text.find_first_of(" \t\n?#") == text.npos &&
                   text.back() != '/';
    }
    return false;
}

result<void> check_fields(const kubernetes_discovery& pods) {
    if (pods.selector.find_first_not_of(' ') == std::string::npos)
        return expected_found("labels such as app=kv", pods.selector);
    if (pods.port == 0)
        return fail(error_code::bad_input, "no port for the pods with " + pods.selector);
    if (!pods.name_space.empty() && !is_label(pods.name_space))
        return expected_found("the name of a namespace", pods.name_space);
    if (!pods.api.empty() && !is_url(pods.api))
        return expected_found("the address of an API (http://127.0.0.1:8001)", pods.api);
    return {};
}

result<void> check_fields(const marathon_discovery& tasks) {
    if (tasks.app.size() < 2 || tasks.app.front() != '/' || !is_url("http://" + tasks.app))
        return expected_found("the id of an app (/shop/kv)", tasks.app);
    if (!is_url(tasks.api))
        return expected_found("the address of Marathon (http://marathon.mesos:8080)", tasks.api);
    return {};
}

constexpr std::string_view name_space = "namespace";

result<void> set_option(discovery_options& options, std::string_view text) {
    std::string_view value = text;
    const std::string_view name = take_until('=', value);
    auto* const pods = std::get_if<kubernetes_discovery>(&options.source);
    if (pods != nullptr && name == name_space) {
        pods->name_space = value;
        return check_fields(*pods);
    }
    for (const auto& [word, member] : times) {
        if (word != name) continue;
        const auto time = parse_duration(value);
        if (!time) return expected_found("a duration such as 1500ms", value);
        if (time->count() == 0 && member != &discovery_options::initial_delay) {
            return expected_found("a duration above 0", value);
        }
        options.*member = *time;
        return {};
    }
    return expected_found("delay=, interval= or timeout= after /", text);
}

result<discovery_source> parse_dns(std::string_view text) {
    dns_discovery dns;
    const bool has_server = text.find('@') != std::string_view::npos;
    std::string_view rest = text;
    std::string_view question = take_until('@', rest);
    dns.server = rest;
    const std::string_view record = take_until(':', question);
    const auto* const entry = std::ranges::find(records, record);
    if (entry == records.end()) return expected_found("the record a, aaaa or srv", record);
    if (has_server && rest.empty()) return expected_found("a name server's address after @", text);
    dns.record = static_cast<dns_record>(entry - records.begin());
    dns.name = take_until(':', question);
    if (dns.record == dns_record::srv) {
        if (question.empty()) return dns;
        return expected_found("dns:srv:NAME without a port", text);
    }
    const auto port = parse_port(question);
    if (!port) {
        return expected_found("a port from 1 to 65535 after the name", question);
    }
    dns.port = *port;
    return dns;
}

result<discovery_source> parse_kubernetes(std::string_view text) {
    std::string_view api = text;
    const std::string_view pods = take_until('@', api);
    const std::size_t colon = pods.rfind(':');
    const std::string_view port_text = colon == pods.npos ? "" : pods.substr(colon + 1);
    const auto port = parse_port(port_text);
    if (!port) return expected_found("a port from 1 to 65535 after the labels", port_text);
    return kubernetes_discovery{
        .selector = std::string(pods.substr(0, colon)), .port = *port, .api = std::string(api)};
}

result<discovery_source> parse_marathon(std::string_view text) {
    marathon_discovery tasks;
    std::string_view api = text;
    std::string_view index = take_until('@', api);
    tasks.app = take_until(':', index);
    tasks.api = api;
    if (!index.empty()) {
        const auto number = parse_number<std::uint16_t>(index);
        if (!number) return expected_found("the index of a task's port, from 0", index);
        tasks.port_index = *number;
    }
    return tasks;
}

result<discovery_source> parse_source(std::string_view text) {
    std::string_view rest = text;
    const std::string_view kind = take_until(':', rest);
    if (kind == "list") return static_discovery{split(rest, ',')};
    if (kind == "dns") return parse_dns(rest);
    if (kind == "kubernetes") return parse_kubernetes(rest);
    if (kind == "marathon") return parse_marathon(rest);
    return expected_found(forms, text);
}

/// Returns the offset of the first option's slash. A source may also contain slashes.
std::size_t end_of_source(std::string_view text) {
    const bool has_slashes = text.starts_with("kubernetes:") || text.starts_with("marathon:");
    if (!has_slashes) return std::min(text.find('/'), text.size());
    std::size_t end = std::min(text.find("/" + std::string(name_space) + "="), text.size());
    for (const auto& [word, member] : times)
        end = std::min(end, text.find("/" + std::string(word) + "="));
    return end;
}

result<discovery_options> parse_options(std::string_view text) {
    const std::size_t end = end_of_source(text);
    const auto parts = split(text.substr(end), '/');  // the first is empty
    discovery_options options;
    auto source = parse_source(text.substr(0, end));
    if (!source) return tl::unexpected(source.error());
    options.source = std::move(*source);
    auto status = detail::check_source(options.source);
    for (std::size_t index = 1; status && index < parts.size(); ++index)
        status = set_option(options, parts[index]);
    return status.map([&] { return options; });
}

std::string text_of(const static_discovery& list) { return "list:" + joined(list.addresses, ","); }

std::string text_of(const dns_discovery& dns) {
    std::string text = "dns:";
    text.append(records[static_cast<std::size_t>(dns.record)]).append(":").append(dns.name);
    if (dns.record != dns_record::srv) text.append(":").append(std::to_string(dns.port));
    if (!dns.server.empty()) text.append("@").append(dns.server);
    return text;
}

std::string text_of(const kubernetes_discovery& pods) {
    std::string text = "kubernetes:" + pods.selector + ":" + std::to_string(pods.port);
    if (!pods.api.empty()) text.append("@").append(pods.api);
    if (!pods.name_space.empty())
        text.append("/").append(name_space).append("=").append(pods.name_space);
    return text;
}

std::string text_of(const marathon_discovery& tasks) {
    const std::string index = tasks.port_index == 0 ? "" : ":" + std::to_string(tasks.port_index);
    return "marathon:" + tasks.app + index + "@" + tasks.api;
}

}  // namespace

std::optional<detail::server_address> detail::parse_server_address(std::string_view text) {
    server_address server;
    const bool has_port = text.find(':') != std::string_view::npos && text.back() != ']';
    const auto address = parse_address(
        has_port ? std::string(text) : std::string(text) + ":" + std::to_string(server.port));
    const auto port = parse_port(address ? address->port : std::string());
    if (!port) return std::nullopt;
    server.port = *port;
    if (const auto ipv4 = numeric<in_addr>(AF_INET, address->host)) {
        server.address = *ipv4;
    } else if (const auto ipv6 = numeric<in6_addr>(AF_INET6, address->host)) {
        server.address = *ipv6;
    } else {
        return std::nullopt;
    }
    return server;
}

result<void> detail::check_source(const discovery_source& source) {
    return std::visit([](const auto& each) { return check_fields(each); }, source);
}

tl::expected<discovery_options, std::string> parse_discovery(std::string_view text) {
    return parse_options(text).map_error(
        [&](const error& it) { return "discovery " + quoted(text) + ": " + it.message; });
}

std::string to_text(const discovery_options& options) {
    std::string text =
        std::visit([](const auto& source) { return text_of(source); }, options.source);
    for (const auto& [word, member] : times) {
        if (options.*member == discovery_options{}.*member) continue;
        text.append("/").append(word).append("=").append(to_text(options.*member));
    }
    return text;
}

}  // namespace partita
