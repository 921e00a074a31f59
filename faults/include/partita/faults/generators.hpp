#pragma once

#include <cstdint>
#include <iterator>
#include <vector>

#include <rapidcheck/Gen.h>
#include <rapidcheck/gen/Exec.h>

#include <partita/faults/placement.hpp>

/// The RapidCheck generators from which faults and trials are composed. Ranges include both limits,
/// and do not depend on RapidCheck's size. Compilers evaluate arguments and operands in different
/// orders, so an expression may apply `*` to only one of them.
namespace partita::gen {

[[nodiscard]] rc::Gen<std::int64_t> between(std::int64_t low, std::int64_t high);
/// Each doubling is equally likely. Requires: `low` > 0.
[[nodiscard]] rc::Gen<std::int64_t> magnitude(std::int64_t low, std::int64_t high);
/// Whole milliseconds, at least one.
[[nodiscard]] rc::Gen<duration> between(duration low, duration high);
[[nodiscard]] rc::Gen<duration> magnitude(duration low, duration high);
[[nodiscard]] rc::Gen<bool> one_in(std::int64_t count);
[[nodiscard]] rc::Gen<bool> coin();
/// One in three: for an alternative that finds less than the usual way, but finds other things.
[[nodiscard]] rc::Gen<bool> seldom();
/// From 0 to `count` - 1. Requires: `count` > 0.
[[nodiscard]] rc::Gen<std::uint64_t> below(std::uint64_t count);
[[nodiscard]] rc::Gen<std::uint64_t> seed();
/// Requires: some weight is above 0.
[[nodiscard]] rc::Gen<std::size_t> weighted_index(std::vector<std::uint64_t> weights);

/// Within rc::gen::exec, an element of a range that is not empty. rc::gen::elementOf would copy it.
[[nodiscard]] decltype(auto) pick(auto&& items) {
    return *std::next(std::begin(items), *between(0, std::ssize(items) - 1));
}

/// Within rc::gen::exec. Requires: some item has a weight above 0.
[[nodiscard]] decltype(auto) pick(auto&& items, const auto& weight_of) {
    std::vector<std::uint64_t> weights;
    weights.reserve(std::size(items));
    for (const auto& each : items) weights.push_back(weight_of(each));
    return *std::next(std::begin(items),
                      static_cast<std::ptrdiff_t>(*weighted_index(std::move(weights))));
}

/// Within rc::gen::exec.
void shuffle(auto& items) {
    for (std::size_t left = items.size(); left > 1; --left)
        std::swap(items[left - 1], items[*below(left)]);
}

/// Calls `draw` once within rc::gen::exec. Common headers pass a seed in place of a generator, so
/// that they need not include RapidCheck.
[[nodiscard]] auto sample(std::uint64_t seed, const auto& draw) {
    return rc::gen::exec([&draw] { return draw(); })(rc::Random(seed), rc::kNominalSize).value();
}

/// For fault_placement::generator.
[[nodiscard]] rc::Gen<placed_fault> fault_by(placed_fault (*place)(const placement_draw&),
                                             const placement_draw&);
template <placed_fault (*place)(const placement_draw&)>
[[nodiscard]] rc::Gen<placed_fault> fault_by(const placement_draw& draw) {
    return fault_by(place, draw);
}

/// The actions of the kind that the plan allows, with a time or a count of 0 where that is free.
[[nodiscard]] std::vector<site_action> drawn_actions(fault_kind, const site_offer&);
/// The site that the action has at the moment. Empty if it has none.
[[nodiscard]] std::string_view site_for(const site_action&, const moment&);
/// One of those actions at the moment. Requires: one has a site there.
[[nodiscard]] rc::Gen<placed_fault> action_among(std::span<const site_action>,
                                                 const placement_draw&);
/// A step of the kind. Requires: fault_row::draw gives one.
[[nodiscard]] rc::Gen<placed_fault> any_step(const placement_draw&);

}  // namespace partita::gen
