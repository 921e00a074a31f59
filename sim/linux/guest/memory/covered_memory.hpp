#pragma once

#include <cstdint>
#include <memory>
#include <vector>

namespace partita::guest {

struct covered_file;
struct mapping_source;

/// The breakpoints of sites/coverage.hpp in one mapping of a file.
struct covered_mapping {
    static constexpr std::int16_t unplanted = -1;
    static constexpr std::int16_t lifted = -2;

    std::weak_ptr<const mapping_source> source;
    covered_file* file = nullptr;
    /// For each point of the file, the byte that its breakpoint hides, or one of the above.
    std::vector<std::int16_t> hidden;
};

/// Those of one address space. A fork inherits them with the memory.
struct covered_memory {
    std::vector<covered_mapping> mappings;
    bool has_new_code = false;
    std::size_t known_entries = 0;  ///< how many of the machine's entries it has lifted
};

}  // namespace partita::guest
