#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <partita/runtime/block_volume.hpp>

#include "machine/guest_process.hpp"

namespace partita::detail {

/// Keeps one block for equal data of files, for as long as a record or a disk refers to it.
class block_pool {
   public:
    block_pool();
    [[nodiscard]] block_part part_with(std::string_view bytes);
    /// The memory of all its blocks.
    [[nodiscard]] std::size_t bytes() const;

   private:
    struct table;
    struct entry;
    std::shared_ptr<table> table_;  // blocks may outlive the pool
};

/// Whether a record_list keeps the data of such a record in a block.
[[nodiscard]] bool needs_block(protocol::record_kind, std::size_t data_bytes);

/// Consecutive records of a record_list.
struct record_span {
    std::string_view bytes;
    std::span<const block_part> parts;

    /// Removes the first record, and sets `block` to that of its data, or to null.
    protocol::record take_first(shared_block& block);
    /// Requires: the guest kernel waits for records.
    void write_to(guest_process&) const;
    /// Does not read the data that both have in the same block.
    [[nodiscard]] bool operator==(const record_span&) const;
};

/// Encoded records. Unless `parts` is empty, it has the data of all those that need a block.
struct record_list {
    std::string bytes;
    std::vector<block_part> parts;

    /// Adds a record that needs a block. `data` replaces its own.
    void append(const protocol::record&, block_part data);
    void append(const record_span&);
    void clear();
    [[nodiscard]] record_span all() const { return {bytes, parts}; }
    /// Without that of the blocks.
    [[nodiscard]] std::size_t memory_bytes() const {
        return bytes.size() + parts.size() * sizeof(block_part);
    }
};

}  // namespace partita::detail
