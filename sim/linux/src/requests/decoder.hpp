#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include <partita/runtime/request_reader.hpp>

/// What a protocol needs to be recognised: one file with a decoder, and its row in
/// connection_reader.cpp.
namespace partita::detail::requests {

enum class side : std::uint8_t { client, server };

/// Holds one value for each direction of a connection.
template <typename Value>
struct by_side {
    Value& operator[](side sender) { return values.at(static_cast<std::size_t>(sender)); }
    std::array<Value, 2> values{};
};

/// A decoder gives up rather than buffer more than this, or await more replies.
inline constexpr std::size_t buffer_bytes_max = 64 << 10;
inline constexpr std::size_t open_requests_max = 4'096;
/// The beginning of a message that is kept for readers.
inline constexpr std::size_t content_bytes_max = 1'024;

/// Receives the messages that one side sends. Several streams may each have an open message.
class message_sink {
   public:
    /// Ends the open message of the stream, if there is one, without a site.
    virtual void begin(std::uint32_t stream, std::string_view name, bool is_reply) = 0;
    /// Call after begin(), for a protocol that has these. The sink knows the other members.
    virtual void describe(std::uint32_t stream, const request_traits&) = 0;
    /// Adds to what a reader sees of the open message. Any bytes are allowed.
    virtual void add(std::uint32_t stream, std::string_view content) = 0;
    virtual void end(std::uint32_t stream) = 0;
    /// Forgets the open messages of both sides, which will never end.
    virtual void abandon(std::uint32_t stream) = 0;

   protected:
    ~message_sink() = default;
};

/// Reads both directions of one connection. Its result must not depend on how they are cut.
class decoder {
   public:
    virtual ~decoder() = default;
    /// Returns false if the bytes are not of its protocol. It is not called again then.
    [[nodiscard]] virtual bool read(side sender, std::string_view bytes, message_sink&) = 0;
    /// The side has closed its direction.
    virtual void finish(side /*sender*/, message_sink&) {}
};

enum class match : std::uint8_t { no, undecided, yes };

/// Whether `bytes` begins with `prefix`, or could with more bytes.
[[nodiscard]] match match_prefix(std::string_view bytes, std::string_view prefix);
/// Appends as much as fits into content_bytes_max.
void append_content(std::string& content, std::string_view bytes);
[[nodiscard]] std::uint32_t big_endian(std::string_view bytes);
/// The first word in capitals, if it consists of letters, digits and `_.-`; otherwise `fallback`.
[[nodiscard]] std::string keyword_in(std::string_view text, std::string_view fallback);
/// `/orders/*` for `/orders/17?full=1`, so that a label does not depend on an identifier.
[[nodiscard]] std::string path_pattern(std::string_view target);
/// `Service Unavailable` for 503.
[[nodiscard]] std::string reason_phrase(std::uint16_t status);
/// Whether a caller may repeat the request: as RFC 9110 defines it, or as the protocol of S3 does.
[[nodiscard]] bool is_idempotent(std::string_view method, std::string_view target);

// For each protocol: whether a connection begins like it, and its decoder.

[[nodiscard]] match match_http1(std::string_view start);
[[nodiscard]] std::unique_ptr<decoder> make_http1_decoder();
[[nodiscard]] match match_http2(std::string_view start);
[[nodiscard]] std::unique_ptr<decoder> make_http2_decoder();
[[nodiscard]] match match_redis(std::string_view start);
[[nodiscard]] std::unique_ptr<decoder> make_redis_decoder();
[[nodiscard]] match match_postgres(std::string_view start);
[[nodiscard]] std::unique_ptr<decoder> make_postgres_decoder();
[[nodiscard]] match match_lines(std::string_view start);
[[nodiscard]] std::unique_ptr<decoder> make_lines_decoder();

}  // namespace partita::detail::requests
