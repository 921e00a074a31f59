#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace partita {

/// Shuffles the allocator's free lists to expose code that depends on addresses. The trace of a
/// deterministic trial is unaffected. Holds some blocks until it is destroyed.
class shaken_heap {
   public:
    struct options {
        std::uint64_t seed = 0x70657274757262ULL;
        std::size_t bytes_max = 1'024;  ///< of the largest block; sizes go up in steps of 16
        std::size_t blocks = 24;        ///< of each size; one in five is held
    };
    shaken_heap() : shaken_heap(options{}) {}
    explicit shaken_heap(const options&);

   private:
    std::vector<std::unique_ptr<std::byte[]>> blocks_;
};

}  // namespace partita
