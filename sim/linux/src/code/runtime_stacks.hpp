#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include <partita/processes/threads.hpp>

#include "call_stack.hpp"

/// The stacks that Go and CPython print at a fatal error; see guest/sites/stack_dump.hpp.
namespace partita::detail {

/// The reply to protocol::choose_dump, for a thread at this position.
[[nodiscard]] std::int64_t dump_entry_for(const thread_position&);

/// `threads` has the number for each thread pointer, and `stalling` is one of these numbers.
[[nodiscard]] runtime_stacks read_runtime_stacks(
    std::string_view text, const std::map<std::uint64_t, std::uint32_t>& threads,
    std::uint32_t stalling);

}  // namespace partita::detail
