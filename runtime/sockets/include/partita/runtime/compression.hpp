#pragma once

#include <cstddef>
#include <span>
#include <vector>

namespace partita {

[[nodiscard]] std::vector<std::byte> compress_block(std::span<const std::byte>);
/// Reverses compress_block(). Both throw std::runtime_error if zstd reports an error.
[[nodiscard]] std::vector<std::byte> decompress_block(std::span<const std::byte>);

}  // namespace partita
