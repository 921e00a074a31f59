#pragma once

#include <cstdint>
#include <cstdio>
#include <memory>
#include <span>
#include <vector>

namespace partita::detail {

/// A queue of numbers in constant memory, which spills to an unnamed temporary file. All functions
/// throw std::system_error if that file fails.
class spill_queue {
   public:
    [[nodiscard]] std::uint64_t size() const { return size_; }
    void push(std::uint32_t number);
    /// Requires: not empty.
    [[nodiscard]] std::uint32_t pop();

    void push_list(std::span<const std::uint32_t>);
    [[nodiscard]] std::vector<std::uint32_t> pop_list();
    void push_digest(std::uint64_t);
    [[nodiscard]] std::uint64_t pop_digest();

   private:
    static constexpr std::size_t block_size = 8'192;  // numbers
    static constexpr long block_bytes = block_size * sizeof(std::uint32_t);

    std::vector<std::uint32_t> front_;
    std::size_t position_ = 0;  // in front_
    std::shared_ptr<std::FILE> file_;
    long blocks_read_ = 0;
    long blocks_written_ = 0;
    std::vector<std::uint32_t> back_;
    std::uint64_t size_ = 0;
};

/// Counts the distinct digests. Requires: all have the same lowest `bits_equal` bits.
[[nodiscard]] std::uint64_t count_distinct(spill_queue digests, unsigned bits_equal = 0);

}  // namespace partita::detail
