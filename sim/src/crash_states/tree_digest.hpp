#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "../disk/disk_changes.hpp"

namespace partita {

struct tree_digest {
    /// Of all that programs see, except times and the numbers of inodes. It is a sum over the
    /// inodes, so the part of one inode can be subtracted.
    std::uint64_t files = 0;
    /// Also depends on the inodes, because later changes treat equal files differently.
    std::uint64_t inodes = 0;
};

/// Digests states of one disk. They share most of their bytes, which it reads only once.
class tree_digester {
   public:
    using inode_source = std::function<const inode_state&(inode_number)>;

    /// Covers all below volume_root.
    [[nodiscard]] tree_digest digest_of(const inode_source&);

   private:
    struct known_extent {
        content_extent extent;  ///< keeps its buffer, whose address therefore identifies it
        std::uint64_t digest = 0;
    };

    [[nodiscard]] std::uint64_t content_digest(inode_number, const sparse_content&);

    /// By file and offset, the most recently used first.
    std::map<std::pair<inode_number, std::uint64_t>, std::vector<known_extent>> extents_;
};

}  // namespace partita
