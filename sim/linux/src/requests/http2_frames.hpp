#pragma once

#include <nghttp2/nghttp2.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// The parts of HTTP/2 that reading a connection and changing one share.
namespace partita::detail::requests {

inline constexpr std::string_view http2_preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
inline constexpr std::size_t frame_header_bytes = 9;

struct frame_header {
    std::uint32_t length = 0;
    std::uint8_t type = 0;
    std::uint8_t flags = 0;
    std::uint32_t stream = 0;

    [[nodiscard]] bool has(std::uint8_t flag) const { return (flags & flag) != 0; }
    /// Whether its payload is a part of a block of headers.
    [[nodiscard]] bool has_block() const;
    [[nodiscard]] bool is_padded() const;
    /// The bytes of its payload that precede the data or the headers.
    [[nodiscard]] std::size_t prefix_bytes() const;
};

/// Requires: there are at least frame_header_bytes.
[[nodiscard]] frame_header parse_frame_header(std::string_view bytes);

using header_list = std::vector<std::pair<std::string, std::string>>;

/// Decompresses the header blocks of one direction.
class header_inflater {
   public:
    header_inflater();
    /// Returns nothing if the block is invalid, or its headers have more than a megabyte.
    [[nodiscard]] std::optional<header_list> inflate(std::string_view block);

   private:
    std::unique_ptr<nghttp2_hd_inflater, void (*)(nghttp2_hd_inflater*)> inflater_{
        nullptr, nghttp2_hd_inflate_del};
};

/// Encodes header blocks that do not depend on earlier ones, so that any block can be left out.
class header_deflater {
   public:
    header_deflater();
    [[nodiscard]] std::string deflate(header_list);

   private:
    std::unique_ptr<nghttp2_hd_deflater, void (*)(nghttp2_hd_deflater*)> deflater_{
        nullptr, nghttp2_hd_deflate_del};
};

/// The status of gRPC that stands for one of HTTP, and the reverse.
[[nodiscard]] unsigned grpc_status_for(std::uint16_t http_status);
[[nodiscard]] std::uint16_t http_status_for(unsigned grpc_status);

}  // namespace partita::detail::requests
