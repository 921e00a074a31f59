#include <partita/runtime/compression.hpp>

#include <stdexcept>
#include <string>

#include <zstd.h>

namespace partita {

/// Returns the size that a zstd function returned. Throws if it is an error code.
static std::size_t checked_size(std::size_t size) {
    if (ZSTD_isError(size) != 0)
        throw std::runtime_error(std::string("zstd: ") + ZSTD_getErrorName(size));
    return size;
}

std::vector<std::byte> compress_block(std::span<const std::byte> bytes) {
    std::vector<std::byte> packed(ZSTD_compressBound(bytes.size()));
    packed.resize(
        checked_size(ZSTD_compress(packed.data(), packed.size(), bytes.data(), bytes.size(), 1)));
    return packed;
}

std::vector<std::byte> decompress_block(std::span<const std::byte> packed) {
    const auto size = ZSTD_getFrameContentSize(packed.data(), packed.size());
    if (size == ZSTD_CONTENTSIZE_ERROR || size == ZSTD_CONTENTSIZE_UNKNOWN)
        throw std::runtime_error("zstd: invalid frame header");
    std::vector<std::byte> bytes(size);
    bytes.resize(
        checked_size(ZSTD_decompress(bytes.data(), bytes.size(), packed.data(), packed.size())));
    return bytes;
}

}  // namespace partita
