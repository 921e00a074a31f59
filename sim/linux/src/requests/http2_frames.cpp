#include "http2_frames.hpp"

#include <algorithm>
#include <array>
#include <new>

#include <partita/text/assert.hpp>

#include "decoder.hpp"

namespace partita::detail::requests {
namespace {

struct status_pair {
    unsigned grpc;
    std::uint16_t http;
};
/// From google.rpc.Code, and 502 as gRPC's clients read it. The first row that matches counts.
constexpr auto status_pairs = std::to_array<status_pair>({{0, 200},
                                                          {3, 400},
                                                          {9, 400},
                                                          {11, 400},
                                                          {16, 401},
                                                          {7, 403},
                                                          {5, 404},
                                                          {10, 409},
                                                          {6, 409},
                                                          {8, 429},
                                                          {1, 499},
                                                          {13, 500},
                                                          {12, 501},
                                                          {14, 503},
                                                          {14, 502},
                                                          {4, 504}});
constexpr status_pair unknown_status{2, 500};

}  // namespace

bool frame_header::has_block() const {
    return type == NGHTTP2_HEADERS || type == NGHTTP2_PUSH_PROMISE || type == NGHTTP2_CONTINUATION;
}

bool frame_header::is_padded() const {
    return type != NGHTTP2_CONTINUATION && has(NGHTTP2_FLAG_PADDED);
}

std::size_t frame_header::prefix_bytes() const {
    constexpr std::size_t priority_bytes = 5;
    constexpr std::size_t promised_stream_bytes = 4;
    return (is_padded() ? 1 : 0) + (type == NGHTTP2_PUSH_PROMISE ? promised_stream_bytes : 0) +
           (type == NGHTTP2_HEADERS && has(NGHTTP2_FLAG_PRIORITY) ? priority_bytes : 0);
}

frame_header parse_frame_header(std::string_view bytes) {
    constexpr std::uint32_t stream_mask = INT32_MAX;
    return {.length = big_endian(bytes.substr(0, 3)),
            .type = static_cast<std::uint8_t>(bytes[3]),
            .flags = static_cast<std::uint8_t>(bytes[4]),
            .stream = big_endian(bytes.substr(5, 4)) & stream_mask};
}

header_inflater::header_inflater() {
    constexpr std::size_t table_bytes_max = 1 << 20;
    nghttp2_hd_inflater* inflater = nullptr;
    if (nghttp2_hd_inflate_new(&inflater) != 0) throw std::bad_alloc();
    inflater_.reset(inflater);
    // The ends may have agreed on any size up to this.
    nghttp2_hd_inflate_change_table_size(inflater, table_bytes_max);
}

std::optional<header_list> header_inflater::inflate(std::string_view block) {
    constexpr std::size_t list_bytes_max = 1 << 20;
    header_list headers;
    std::size_t list_bytes = 0;
    for (int flags = 0; (flags & NGHTTP2_HD_INFLATE_FINAL) == 0;) {
        nghttp2_nv field{};
        const auto used = nghttp2_hd_inflate_hd2(
            inflater_.get(), &field, &flags, reinterpret_cast<const std::uint8_t*>(block.data()),
            block.size(), 1);
        if (used < 0 || (flags == 0 && used == 0)) return std::nullopt;
        block.remove_prefix(static_cast<std::size_t>(used));
        if ((flags & NGHTTP2_HD_INFLATE_EMIT) == 0) continue;
        list_bytes += field.namelen + field.valuelen;
        if (list_bytes > list_bytes_max) return std::nullopt;
        headers.emplace_back(std::string(field.name, field.name + field.namelen),
                             std::string(field.value, field.value + field.valuelen));
    }
    nghttp2_hd_inflate_end_headers(inflater_.get());
    return headers;
}

header_deflater::header_deflater() {
    nghttp2_hd_deflater* deflater = nullptr;
    if (nghttp2_hd_deflate_new(&deflater, 0) != 0) throw std::bad_alloc();
    deflater_.reset(deflater);
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): nghttp2 takes pointers that are not const
std::string header_deflater::deflate(header_list headers) {
    const auto bytes_of = [](std::string& it) {
        return reinterpret_cast<std::uint8_t*>(it.data());
    };
    std::vector<nghttp2_nv> fields;
    for (auto& [name, value] : headers) {
        fields.push_back({.name = bytes_of(name),
                          .value = bytes_of(value),
                          .namelen = name.size(),
                          .valuelen = value.size(),
                          .flags = NGHTTP2_NV_FLAG_NONE});
    }
    std::string block(nghttp2_hd_deflate_bound(deflater_.get(), fields.data(), fields.size()), 0);
    const auto size = nghttp2_hd_deflate_hd(deflater_.get(), bytes_of(block), block.size(),
                                            fields.data(), fields.size());
    PARTITA_ASSERT(size >= 0);
    block.resize(static_cast<std::size_t>(size));
    return block;
}

unsigned grpc_status_for(std::uint16_t http_status) {
    const auto* const row = std::ranges::find(status_pairs, http_status, &status_pair::http);
    return row == status_pairs.end() ? unknown_status.grpc : row->grpc;
}

std::uint16_t http_status_for(unsigned grpc_status) {
    const auto* const row = std::ranges::find(status_pairs, grpc_status, &status_pair::grpc);
    return row == status_pairs.end() ? unknown_status.http : row->http;
}

}  // namespace partita::detail::requests
