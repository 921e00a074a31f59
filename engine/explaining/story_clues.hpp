#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include <engine/explaining/timeline.hpp>

namespace partita::engine {

/// Something that only a series of requests or lines shows, each of which looks usual.
struct story_clue {
    std::string_view kind;  ///< `broken_connection`, `repeated_line` or `stopped_request`
    std::string text{};
    std::vector<std::size_t> events{};
    std::vector<std::size_t> lines{};  ///< indices into timeline::lines
};
PARTITA_PARTIAL_MESSAGE(story_clue, kind, text, events)

/// The events from the first fault to the violation.
struct event_range {
    std::size_t first = 0;  ///< 0: there is no fault
    std::size_t last = 0;
};

/// `passing` is empty if no run without a fault passes.
[[nodiscard]] std::vector<story_clue> clues_in(const timeline&, const timeline& passing,
                                               event_range);

}  // namespace partita::engine
