#pragma once

#include <vector>

#include <protocol/go_records.hpp>

#include "../base/user_memory.hpp"

namespace partita::guest::go {

inline constexpr long word_bytes = 8;

/// Returns 0 if the address cannot be read.
template <typename Value = long>
Value value_at(long address) {
    Value value = 0;
    return copy_from_user(&value, address, sizeof value) == 0 ? value : 0;
}

/// Both return nothing if the memory cannot be read, or exceeds 256 MiB.
std::vector<long> words_in(long begin, long end);
std::vector<long> words_of_slice(long address);

/// Finds the objects that a program of Go can still reach, as a conservative collector does: any
/// word may be a pointer. So it can take a dead object for a live one, but never the reverse.
class heap {
   public:
    /// The layout must outlive this.
    explicit heap(const protocol::go_layout&);

    /// Of the global variables and the objects that can have pointers.
    [[nodiscard]] long scanned_bytes() const { return scanned_bytes_; }
    [[nodiscard]] bool contains(long address) const { return span_at(address) != nullptr; }
    /// True for any address outside the heap.
    [[nodiscard]] bool is_reached(long address) const;

    /// The pointers in this object are not followed.
    void hide(long address);
    /// Marks all that these words lead to.
    void reach(const std::vector<long>& words);
    /// The same for the global variables, and for all that finalizers may use.
    void reach_roots();

   private:
    struct span {
        long start = 0;
        long end = 0;
        long object_bytes = 0;
        long specials = 0;
        std::size_t first_mark = 0;
        bool has_pointers = false;

        [[nodiscard]] long index_of(long address) const { return (address - start) / object_bytes; }
        [[nodiscard]] std::size_t mark_of(long address) const {
            return first_mark + as<std::size_t>(index_of(address));
        }
    };

    struct block_shape {
        long bytes = 0;
        long next = 0;  ///< the offset of the pointer to the next block
    };

    [[nodiscard]] const span* span_at(long address) const;
    void reach_specials(const span&);
    void reach_blocks(long list, const block_shape&);

    const protocol::go_layout& layout_;
    std::vector<span> spans_;  // those in use, by address
    std::vector<bool> marks_;
    long scanned_bytes_;
};

}  // namespace partita::guest::go
