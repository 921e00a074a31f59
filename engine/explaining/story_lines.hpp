#pragma once

#include <string_view>
#include <vector>

#include <engine/explaining/story_values.hpp>
#include <engine/explaining/timeline.hpp>

namespace partita::engine {

/// Selects among the lines that the passing run lacks, from `first_event` on. Adds the last words
/// of a program that has failed. Returns ascending indices into timeline::lines.
[[nodiscard]] std::vector<std::size_t> select_lines(const timeline&, const outcome&,
                                                    const timeline& passing, const story_values&,
                                                    std::size_t first_event);

/// Equal for lines that differ only in their time and values.
[[nodiscard]] std::uint32_t wording_of_line(const timeline_line&);

/// The frames of a stack are indented, and say little without their message.
[[nodiscard]] bool is_continuation(std::string_view line);

/// Removes the date and time with which a line of a log begins.
[[nodiscard]] std::string_view without_timestamp(std::string_view line);

}  // namespace partita::engine
