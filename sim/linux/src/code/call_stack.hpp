#pragma once

#include <array>
#include <string>
#include <vector>

#include <partita/processes/process_actor.hpp>

#include "../../protocol/thread_records.hpp"
#include "code_file.hpp"

namespace partita::detail {

/// Where a thread is, as the guest kernel has described it.
struct thread_position {
    struct range {
        protocol::code_range bounds;
        std::string path;  ///< empty for generated code
    };
    std::vector<range> ranges;
    protocol::thread_position header;
    std::string stack;

    [[nodiscard]] std::uint64_t instruction() const;
    /// Returns null unless the address is executable.
    [[nodiscard]] const range* range_at(std::uint64_t address) const;
};

/// The name of a place in generated code: `generated@b10f48f0+0x1c`, with its first four bytes.
[[nodiscard]] std::string generated_place(std::uint32_t first_bytes, std::uint64_t offset);
inline constexpr std::string_view generated_prefix = "generated@";

/// The place of the thread's instruction. Empty if its file is not one of this machine.
[[nodiscard]] std::string place_at(const thread_position&, std::uint32_t first_bytes);

/// The thread's function and its callers, innermost first, as far as the tables for exceptions or
/// debugging and the copy of the stack allow. Uses only what the program's own files contain.
[[nodiscard]] std::vector<stack_frame> call_stack(const thread_position&);

}  // namespace partita::detail
