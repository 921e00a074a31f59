#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>

#include "disk_bench.hpp"

namespace disk_parts_test {

using namespace partita;
using parts = std::map<std::uint64_t, std::string>;

/// Writes 100 KiB in pages, and one more page after a hole. Returns the parts that a machine gets.
parts parts_after_writes(bool has_one_block) {
    constexpr std::size_t page = 4096;
    constexpr std::size_t pages = 25;
    std::string data;
    for (std::size_t index = 0; index <= pages; ++index)
        data.append(page, static_cast<char>('a' + index));
    const auto whole = std::make_shared<const std::string_view>(data);

    test::disk_bench disk(volume_rules::ext4);
    const inode_number file = disk.submit(volume_request::create{{volume_root, "f"}});
    for (std::size_t index = 0; index <= pages; ++index) {
        const std::string_view bytes = whole->substr(index * page, page);
        const volume_request::write request{
            .file = file, .offset = (index == pages ? index + 1 : index) * page, .bytes = bytes};
        const auto block = has_one_block ? whole : std::make_shared<const std::string_view>(bytes);
        EXPECT_TRUE(disk.volume().submit_block(request, block));
    }
    parts all;
    std::string content(disk.content_of(file).size(), '\0');
    disk.volume().read_blocks(file, [&](std::uint64_t offset, const detail::block_part& part) {
        all[offset] = part.bytes;
        content.replace(offset, part.bytes.size(), part.bytes);
    });
    EXPECT_TRUE(content == disk.content_of(file));
    return all;
}

TEST(read_blocks, its_parts_do_not_depend_on_the_blocks_of_the_writes) {
    const parts joined = parts_after_writes(true);
    EXPECT_EQ(joined.size(), 3U);
    EXPECT_TRUE(joined == parts_after_writes(false));
}

}  // namespace disk_parts_test
