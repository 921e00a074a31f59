#pragma once

#include <cstdint>
#include <cstdio>
#include <memory>
#include <span>
#include <vector>

namespace partita::detail {

/// A queue of numbers in constant memory. What does not fit is in an unnamed file in the directory
/// for temporary files. All functions throw std::system_error when that file fails.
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

    std::vector<std::uint32_t> front_;
    std::size_t position_ = 0;  // in front_
    std::shared_ptr<std::FILE> file_;
    long blocks_read_ = 0;
    long blocks_written_ = 0;
    std::vector<std::uint32_t> back_;
    std::uint64_t size_ = 0;
};

/// How many of these digests differ. Requires: all have the same lowest `bits_equal` bits.
[[nodiscard]] std::uint64_t count_distinct(spill_queue digests, unsigned bits_equal = 0);

}  // namespace partita::detail
