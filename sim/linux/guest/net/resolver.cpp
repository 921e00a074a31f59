#include "resolver.hpp"

#include <algorithm>
#include <vector>

#include "../host/machine.hpp"
#include "interfaces.hpp"
#include "network.hpp"

namespace partita::guest {
namespace {

// From RFC 1035.
constexpr std::size_t dns_header_bytes = 12;
constexpr std::size_t dns_label_bytes_max = 63;
constexpr unsigned dns_response = 0x8000;
constexpr unsigned dns_operation = 0x7800;
constexpr unsigned dns_authoritative = 0x0400;
constexpr unsigned dns_recursion_desired = 0x0100;
constexpr unsigned dns_recursion_available = 0x0080;
constexpr unsigned dns_format_error = 1;
constexpr unsigned dns_no_such_name = 3;
constexpr unsigned dns_type_address = 1;
constexpr unsigned dns_type_pointer = 12;
constexpr unsigned dns_class_internet = 1;
constexpr unsigned dns_name_of_question = 0xc000 | dns_header_bytes;  // a compressed name
constexpr unsigned dns_lifetime_s = 600;

struct named_host {
    std::string name;
    ip_address address;
    bool is_in_file = true;  ///< programs keep what /etc/hosts has, so it lacks what may change
};

std::vector<named_host> named_hosts() {
    std::vector<named_host> hosts{{"localhost", ip_address::loopback(false)}};
    for (const known_host& host : machine().hosts) {
        if (host.has_moved) continue;
        const bool is_in_file = !host.may_move || host.names.front() == machine().host_name;
        for (const std::string& name : host.names)
            hosts.push_back({name, ip_address::ipv4(host.address), is_in_file});
        for (const std::string& name : host.docker_names)
            hosts.push_back({name, ip_address::ipv4(host.address), false});
    }
    return hosts;
}

std::string dotted_decimal(const ip_address& address, bool is_reversed = false) {
    std::string bytes(address.packed());
    if (is_reversed) std::reverse(bytes.begin(), bytes.end());
    std::string text;
    for (const char byte : bytes) {
        text += (text.empty() ? "" : ".") + std::to_string(as<std::uint8_t>(byte));
    }
    return text;
}

std::string dns_word(std::size_t value) { return {as<char>(value >> 8), as<char>(value)}; }

unsigned dns_word_at(std::string_view bytes, std::size_t offset) {
    return swap_bytes(from_raw_bytes<std::uint16_t>(bytes.substr(offset)));
}

/// Encodes a name as labels, each after its length.
std::string dns_name(std::string_view name) {
    std::string labels;
    while (!name.empty()) {
        const std::string_view label = name.substr(0, name.find('.'));
        labels.append(1, as<char>(label.size())).append(label);
        name.remove_prefix(std::min(label.size() + 1, name.size()));
    }
    return labels + '\0';
}

/// The encoded name at the start of the bytes; empty if it is malformed.
std::string_view leading_dns_name(std::string_view bytes) {
    for (std::size_t end = 0; end < bytes.size();) {
        const std::size_t length = as<std::uint8_t>(bytes[end]);
        if (length > dns_label_bytes_max) break;
        end += 1 + length;
        if (length == 0) return bytes.substr(0, end);
    }
    return {};
}

bool is_same_dns_name(std::string_view one, std::string_view other) {
    const auto lower = [](char character) {
        return character >= 'A' && character <= 'Z' ? character | ' ' : character;
    };
    return std::equal(one.begin(), one.end(), other.begin(), other.end(),
                      [&](char left, char right) { return lower(left) == lower(right); });
}

/// The data of the records of that type; nothing for an unknown name. Hosts can share an alias.
std::optional<std::vector<std::string>> find_dns_records(std::string_view name, unsigned type) {
    constexpr std::size_t records_max = 24;  // so that the response has at most 512 bytes
    std::optional<std::vector<std::string>> records;
    for (const named_host& host : named_hosts()) {
        if (is_same_dns_name(name, dns_name(host.name))) {
            if (!records) records.emplace();
            if (type == dns_type_address && records->size() < records_max)
                records->emplace_back(host.address.packed());
        }
        if (is_same_dns_name(name,
                             dns_name(dotted_decimal(host.address, true) + ".in-addr.arpa"))) {
            return std::vector<std::string>(type == dns_type_pointer ? 1 : 0, dns_name(host.name));
        }
    }
    return records;
}

void shuffle_answers(std::vector<std::string>& records) {
    for (std::size_t count = records.size(); count > 1; --count) {
        machine().uses_chance = true;
        std::swap(records[count - 1], records[next_random() % count]);
    }
}

}  // namespace

ip_endpoint resolver_endpoint() {
    constexpr std::uint16_t port = 53;
    constexpr std::uint32_t usual_address = 0x7f000035;      // 127.0.0.53
    constexpr std::uint32_t container_address = 0x7f00000b;  // 127.0.0.11
    return {port, ip_address::ipv4(machine().container ? container_address : usual_address)};
}

std::string answer_query(std::string_view query) {
    if (query.size() < dns_header_bytes) return {};
    const unsigned flags = dns_word_at(query, 2);
    if (has(flags, dns_response)) return {};
    const auto header = [&](unsigned code, std::size_t questions, std::size_t answers) {
        return std::string(query.substr(0, 2)) +
               dns_word(dns_response | dns_authoritative | dns_recursion_available |
                        (flags & dns_recursion_desired) | code) +
               dns_word(questions) + dns_word(answers) + dns_word(0) + dns_word(0);
    };

    // A question is a name, a type and a class.
    const std::string_view name = leading_dns_name(query.substr(dns_header_bytes));
    const std::string question(query.substr(dns_header_bytes, name.size() + 4));
    if (has(flags, dns_operation) || dns_word_at(query, 4) != 1 || name.empty() ||
        question.size() != name.size() + 4) {
        return header(dns_format_error, 0, 0);
    }
    const unsigned type = dns_word_at(question, name.size());
    auto records = find_dns_records(name, type);
    if (!records) return header(dns_no_such_name, 1, 0) + question;
    if (machine().has_docker_resolver) shuffle_answers(*records);
    std::string response = header(0, 1, records->size()) + question;
    for (const std::string& data : *records) {
        response += dns_word(dns_name_of_question) + dns_word(type) + dns_word(dns_class_internet) +
                    dns_word(0) + dns_word(dns_lifetime_s) + dns_word(data.size()) + data;
    }
    return response;
}

std::string hosts_file() {
    std::string text;
    for (const named_host& host : named_hosts()) {
        if (host.is_in_file) text += dotted_decimal(host.address) + "\t" + host.name + "\n";
    }
    return text + (machine().has_ipv6_localhost ? "::1\tlocalhost " : "::1\t") +
           "ip6-localhost ip6-loopback\n";
}

std::string resolver_file() {
    return "nameserver " + dotted_decimal(resolver_endpoint().address) + "\n";
}

}  // namespace partita::guest
