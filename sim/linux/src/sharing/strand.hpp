#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <vector>

#include "keeper/shelf.hpp"
#include "record_list.hpp"

namespace partita::detail {

/// The records that the simulator sends at once, and all that the guest kernel answers until it
/// waits again.
struct exchange {
    /// A position in the records of a strand.
    struct boundary {
        std::size_t bytes = 0;
        std::size_t parts = 0;
    };
    boundary input_end;  ///< it begins where the previous exchange ends
    boundary output_end;
    /// Of its input and all earlier ones of its conversation. It identifies the state of the node
    /// after the exchange, in every process.
    std::uint64_t digest = 0;
    std::chrono::nanoseconds cost{0};  ///< in real time
    bool can_freeze = false;           ///< after it
};

/// Consecutive exchanges of a conversation. A strand begins at the first input that differed from
/// earlier conversations, or where its parent was full.
struct strand {
    strand* parent = nullptr;
    std::size_t start = 0;  ///< how many exchanges of its parent precede it
    record_list records;    ///< has no bytes if `file` has them
    std::vector<exchange> own_exchanges;
    /// Null unless it was read from the shelf. It then has the next two, and never grows.
    shared_block file;
    std::string_view mapped_bytes;
    std::span<const exchange> mapped_exchanges;
    bool is_closed = false;                                          ///< it does not grow either
    std::multimap<std::uint64_t, std::unique_ptr<strand>> branches;  ///< by their first digest
    std::set<std::size_t> junctions;                                 ///< their starts
    std::size_t shelved = 0;       ///< how many of its exchanges other processes can get
    std::vector<shelf_key> files;  ///< that have those

    [[nodiscard]] std::span<const exchange> exchanges() const {
        return file ? mapped_exchanges : own_exchanges;
    }
    [[nodiscard]] exchange::boundary begin_of(std::size_t index) const {
        return index == 0 ? exchange::boundary{} : exchanges()[index - 1].output_end;
    }
    [[nodiscard]] record_span between(exchange::boundary first, exchange::boundary last) const {
        const std::string_view bytes = file ? mapped_bytes : records.bytes;
        return {bytes.substr(first.bytes, last.bytes - first.bytes),
                records.all().parts.subspan(first.parts, last.parts - first.parts)};
    }
    [[nodiscard]] record_span input(std::size_t index) const {
        return between(begin_of(index), exchanges()[index].input_end);
    }
    [[nodiscard]] record_span output(std::size_t index) const {
        return between(exchanges()[index].input_end, exchanges()[index].output_end);
    }
    /// Without that of blocks and of its file.
    [[nodiscard]] std::size_t memory_bytes() const {
        return sizeof *this + records.memory_bytes() + own_exchanges.size() * sizeof(exchange);
    }
};

/// The state of a node after the first `length` exchanges of a strand.
struct tree_position {
    strand* place = nullptr;
    std::size_t length = 0;  ///< 0 only at the boot

    /// Requires: `length` is not 0.
    [[nodiscard]] const exchange& last_exchange() const { return place->exchanges()[length - 1]; }
    [[nodiscard]] std::uint64_t digest() const { return length == 0 ? 0 : last_exchange().digest; }
    /// Where its strand begins.
    [[nodiscard]] tree_position in_parent() const { return {place->parent, place->start}; }
    /// Requires: `length` is not 0.
    [[nodiscard]] tree_position previous() const {
        return length == 1 ? in_parent() : tree_position{place, length - 1};
    }
};

/// The key of the file whose first exchange has this digest.
[[nodiscard]] constexpr shelf_key file_key(std::uint64_t digest) { return digest | 1U; }
/// The key of the snapshot after that exchange.
[[nodiscard]] constexpr shelf_key snapshot_key(std::uint64_t digest) {
    return (digest | 2U) & ~std::uint64_t{1};
}

}  // namespace partita::detail
