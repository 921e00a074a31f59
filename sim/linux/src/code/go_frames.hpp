#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <partita/processes/threads.hpp>

#include "code_file.hpp"

namespace partita::detail {

/// Returns -1 outside the runs.
[[nodiscard]] std::int32_t run_value_at(const std::vector<go_table::run>&, std::uint64_t address);

/// The tables of the inlined calls in all `functions` of the file. Empty if they were not found.
[[nodiscard]] std::string_view inlining_trees_in(const code_file&,
                                                 const std::vector<go_table::function>& functions);

/// The function of Go that has the instruction, after those that were inlined there.
[[nodiscard]] std::vector<stack_frame> go_frames_at(const code_file&, std::uint64_t address);

}  // namespace partita::detail
