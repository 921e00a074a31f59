#pragma once

#include <optional>
#include <span>
#include <vector>

#include <partita/runtime/thread_site_port.hpp>

#include "../../protocol/thread_records.hpp"
#include "code_file.hpp"

/// Finds the instructions at which a stall can matter, and those that begin a block.
namespace partita::detail {

struct instruction_site {
    protocol::code_point point;  ///< has the offset, the first byte and the operand
    place_kind kind = place_kind::access;
};

/// The calls of lock functions, the atomic instructions, and the accesses to memory other than the
/// thread's stack. A call into a library counts as an access. In the user's code, the calls by
/// which goroutines synchronise count as those of lock functions. In ascending order.
[[nodiscard]] std::vector<instruction_site> sites_in(const code_file&, const code_file::function&);
/// The same for all functions, except those of the C and C++ libraries. Computed once per thread.
[[nodiscard]] const std::vector<instruction_site>& sites_in(const code_file&);
/// The part of those that is in one function. It decodes no other, and this one only once.
[[nodiscard]] std::span<const instruction_site> cached_sites_in(const code_file&,
                                                                const code_file::function&);

/// Returns nothing unless an instruction begins at the address and can have a breakpoint.
[[nodiscard]] std::optional<instruction_site> site_at(const code_file&, std::uint64_t address);

struct control_flow {
    struct call {
        std::uint64_t target = 0;
        std::uint64_t caller = 0;  ///< the start of its function
    };
    std::vector<std::uint64_t> instructions;  ///< that can have a breakpoint
    /// Where basic blocks begin. Unordered, with repetitions, and with targets in other functions.
    std::vector<std::uint64_t> blocks;
    std::vector<call> calls;  ///< including jumps to other functions
};
/// Appends no instruction if the function cannot be decoded.
void add_control_flow(const code_file&, const code_file::function&, control_flow&);

}  // namespace partita::detail
