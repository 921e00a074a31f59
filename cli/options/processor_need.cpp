#include <cli/options/processor_need.hpp>

#include <algorithm>

#include <partita/trials/stalls.hpp>

namespace partita::cli {

std::optional<std::string> processor_need(
    const application& app, const schedule& input, const trial_report& report,
    const std::function<outcome(const schedule&)>& run_trial) {
    const std::string name(processors_parameter);
    const std::string several = "4";
    // The author of a cluster file has chosen its machines.
    if (report.verdict == verdict::holds || app.file || fault_count(input) != 0 ||
        std::ranges::count(app.parameters, name, &parameter::name) == 0)
        return std::nullopt;
    schedule variant = input;
    if (!variant.application.parameters.emplace(name, several).second ||
        run_trial(variant).verdict != verdict::holds)
        return std::nullopt;
    return "this failure depends on the default of one processor: the trial holds with --set " +
           name + "=" + several;
}

}  // namespace partita::cli
