#include "usual_parameters.hpp"

#include <string>
#include <utility>
#include <vector>

#include <partita/trials/reducer.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita::detail {

void restore_usual_parameters(const application& app, shrink_outcome& result, runner& trials,
                              const parameter_names& fixed) {
    if (!result.report.violation) return;
    std::vector<std::string> names{
        std::string(first_start_parameter),  std::string(late_seed_parameter),
        std::string(setup_sync_parameter),   std::string(aged_updates_parameter),
        std::string(aged_minutes_parameter), std::string(adapter_start_parameter)};
    if (result.smallest.application.parameters.contains(std::string(test_parameter)))
        names.emplace_back(date_parameter);
    // Otherwise a program whose fix is to exit at the error would still fail the replay.
    if (!injects_disk_errors(result.smallest)) names.emplace_back(disk_exits_parameter);
    for (const auto& [name, values] : app.varied_values) names.push_back(name);
    for (const std::string& name : names) {
        schedule candidate = result.smallest;
        if (fixed.contains(name) || candidate.application.parameters.erase(name) == 0) continue;
        reducer(result, trials).try_candidate(std::move(candidate), site_rule::as_before);
    }
}

}  // namespace partita::detail
