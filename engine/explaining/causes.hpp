#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include <engine/explaining/timeline.hpp>

/// Selects the events that explain a violation. A checker cites its operations as data. Another
/// property may return only text, in which the commands, nodes and words of notes are looked up.
namespace partita::engine {

/// Returns the property's explanation without the values that could be taken for its own phrases.
[[nodiscard]] std::string explanation_of(const timeline&, const outcome&);

/// Returns the indices of the operations that the violation cites, in its order, or else that of
/// citation::subject.
[[nodiscard]] std::vector<std::size_t> named_operations(const timeline&, const outcome&);

/// Sets `named`, `compared` and `past`. If the property holds, all events are `past`.
void mark_causal_past(timeline&, const outcome&);

/// Adds a first difference to the causal past. If it is a lost message that no later event depends
/// on, all messages from the causal past that were lost are added.
void mark_difference(timeline&, std::size_t event);

/// Where a neighbouring run leaves the original one. Each member is an event, or 0.
struct run_difference {
    std::size_t original = 0;   ///< the first event that the neighbour lacks
    std::size_t neighbour = 0;  ///< what happens on that node instead
    std::size_t result = 0;     ///< a response or note of the neighbour that the original lacks
};
[[nodiscard]] run_difference difference_of(const timeline& original, const timeline& neighbour,
                                           std::string_view explanation);

inline constexpr std::size_t chain_events_max = 15;
/// Returns at most that many events in order: of the causal past, responses and compared notes.
/// Prefers those from `first_difference` on, and those that the `passing` run lacks, which may be
/// empty.
[[nodiscard]] std::vector<std::size_t> chain_of(const timeline&, const timeline& passing,
                                                std::size_t first_difference);

}  // namespace partita::engine
