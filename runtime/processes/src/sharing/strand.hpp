#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "record_list.hpp"

namespace partita::detail {

/// The records that the simulator sends at once, and all that the guest kernel answers until it
/// waits again.
struct exchange {
    /// A position in strand::records.
    struct boundary {
        std::size_t bytes = 0;
        std::size_t parts = 0;
    };
    boundary input_end;  ///< it begins where the previous exchange ends
    boundary output_end;
    std::chrono::nanoseconds cost{0};  ///< in real time
    bool can_freeze = false;           ///< after it
};

/// Consecutive exchanges of a conversation. A strand begins at the first input that differed from
/// earlier conversations, or where its parent was full.
struct strand {
    struct kept_snapshot {
        std::unique_ptr<guest_snapshot> snapshot;  ///< null: the node cannot be forked there
        protocol::fork_obstacle obstacle = protocol::fork_obstacle::none;
        std::uint64_t last_use = 0;
        bool is_of_setup = false;  ///< pinned with each set-up that passes it
        bool is_pinned = false;
    };
    /// How many exchanges precede a branch, and a hash of its first input.
    using branch_key = std::pair<std::size_t, std::size_t>;

    strand* parent = nullptr;
    branch_key key;  ///< in its parent
    record_list records;
    std::size_t data_bytes = 0;  ///< in its parts of blocks
    std::vector<exchange> exchanges;
    std::multimap<branch_key, std::unique_ptr<strand>> branches;
    std::map<std::size_t, kept_snapshot> snapshots;  ///< by the number of exchanges before them
    std::uint64_t last_use = 0;
    bool is_pinned = false;  ///< a set-up needs it, so it is neither extended nor discarded

    [[nodiscard]] record_span between(exchange::boundary first, exchange::boundary last) const {
        return {records.all().bytes.substr(first.bytes, last.bytes - first.bytes),
                records.all().parts.subspan(first.parts, last.parts - first.parts)};
    }
    [[nodiscard]] record_span input(std::size_t index) const {
        return between(index == 0 ? exchange::boundary{} : exchanges[index - 1].output_end,
                       exchanges[index].input_end);
    }
    [[nodiscard]] record_span output(std::size_t index) const {
        return between(exchanges[index].input_end, exchanges[index].output_end);
    }
    /// Without that of blocks and snapshots.
    [[nodiscard]] std::size_t memory_bytes() const {
        return sizeof *this + records.memory_bytes() + exchanges.size() * sizeof(exchange);
    }
};

/// The state of a node after the first `length` exchanges of a strand.
struct tree_position {
    strand* place = nullptr;
    std::size_t length = 0;

    bool operator==(const tree_position&) const = default;
    /// Requires: `length` is not 0.
    [[nodiscard]] const exchange& last_exchange() const { return place->exchanges[length - 1]; }
    /// Where its strand begins.
    [[nodiscard]] tree_position in_parent() const { return {place->parent, place->key.first}; }
};

}  // namespace partita::detail
