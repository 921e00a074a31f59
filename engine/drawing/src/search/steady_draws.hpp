#pragma once

#include <cstdint>
#include <vector>

#include <partita/faults/generators.hpp>

/// Draws that what a search has learned seldom changes. A seed then gives mostly the same trials
/// for two builds of a system, even if a bug has cut some trials of one short.
namespace partita::detail {

struct candidate {
    std::uint64_t name;  ///< a digest that is the same in other searches, and that no rival has
    std::uint64_t weight;
};

/// Has the odds of gen::weighted_index. But other candidates, in any order, change the result only
/// by winning. Requires: some weight is above 0.
[[nodiscard]] rc::Gen<std::size_t> steady_index(std::vector<candidate>);

/// As gen::sample, for a function without a result.
void draw_with(std::uint64_t seed, const auto& draw) {
    (void)gen::sample(seed, [&draw] {
        draw();
        return true;
    });
}

/// Calls `draw` with random numbers of its own, so that no later draw depends on how many it takes.
/// Call within rc::gen::exec.
void draw_apart(const auto& draw) { draw_with(*gen::seed(), draw); }

}  // namespace partita::detail
