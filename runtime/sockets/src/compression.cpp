#include <partita/runtime/compression.hpp>

#include <zstd.h>

namespace partita {

std::vector<std::byte> compress_block(std::span<const std::byte> bytes) {
    std::vector<std::byte> packed(ZSTD_compressBound(bytes.size()));
    packed.resize(ZSTD_compress(packed.data(), packed.size(), bytes.data(), bytes.size(), 1));
    return packed;
}

std::vector<std::byte> decompress_block(std::span<const std::byte> packed) {
    std::vector<std::byte> bytes(ZSTD_getFrameContentSize(packed.data(), packed.size()));
    bytes.resize(ZSTD_decompress(bytes.data(), bytes.size(), packed.data(), packed.size()));
    return bytes;
}

}  // namespace partita
