#include "tree_digest.hpp"

#include <algorithm>
#include <string_view>

#include <partita/text/hash.hpp>

namespace partita {
namespace {

/// Sums each word of the file times a random factor for its position. So the digest of a file is
/// the sum of those of its extents, however they are cut, and zeros equal holes.
std::uint64_t extent_digest(const content_extent& extent) {
    constexpr std::uint64_t word_bytes = 4;
    constexpr std::uint64_t byte_bits = 8;
    std::uint64_t sum = 0;
    std::uint64_t word = 0;
    std::uint64_t offset = extent.offset;
    for (const char each : extent.bytes()) {
        word |= std::uint64_t{static_cast<unsigned char>(each)} << offset % word_bytes * byte_bits;
        if (++offset % word_bytes != 0 && offset != extent.end()) continue;
        if (word != 0) sum += word * (mix_bits((offset - 1) / word_bytes + golden_step) | 1U);
        word = 0;
    }
    return sum;
}

std::uint64_t description_digest(const inode_description& description) {
    const file_attributes& attributes = description.attributes;
    std::uint64_t digest = name_hash(description.target);
    for (const std::uint64_t each :
         {std::uint64_t{attributes.mode}, std::uint64_t{attributes.user},
          std::uint64_t{attributes.group}, std::uint64_t{attributes.device},
          name_hash(description.extended)})
        digest = mix_bits(digest + each);
    return digest;
}

}  // namespace

tree_digest tree_digester::digest_of(const inode_source& state_of) {
    // For each inode, the sum of the digests of its paths. A directory has only one.
    std::map<inode_number, std::uint64_t> paths;
    std::vector<std::pair<inode_number, std::uint64_t>> directories{{volume_root, 0}};
    while (!directories.empty()) {
        const auto [directory, path] = directories.back();
        directories.pop_back();
        for (const auto& [name, inode] : state_of(directory).entries) {
            const std::uint64_t child = mix_bits(mix_bits(path) + name_hash(name));
            paths[inode] += child;
            if (!state_of(inode).entries.empty()) directories.emplace_back(inode, child);
        }
    }
    tree_digest digest;
    for (const auto& [inode, names] : paths) {
        const inode_state& state = state_of(inode);
        std::uint64_t part = mix_bits(names + description_digest(state.description));
        part = mix_bits(part + state.content.size());
        part = mix_bits(part + content_digest(inode, state.content));
        digest.files += part;
        digest.inodes += mix_bits(part + inode);
    }
    return digest;
}

std::uint64_t tree_digester::content_digest(inode_number file, const sparse_content& content) {
    // The durable and the visible version of a place, and a few between them.
    constexpr std::size_t versions_max = 8;
    std::uint64_t sum = 0;
    for (content_extent& extent : content.extents({0, content.size()})) {
        std::vector<known_extent>& versions = extents_[{file, extent.offset}];
        auto version = std::ranges::find_if(versions, [&](const known_extent& it) {
            return it.extent.has_memory_of(extent) && it.extent.start == extent.start &&
                   it.extent.length == extent.length;
        });
        if (version == versions.end()) {
            if (versions.size() == versions_max) versions.pop_back();
            const std::uint64_t digest = extent_digest(extent);
            version = versions.insert(versions.end(), {std::move(extent), digest});
        }
        sum += version->digest;
        std::rotate(versions.begin(), version, version + 1);
    }
    return sum;
}

}  // namespace partita
