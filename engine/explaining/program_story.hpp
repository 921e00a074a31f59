#pragma once

#include <string>
#include <vector>

#include <engine/explaining/disks/disk_story.hpp>
#include <engine/explaining/story_clues.hpp>
#include <engine/explaining/timeline.hpp>

/// Explains a trial of programs. Nearly all their events are in the causal past of a violation, so
/// it selects by other signs: the values that the violation names, the surroundings of each fault,
/// and what a passing run lacks.
namespace partita::engine {

struct program_story {
    std::vector<std::size_t> events{};  ///< ascending
    std::vector<std::size_t> lines{};   ///< indices into timeline::lines, ascending
    std::vector<std::string> paragraphs{};
    std::vector<timeline_line> reads{};  ///< of damaged files; they are no events
    std::vector<story_clue> clues{};     ///< the members above include them
    std::string heading =
        "Events that lead to it (! fault, > matches the violation, | log, [connection])";
};

/// Requires: mark_causal_past(). `passing` is empty if no run without a fault passes.
[[nodiscard]] program_story tell_story(const timeline&, const outcome&, const timeline& passing,
                                       const disk_story&, const name_map& hosts);

/// Replaces the story's list by all requests of one connection, the faults and the violation.
/// Throws failure if the trial has no such connection.
void follow_connection(program_story&, const timeline&, std::uint32_t connection);

/// An event, a printed line or a read of a damaged file.
struct story_row {
    std::size_t event = 0;  ///< 0 if it is none
    bool is_printed = false;
    time_point time{};
    std::size_t column = 0;
    std::string text{};
};
/// In the order in which they happened.
[[nodiscard]] std::vector<story_row> rows_of(const timeline&, const program_story&);

/// Those rows, each with its time and a mark.
[[nodiscard]] std::string format_story(const timeline&, const program_story&, std::size_t columns);

}  // namespace partita::engine
