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
[[nodiscard]] rc::Gen<std::uint64_t> seed();
/// Requires: some weight is above 0.
[[nodiscard]] rc::Gen<std::size_t> weighted_index(std::vector<std::uint64_t> weights);

/// Within rc::gen::exec, an element of a range that is not empty. rc::gen::elementOf would copy it.
[[nodiscard]] decltype(auto) pick(auto&& items) {
    return *std::next(std::begin(items), *between(0, std::ssize(items) - 1));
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
