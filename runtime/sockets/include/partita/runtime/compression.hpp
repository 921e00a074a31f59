#pragma once

#include <cstddef>
#include <span>
#include <vector>

namespace partita {

[[nodiscard]] std::vector<std::byte> compress_block(std::span<const std::byte>);
/// Requires: compress_block() made these bytes.
[[nodiscard]] std::vector<std::byte> decompress_block(std::span<const std::byte>);

}  // namespace partita
