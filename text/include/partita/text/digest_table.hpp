#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include <partita/text/hash.hpp>

namespace partita {

/// A hash table keyed by 64-bit digests. Uses open addressing at a load of at most 1/2, so most
/// lookups take one probe. Sequential keys also work, because of multiplicative hashing (Knuth,
/// TAOCP 3, 6.4). There is no iteration, so the table's order cannot affect a trial.
///
/// For a set, use an empty value type such as `std::monostate`: 8 bytes per bucket.
template <typename Value>
class digest_table {
   public:
    /// Returns null if absent. The pointer is valid until the next modification.
    [[nodiscard]] const Value* find(std::uint64_t digest) const {
        if (digest == 0) return zero_value_ ? &*zero_value_ : nullptr;
        if (size_ == 0) return nullptr;
        const entry& bucket = entries_[index_of(digest)];
        return bucket.digest == digest ? &bucket.value : nullptr;
    }
    [[nodiscard]] Value* find(std::uint64_t digest) {
        return const_cast<Value*>(std::as_const(*this).find(digest));
    }

    struct slot {
        Value& value;  ///< valid until the next modification
        bool fresh;    ///< newly inserted, with a default value
    };
    slot insert(std::uint64_t digest) {
        if (digest == 0) {
            const bool is_new = !zero_value_;
            if (is_new) zero_value_ = Value{};
            return {*zero_value_, is_new};
        }
        if ((size_ + 1) * 2 > entries_.size()) resize(entries_.empty() ? 16 : entries_.size() * 2);
        entry& bucket = entries_[index_of(digest)];
        const bool is_new = bucket.digest != digest;
        if (is_new) {
            bucket.digest = digest;
            ++size_;
        }
        return {bucket.value, is_new};
    }

    /// Returns false if the key was absent.
    bool erase(std::uint64_t digest) {
        if (find(digest) == nullptr) return false;
        if (digest == 0) {
            zero_value_.reset();
            return true;
        }
        --size_;
        std::size_t index = index_of(digest);
        entries_[index] = {};
        // Reinsert the rest of the cluster, so that no probe stops at the gap.
        for (index = next(index); entries_[index].digest != 0; index = next(index)) {
            entry item = std::exchange(entries_[index], {});
            entries_[index_of(item.digest)] = std::move(item);
        }
        return true;
    }

    /// Keeps the memory, unless little of it was used: clearing costs no more than filling did.
    void clear() {
        zero_value_.reset();
        if (size_ * 32 < entries_.size()) entries_ = {};
        if (size_ != 0) entries_.assign(entries_.size(), {});
        size_ = 0;
    }
    [[nodiscard]] std::size_t size() const { return size_ + (zero_value_ ? 1 : 0); }

   private:
    struct entry {
        std::uint64_t digest = 0;  // 0: free
        [[no_unique_address]] Value value{};
    };

    /// Returns the key's bucket, or the free one for it. Requires: entries_ is not empty.
    [[nodiscard]] std::size_t index_of(std::uint64_t digest) const {
        std::size_t index = digest * golden_step >> shift_;
        while (entries_[index].digest != digest && entries_[index].digest != 0) index = next(index);
        return index;
    }
    [[nodiscard]] std::size_t next(std::size_t index) const {
        return (index + 1) & (entries_.size() - 1);
    }

    void resize(std::size_t capacity) {
        std::vector<entry> old(capacity);
        old.swap(entries_);
        for (shift_ = 64; capacity > 1; capacity /= 2) --shift_;
        for (entry& item : old) {
            if (item.digest != 0) entries_[index_of(item.digest)] = std::move(item);
        }
    }

    std::vector<entry> entries_;  // a power of two, or none
    unsigned shift_ = 64;         // 64 - log2(capacity)
    std::size_t size_ = 0;        // excludes key 0
    std::optional<Value> zero_value_;
};

}  // namespace partita
