#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include <partita/runtime/ids.hpp>
#include <tl/expected.hpp>

/// The frames that one connection carries. A frame is a header of 16 bytes, little endian, and a
/// body:
///
///     0   u32 body bytes    after the header
///     4   u8  version       2
///     5   u8  kind
///     6   u16 flags         bit 0: a message's payload is compressed with zstd
///     8   u32 sequence      of this direction of this connection, from 0, wrapping
///     12  u32 checksum      the low half of XXH3_64bits over bytes 0 to 11 and the checked body
///
/// Header and body need not be contiguous, so a large body is read and written without copying.
namespace partita::detail {

enum class frame_kind : std::uint8_t {
    hello = 1,
    challenge,
    proof,
    welcome,
    refusal,
    ping,
    type_name = 8,
    message,
    goodbye,
    asking,     ///< the sender requests the link
    releasing,  ///< the sender no longer needs it
    turn,       ///< the lane uses this connection from now on; see peer_lane
    dial,       ///< the sender asks for a connection for a lane
    node_name   ///< a name that does not fit in its id, before the first message of that node
};

/// Frame decoding errors. Each closes the connection.
enum class frame_error : std::uint8_t {
    wrong_version,
    unknown_kind,
    kind_out_of_place,
    unknown_flags,
    body_too_long,
    wrong_sequence,
    wrong_checksum,
    message_too_short,
    unknown_message_flags,
    no_node_name,
    extension_past_body,
    wrong_type_name,
    undecodable_compression
};

/// Returns a one-line description.
[[nodiscard]] std::string_view to_text(frame_error);
[[nodiscard]] std::string_view to_text(frame_kind);

inline constexpr std::size_t frame_header_bytes = 16;
inline constexpr std::uint8_t frame_version = 2;
inline constexpr std::uint16_t frame_compressed = 1;

/// Body size limits for handshake frames, and for ping and goodbye.
inline constexpr std::uint32_t handshake_body_bytes_max = 4096;
inline constexpr std::uint32_t control_body_bytes_max = 64;
/// The same for frames that have the name of a node or channel.
inline constexpr std::uint32_t name_body_bytes_max = 264;

/// The checksum covers this prefix of a body. It detects our own bugs (a misassembled body, a split
/// frame), which show at the start; TCP's checksum and TLS protect the rest. Checksumming a whole 8
/// MB body would cost as much as copying it.
inline constexpr std::size_t checksum_body_bytes_max = std::size_t{16} * 1024;

struct frame_header {
    std::uint32_t body_bytes = 0;
    frame_kind kind = frame_kind::ping;
    std::uint16_t flags = 0;
    std::uint32_t sequence = 0;
    std::uint32_t checksum = 0;
    bool operator==(const frame_header&) const = default;
};

/// What a connection accepts at this time.
struct frame_limits {
    /// Limit on a message body on the wire. Readers must also apply it to the decompressed size.
    std::uint32_t frame_bytes_max = std::uint32_t{64} << 20;
    /// Rejects non-handshake frames by their header, before allocating memory for an
    /// unauthenticated peer.
    bool handshake_only = false;
};

[[nodiscard]] std::array<std::byte, frame_header_bytes> encode(const frame_header&);

/// Validates every field except the sequence and the checksum.
[[nodiscard]] tl::expected<frame_header, frame_error> decode(
    std::span<const std::byte, frame_header_bytes>, const frame_limits&);

/// Computes a frame's checksum, ignoring header.checksum. Requires: the body has header.body_bytes
/// in total.
[[nodiscard]] std::uint32_t frame_checksum(const frame_header&, std::span<const std::byte> body);
[[nodiscard]] std::uint32_t frame_checksum(const frame_header&,
                                           std::span<const std::span<const std::byte>> pieces);

/// The same for a header that directly precedes its body, which is then hashed in one piece.
/// Overwrites the bytes of the header.
[[nodiscard]] std::uint32_t frame_checksum_in_place(std::span<std::byte> frame);

/// Counts the frames of one direction of one connection, at either end of it.
class frame_sequence {
   public:
    /// The number of the next frame to send.
    [[nodiscard]] std::uint32_t take() { return next_++; }
    /// Whether this is the next frame to receive: any other was replayed, lost or forged.
    [[nodiscard]] bool accept(const frame_header& header) {
        if (header.sequence != next_) return false;
        ++next_;
        return true;
    }

   private:
    std::uint32_t next_ = 0;
};

/// Encodes a whole frame. For a small body, a copy is cheaper than a second piece to write.
[[nodiscard]] std::vector<std::byte> small_frame(frame_kind, std::uint32_t sequence,
                                                 std::span<const std::byte> body);

inline constexpr std::size_t message_header_bytes = 71;

/// The header that precedes a message's payload:
///
///     0   u64 source node, u64 source actor, u64 destination node, u64 destination actor
///     32  u64 type, u64 ordinal, u64 correlation, u64 partition key
///     64  u8 flags (bit 0: reply, bit 1: copy, bit 2: paced), u16 hops, u32 extension bytes
///
/// then the extension (delivery layer metadata; opaque here), then the payload.
struct message_header {
    actor_id source;
    actor_id destination;
    std::uint64_t type = 0;
    std::uint64_t ordinal = 0;
    std::uint64_t correlation = 0;
    std::uint64_t partition_key = 0;
    bool is_reply = false;
    bool is_copy = false;
    bool is_paced = false;
    std::uint16_t hops = 0;  ///< nodes that relayed it
    std::uint32_t extension_bytes = 0;
    bool operator==(const message_header&) const = default;
};

[[nodiscard]] std::array<std::byte, message_header_bytes> encode(const message_header&);

/// Decodes the start of a possibly incomplete body. Requires: `start` has at least min(body_bytes,
/// message_header_bytes) bytes.
[[nodiscard]] tl::expected<message_header, frame_error> decode_message_header(
    std::span<const std::byte> start, std::size_t body_bytes);

inline constexpr std::size_t type_name_bytes_max = 256;
inline constexpr std::uint32_t type_name_body_bytes_max =
    static_cast<std::uint32_t>(sizeof(std::uint64_t) + type_name_bytes_max);

/// Encodes the body of a type_name frame: u64 hash, then the name. Sent once per type and
/// connection. Requires: a name of 1 to type_name_bytes_max bytes.
[[nodiscard]] std::vector<std::byte> encode_type_name(std::string_view name);

/// Returns the name as a view into `body`, after checking its hash.
[[nodiscard]] tl::expected<std::string_view, frame_error> decode_type_name(
    std::span<const std::byte> body);

/// The body of a turn frame: u64 number.
[[nodiscard]] std::array<std::byte, sizeof(std::uint64_t)> encode_turn(std::uint64_t number);
[[nodiscard]] std::optional<std::uint64_t> decode_turn(std::span<const std::byte> body);

/// The body of a dial frame: u32 index, then the name of the channel.
struct dial_request {
    std::string_view channel;
    std::uint32_t index = 0;
    bool operator==(const dial_request&) const = default;
};
[[nodiscard]] std::vector<std::byte> encode(const dial_request&);
/// The result refers to `body`.
[[nodiscard]] std::optional<dial_request> decode_dial_request(std::span<const std::byte> body);

}  // namespace partita::detail
