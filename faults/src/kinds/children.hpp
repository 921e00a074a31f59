#pragma once

#include <partita/faults/generators.hpp>
#include <partita/runtime/child_port.hpp>
#include <partita/text/number.hpp>

#include "programs.hpp"

/// What the faults of a single process share.
namespace partita {

inline constexpr own_word child_word{.shown = "[N|NAME]",
                                     .expected = "a number from 1, or the name of a process",
                                     .example = "2",
                                     .fits = [](std::string_view word) {
                                         const auto rank = parse_number(word);
                                         return rank ? *rank != 0 && *rank <= UINT32_MAX
                                                     : !word.empty();
                                     }};

[[nodiscard]] inline child_choice child_named(const std::string& word) {
    if (const auto rank = parse_number<std::uint32_t>(word, 1, UINT32_MAX)) return {.rank = *rank};
    return {.name = word};
}

[[nodiscard]] inline bool fits_children(const fault_arguments&, const passing& context) {
    const auto* const children = dynamic_cast<const child_port*>(context.machine);
    return children != nullptr && context.machine->is_running() && children->has_children();
}

[[nodiscard]] inline bool suits_children(const moment& place) {
    return place.has_children && suits_every_moment(place);
}

/// A step for one of the first few, or for the one that has run last.
[[nodiscard]] inline fault_step child_step(const placement_draw& draw) {
    constexpr std::uint64_t ranks = 8;
    fault_step line = node_step(draw.kind, draw.place.node);
    if (*gen::coin()) line.arguments.push_back(std::to_string(*gen::between(1, ranks)));
    return line;
}

}  // namespace partita
