#pragma once

#include <vector>

#include <partita/processes/process_actor.hpp>
#include <partita/trials/application.hpp>

/// The parameters that only a single program has.
namespace partita::detail {

[[nodiscard]] std::vector<parameter> test_parameters();
void apply_test_settings(const settings&, program&);

}  // namespace partita::detail
