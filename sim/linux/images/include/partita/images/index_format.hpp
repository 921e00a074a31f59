#pragma once

#include <cstdint>
#include <string_view>

/// The index of an unpacked image: what its files are, apart from their content. The guest kernel
/// reads it too, so this header needs no library.
///
/// A *block* lists one directory, sorted by name. The index begins with a block whose only entry is
/// the root. So a look-up reads only the directories on its path, however large the image is.
namespace partita::images {

inline constexpr std::string_view index_file = "index";
/// Has the content of each regular file at its path. Owners and modes are only in the index.
inline constexpr std::string_view root_directory = "root";

struct block_place {
    std::uint64_t offset = 0;
    std::uint64_t bytes = 0;
};

/// Precedes the name, the target of a symbolic link, and the extended attributes.
struct entry_header {
    std::uint32_t mode = 0;  ///< type and permissions
    std::uint32_t user = 0;
    std::uint32_t group = 0;
    std::uint32_t device = 0;
    std::int64_t time = 0;  ///< of the last change, in nanoseconds since 1970
    std::uint64_t size = 0;
    block_place children;        ///< of a directory
    std::uint32_t names = 1;     ///< more than one for a file with hard links
    std::uint32_t identity = 0;  ///< equal for all names of such a file, and otherwise 0
    std::uint16_t name_bytes = 0;
    std::uint16_t target_bytes = 0;
    std::uint32_t extended_bytes = 0;
};

struct index_entry {
    entry_header header;
    std::string_view name;
    std::string_view target;
    /// For each attribute: its name, a null byte, the size of its value in 32 bits, and the value.
    std::string_view extended;
};

/// Removes the first entry from the block. Requires: the block is not empty.
inline index_entry take_entry(std::string_view& block) {
    const auto take = [&block](std::size_t bytes) {
        const std::string_view part = block.substr(0, bytes);
        block.remove_prefix(part.size());
        return part;
    };
    index_entry entry;
    take(sizeof entry.header).copy(reinterpret_cast<char*>(&entry.header), sizeof entry.header);
    entry.name = take(entry.header.name_bytes);
    entry.target = take(entry.header.target_bytes);
    entry.extended = take(entry.header.extended_bytes);
    return entry;
}

}  // namespace partita::images
