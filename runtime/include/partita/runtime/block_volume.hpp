#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include <partita/runtime/volume_port.hpp>

namespace partita::detail {

/// Bytes that never change, so that the disks of many trials can refer to them. The pointer owns
/// their memory, which may be a mapped file.
using shared_block = std::shared_ptr<const std::string_view>;

struct block_part {
    std::string_view bytes;
    shared_block block;  ///< contains the bytes; null: they are valid only during the call
};

/// A volume_port of the simulator also has this type, which saves copies of the data of files.
class block_volume {
   public:
    using part_reader = std::function<void(std::uint64_t offset, block_part)>;

    /// Like volume_port::submit(). The block is null, or contains the bytes of the request.
    virtual disk_result<inode_number> submit_block(const volume_request::any&, shared_block) = 0;
    /// Like volume_port::read().
    virtual void read_blocks(inode_number file, const part_reader&) const = 0;

   protected:
    ~block_volume() = default;
};

}  // namespace partita::detail
