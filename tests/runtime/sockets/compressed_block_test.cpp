#include <gtest/gtest.h>

#include <stdexcept>

#include <partita/runtime/compression.hpp>

namespace partita::compressed_block_test {

TEST(compressed_block, decompresses_to_its_input) {
    for (const std::size_t size : {0, 1, 100'000}) {
        const std::vector<std::byte> bytes(size, std::byte{7});
        EXPECT_EQ(decompress_block(compress_block(bytes)), bytes);
    }
}

TEST(compressed_block, is_an_error_if_truncated) {
    const auto block = compress_block(std::vector<std::byte>(1'000));
    for (std::size_t size = 0; size < block.size(); ++size)
        EXPECT_THROW((void)decompress_block(std::span(block).first(size)), std::runtime_error);
}

}  // namespace partita::compressed_block_test
