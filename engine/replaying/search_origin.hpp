#pragma once

#include <map>
#include <optional>
#include <string>

#include <engine/replaying/subject.hpp>
#include <partita/corpus/counterexample.hpp>
#include <partita/faults/plan.hpp>
#include <partita/trials/assertion_counts.hpp>
#include <partita/trials/shrinking.hpp>

/// What a counterexample remembers of the command that found it, so that a later replay checks the
/// same properties and a later shrink has the same limits.
namespace partita::engine {

struct search_origin {
    std::optional<std::string> property{};  ///< the only one that was checked; see --property
    /// The parameters that the user has set. Nullopt: all of the schedule.
    std::optional<parameter_names> fixed_parameters{};
    std::optional<fault_plan> plan{};
    assertion_counts assertions{};                ///< of the trials so far; see lost_checks.hpp
    std::map<std::string, std::string> inputs{};  ///< further ones, which only its source reads
};

/// The origin of the findings of a random search.
[[nodiscard]] search_origin origin_of(const subject&, const fault_plan&);
[[nodiscard]] parameter_names parameters_in(const application_reference&);

/// Adds all but the assertions to the inputs of the counterexample.
void store_origin(const search_origin&, counterexample&);
/// Its replays then try only its neighbours; see search_afresh().
void forget_plan(counterexample&);
/// Inverts store_origin(). What is damaged or was not stored has its default.
[[nodiscard]] search_origin origin_of(const counterexample&);

}  // namespace partita::engine
