#include "protocol/frame.hpp"

#include <algorithm>
#include <cstring>
#include <memory>
#include <new>

#include <xxhash.h>

#include <partita/runtime/wire.hpp>

namespace partita::detail {

namespace {

constexpr std::size_t checksum_at = 12;

constexpr std::uint8_t reply_flag = 1;
constexpr std::uint8_t copy_flag = 2;
constexpr std::uint8_t paced_flag = 4;

/// Writes the integers one after the other, in little-endian order.
template <typename Integer, typename... Rest>
void put(std::byte* output, Integer value, Rest... rest) {
    const Integer wire = little_endian(value);
    std::memcpy(output, &wire, sizeof wire);
    if constexpr (sizeof...(rest) != 0) put(output + sizeof wire, rest...);
}

/// Reverses put().
template <typename Integer, typename... Rest>
void get(const std::byte* input, Integer& value, Rest&... rest) {
    std::memcpy(&value, input, sizeof value);
    value = little_endian(value);
    if constexpr (sizeof...(rest) != 0) get(input + sizeof value, rest...);
}

bool is_handshake(frame_kind kind) { return kind <= frame_kind::refusal; }

/// Returns the body size limit for `kind`.
std::uint32_t body_bytes_max(frame_kind kind, const frame_limits& limits) {
    if (is_handshake(kind)) return handshake_body_bytes_max;
    if (kind == frame_kind::message) return limits.frame_bytes_max;
    if (kind == frame_kind::dial || kind == frame_kind::node_name) return name_body_bytes_max;
    return kind == frame_kind::type_name ? type_name_body_bytes_max : control_body_bytes_max;
}

using pieces = std::span<const std::span<const std::byte>>;

std::uint32_t streamed_checksum(const std::byte* header, pieces body) {
    const std::unique_ptr<XXH3_state_t, decltype(&XXH3_freeState)> state(XXH3_createState(),
                                                                         XXH3_freeState);
    if (!state) throw std::bad_alloc();
    XXH3_64bits_reset(state.get());
    XXH3_64bits_update(state.get(), header, checksum_at);
    std::size_t left = checksum_body_bytes_max;
    for (const auto piece : body) {
        const std::size_t count = std::min(left, piece.size());
        XXH3_64bits_update(state.get(), piece.data(), count);
        left -= count;
    }
    return static_cast<std::uint32_t>(XXH3_64bits_digest(state.get()));
}

}  // namespace

std::string_view to_text(frame_error error) {
    switch (error) {
        case frame_error::wrong_version:
            return "not a frame of version 2 of Partita's protocol";
        case frame_error::unknown_kind:
            return "a frame of an unknown kind";
        case frame_error::kind_out_of_place:
            return "a frame of a kind that has no place here";
        case frame_error::unknown_flags:
            return "a frame with unknown flags";
        case frame_error::body_too_long:
            return "a frame longer than its kind may be";
        case frame_error::wrong_sequence:
            return "a frame replayed, lost or out of order";
        case frame_error::wrong_checksum:
            return "a frame whose checksum does not fit it";
        case frame_error::message_too_short:
            return "a message shorter than its header";
        case frame_error::unknown_message_flags:
            return "a message with unknown flags";
        case frame_error::no_node_name:
            return "a message with an invalid node id";
        case frame_error::extension_past_body:
            return "a message whose extension ends past it";
        case frame_error::wrong_type_name:
            return "a type name that does not match its hash";
        case frame_error::undecodable_compression:
            return "a compressed message that does not unpack";
    }
    return "not a frame";
}

std::string_view to_text(frame_kind kind) {
    constexpr std::array<std::string_view, 16> names{
        "unknown",   "hello",   "challenge", "proof",  "welcome",   "refusal", "ping", "unknown",
        "type name", "message", "goodbye",   "asking", "releasing", "turn",    "dial", "node name"};
    const auto index = static_cast<std::size_t>(kind);
    return index < names.size() ? names[index] : "unknown";
}

std::array<std::byte, frame_header_bytes> encode(const frame_header& header) {
    std::array<std::byte, frame_header_bytes> bytes;
    put(bytes.data(), header.body_bytes, frame_version, static_cast<std::uint8_t>(header.kind),
        header.flags, header.sequence, header.checksum);
    return bytes;
}

tl::expected<frame_header, frame_error> decode(std::span<const std::byte, frame_header_bytes> bytes,
                                               const frame_limits& limits) {
    frame_header header;
    std::uint8_t version = 0;
    std::uint8_t kind = 0;
    get(bytes.data(), header.body_bytes, version, kind, header.flags, header.sequence,
        header.checksum);
    header.kind = static_cast<frame_kind>(kind);

    if (version != frame_version) return tl::unexpected(frame_error::wrong_version);
    if (header.kind < frame_kind::hello || header.kind > frame_kind::node_name) {
        return tl::unexpected(frame_error::unknown_kind);
    }
    if (limits.handshake_only && !is_handshake(header.kind)) {
        return tl::unexpected(frame_error::kind_out_of_place);
    }
    const std::uint16_t valid_flags = header.kind == frame_kind::message ? frame_compressed : 0;
    if ((header.flags & ~valid_flags) != 0) return tl::unexpected(frame_error::unknown_flags);
    if (header.body_bytes > body_bytes_max(header.kind, limits)) {
        return tl::unexpected(frame_error::body_too_long);
    }
    return header;
}

std::uint32_t frame_checksum(const frame_header& header, std::span<const std::byte> body) {
    return frame_checksum(header, pieces(&body, 1));
}

std::uint32_t frame_checksum(const frame_header& header, pieces body) {
    return streamed_checksum(encode(header).data(), body);
}

std::uint32_t frame_checksum_in_place(std::span<std::byte> frame) {
    std::byte* const start = frame.data() + (frame_header_bytes - checksum_at);
    std::array<std::byte, checksum_at> head;
    std::memcpy(head.data(), frame.data(), head.size());
    std::memcpy(start, head.data(), head.size());
    const std::size_t body = std::min(frame.size() - frame_header_bytes, checksum_body_bytes_max);
    return static_cast<std::uint32_t>(XXH3_64bits(start, checksum_at + body));
}

std::vector<std::byte> small_frame(frame_kind kind, std::uint32_t sequence,
                                   std::span<const std::byte> body) {
    frame_header header{
        .body_bytes = static_cast<std::uint32_t>(body.size()), .kind = kind, .sequence = sequence};
    std::vector<std::byte> frame(frame_header_bytes + body.size());
    std::ranges::copy(body, std::ranges::copy(encode(header), frame.begin()).out);
    header.checksum = frame_checksum_in_place(frame);
    std::ranges::copy(encode(header), frame.begin());
    return frame;
}

std::array<std::byte, message_header_bytes> encode(const message_header& header) {
    std::array<std::byte, message_header_bytes> bytes;
    const int flags = (header.is_reply ? reply_flag : 0) | (header.is_copy ? copy_flag : 0) |
                      (header.is_paced ? paced_flag : 0);
    put(bytes.data(), header.source.node.bits(), header.source.local,
        header.destination.node.bits(), header.destination.local, header.type, header.ordinal,
        header.correlation, header.partition_key, static_cast<std::uint8_t>(flags), header.hops,
        header.extension_bytes);
    return bytes;
}

tl::expected<message_header, frame_error> decode_message_header(std::span<const std::byte> start,
                                                                std::size_t body_bytes) {
    if (std::min(start.size(), body_bytes) < message_header_bytes) {
        return tl::unexpected(frame_error::message_too_short);
    }
    message_header header;
    std::uint64_t source = 0;
    std::uint64_t destination = 0;
    std::uint8_t flags = 0;
    get(start.data(), source, header.source.local, destination, header.destination.local,
        header.type, header.ordinal, header.correlation, header.partition_key, flags, header.hops,
        header.extension_bytes);
    if (!node_id::is_one(source) || !node_id::is_one(destination))
        return tl::unexpected(frame_error::no_node_name);
    header.source.node = node_id::from_bits(source);
    header.destination.node = node_id::from_bits(destination);
    header.is_reply = (flags & reply_flag) != 0;
    header.is_copy = (flags & copy_flag) != 0;
    header.is_paced = (flags & paced_flag) != 0;

    if ((flags & ~(reply_flag | copy_flag | paced_flag)) != 0) {
        return tl::unexpected(frame_error::unknown_message_flags);
    }
    if (header.extension_bytes > body_bytes - message_header_bytes) {
        return tl::unexpected(frame_error::extension_past_body);
    }
    return header;
}

std::vector<std::byte> encode_type_name(std::string_view name) {
    std::vector<std::byte> body(sizeof(std::uint64_t) + name.size());
    put(body.data(), name_hash(name));
    std::ranges::copy(std::as_bytes(std::span(name)), body.data() + sizeof(std::uint64_t));
    return body;
}

tl::expected<std::string_view, frame_error> decode_type_name(std::span<const std::byte> body) {
    if (body.size() <= sizeof(std::uint64_t) || body.size() > type_name_body_bytes_max) {
        return tl::unexpected(frame_error::wrong_type_name);
    }
    std::uint64_t hash = 0;
    get(body.data(), hash);
    body = body.subspan(sizeof hash);
    const std::string_view name(reinterpret_cast<const char*>(body.data()), body.size());
    if (name_hash(name) != hash) return tl::unexpected(frame_error::wrong_type_name);
    return name;
}

std::array<std::byte, sizeof(std::uint64_t)> encode_turn(std::uint64_t number) {
    std::array<std::byte, sizeof number> body;
    put(body.data(), number);
    return body;
}

std::optional<std::uint64_t> decode_turn(std::span<const std::byte> body) {
    std::uint64_t number = 0;
    if (body.size() != sizeof number) return std::nullopt;
    get(body.data(), number);
    return number;
}

std::vector<std::byte> encode(const dial_request& request) {
    std::vector<std::byte> body(sizeof request.index + request.channel.size());
    put(body.data(), request.index);
    std::ranges::copy(std::as_bytes(std::span(request.channel)),
                      body.data() + sizeof request.index);
    return body;
}

std::optional<dial_request> decode_dial_request(std::span<const std::byte> body) {
    dial_request request;
    if (body.size() < sizeof request.index) return std::nullopt;
    get(body.data(), request.index);
    body = body.subspan(sizeof request.index);
    request.channel = {reinterpret_cast<const char*>(body.data()), body.size()};
    return request;
}

}  // namespace partita::detail
