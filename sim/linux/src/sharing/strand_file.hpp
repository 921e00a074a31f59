#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include "machine/descriptor_passing.hpp"
#include "strand.hpp"

/// Exchanges as a file in memory. Processes map it, so it exists once for all of them, and their
/// forks need not copy its table of pages.
namespace partita::detail {

struct strand_file {
    owned_descriptor descriptor;  ///< empty if the system refuses the file
    std::uint64_t bytes = 0;
};

/// Writes the last exchange of each position. Requires: each follows the one before it.
[[nodiscard]] strand_file write_strand_file(std::span<const tree_position>);

/// Returns a strand without a parent, or null if the system refuses the mapping.
[[nodiscard]] std::unique_ptr<strand> read_strand_file(int descriptor);

}  // namespace partita::detail
