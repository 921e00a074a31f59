#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <partita/processes/process_actor.hpp>
#include <partita/runtime/thread_site_port.hpp>

#include "../../protocol/thread_records.hpp"
#include "code_file.hpp"

/// Chooses the instructions that get breakpoints in a trial.
namespace partita::detail {

/// What a trial needs to see of its program.
struct point_needs {
    survey_depth depth = survey_depth::none;
    std::map<std::string, std::uint32_t> places;  ///< the chosen ones, with their numbers
    std::optional<stall_odds> odds;
};

/// In ascending order. `file` is null for generated code.
[[nodiscard]] std::vector<protocol::code_point> watched_points(const code_file* file,
                                                               const point_needs&,
                                                               const std::vector<loop_site>&);

}  // namespace partita::detail
