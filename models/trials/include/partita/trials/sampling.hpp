#pragma once

#include <string>
#include <vector>

#include <partita/runtime/random_source.hpp>
#include <partita/trials/application.hpp>

/// Values from the generators of an application, for the searches.
namespace partita::detail {

/// With the value `on`, a trial skips each command whose precondition fails. Written schedules run
/// all their commands, so only searches and shrinks set it.
inline constexpr std::string_view preconditions_parameter = "preconditions";
/// Whether the application has that parameter.
[[nodiscard]] bool has_preconditions(const application&);

[[nodiscard]] std::vector<std::string> draw_arguments(const argument_generator&, random_source&);

/// Returns distinct instances of the custom faults that have generators, with a placeholder for the
/// node. Draws up to 200 times per fault and keeps at most 16 instances.
[[nodiscard]] std::vector<fault_step> sample_custom_faults(const application&);

}  // namespace partita::detail
