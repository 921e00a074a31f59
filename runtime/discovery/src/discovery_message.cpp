#include "discovery_message.hpp"

#include <ares.h>
#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <utility>

#include <partita/text/encoding.hpp>

namespace partita::detail {
namespace {

constexpr std::uint16_t class_internet = 1;
constexpr std::size_t aliases_max = 16;  // length of a CNAME chain
// RFC 1035, section 2.3.4, with every byte escaped (\000). Compression could exceed it.
constexpr std::size_t name_length_max = 255 * 4;

/// Reads sequentially. After the first error, reads return empty values and ok() is false.
class cursor {
   public:
    explicit cursor(std::span<const unsigned char> message) : message_(message) {}
    [[nodiscard]] bool ok() const { return ok_; }
    [[nodiscard]] std::size_t offset() const { return offset_; }

    std::span<const unsigned char> bytes(std::size_t count) {
        ok_ = ok_ && count <= message_.size() - offset_;
        if (!ok_) return {};
        const auto part = message_.subspan(offset_, count);
        offset_ += count;
        return part;
    }
    std::uint16_t number() {
        const auto two = bytes(2);
        return two.empty() ? std::uint16_t{0} : static_cast<std::uint16_t>(two[0] << 8 | two[1]);
    }
    std::string name() {
        char* text = nullptr;
        long length = 0;
        ok_ = ok_ &&
              ares_expand_name(message_.data() + offset_, message_.data(),
                               static_cast<int>(message_.size()), &text, &length) == ARES_SUCCESS;
        if (!ok_) return {};
        offset_ += static_cast<std::size_t>(length);
        std::string lower = lower_case(text);
        ares_free_string(text);
        ok_ = lower.size() <= name_length_max;
        if (!ok_) return {};
        return lower;
    }
    void fail() { ok_ = false; }

   private:
    std::span<const unsigned char> message_;
    std::size_t offset_ = 0;
    bool ok_ = true;
};

std::string host_of(record_type type, std::span<const unsigned char> address) {
    std::array<char, INET6_ADDRSTRLEN> text{};
    inet_ntop(type == record_type::a ? AF_INET : AF_INET6, address.data(), text.data(),
              static_cast<socklen_t>(text.size()));
    return type == record_type::a ? text.data() : "[" + std::string(text.data()) + "]";
}

void read_address(cursor& input, record_type type, std::string owner, std::size_t length,
                  std::vector<dns_message::address>& addresses) {
    const auto address = input.bytes(length);
    if (address.size() != (type == record_type::a ? 4u : 16u)) return input.fail();
    addresses.push_back({std::move(owner), type, host_of(type, address)});
}

/// Reads one resource record; skips unused types.
void read_record(cursor& input, dns_message& message,
                 std::vector<dns_message::address>& addresses) {
    std::string owner = input.name();
    const auto type = static_cast<record_type>(input.number());
    const std::uint16_t record_class = input.number();
    input.bytes(4);  // TTL; answers are not cached
    const std::size_t length = input.number();
    const std::size_t end = input.offset() + length;
    if (record_class != class_internet) {
        input.bytes(length);
        return;
    }
    switch (type) {
        case record_type::a:
        case record_type::aaaa:
            read_address(input, type, std::move(owner), length, addresses);
            break;
        case record_type::cname:
            message.aliases.push_back({std::move(owner), input.name()});
            break;
        case record_type::srv: {
            input.bytes(4);  // priority and weight; all nodes are needed
            const std::uint16_t port = input.number();
            message.services.push_back({std::move(owner), input.name(), port});
            break;
        }
        default:
            input.bytes(length);
    }
    if (input.offset() != end) input.fail();
}

}  // namespace

std::string_view dns_message::canonical_name() const {
    std::string_view name = question;
    // The bound breaks cycles.
    for (std::size_t depth = 0; depth < aliases_max; ++depth) {
        const auto next = std::ranges::find(aliases, name, &alias::owner);
        if (next == aliases.end()) break;
        name = next->target;
    }
    return name;
}

std::optional<dns_message> read_dns_message(std::span<const unsigned char> bytes) {
    cursor input(bytes);
    input.bytes(4);  // the resolver handles the id and flags
    const std::uint16_t questions = input.number();
    const std::uint16_t answers = input.number();
    const std::uint16_t authorities = input.number();
    const std::uint16_t additional = input.number();
    dns_message message;
    message.question = input.name();
    input.bytes(4);
    if (questions != 1) return std::nullopt;

    dns_message unused;
    const auto read = [&](std::uint16_t count, dns_message& output, auto& addresses) {
        // A record takes bytes or fails: the length of the message bounds the loop.
        for (; count > 0 && input.ok(); --count) read_record(input, output, addresses);
    };
    read(answers, message, message.addresses);
    read(authorities, unused, unused.addresses);
    read(additional, unused, message.additional);
    if (!input.ok()) return std::nullopt;
    return message;
}

}  // namespace partita::detail
