#include <engine/replaying/default_need.hpp>

#include <algorithm>

#include <partita/trials/stalls.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/test_parameters.hpp>

namespace partita::engine {

std::optional<std::string> default_need(const application& app, const schedule& input,
                                        const trial_report& report,
                                        const std::function<outcome(const schedule&)>& run_trial) {
    const auto holds_with = [&](std::string_view name, const std::string& value) {
        schedule variant = input;
        variant.application.parameters[std::string(name)] = value;
        return report.verdict != verdict::holds &&
               std::ranges::count(app.parameters, name, &parameter::name) != 0 &&
               run_trial(variant).verdict == verdict::holds;
    };
    const auto& settings = input.application.parameters;
    const auto loops = std::ranges::find(app.parameters, loop_search_parameter, &parameter::name);
    if (loops != app.parameters.end() && loops->usual == "late" && fault_count(input) == 0 &&
        !settings.contains(loops->name) && holds_with(loops->name, "early")) {
        return "this failure needs a long computation to take no time: the trial holds with "
               "--set " +
               loops->name + "=early, which pauses it";
    }
    // The author of a cluster file has chosen its machines.
    if (!app.file && fault_count(input) == 0 &&
        !settings.contains(std::string(processors_parameter)) &&
        holds_with(processors_parameter, "4")) {
        return "this failure depends on the default of one processor: the trial holds with --set " +
               std::string(processors_parameter) + "=4";
    }
    if (!partita::detail::injects_disk_errors(input)) return std::nullopt;
    const std::string name(partita::detail::disk_exits_parameter);
    if (!settings.contains(name) && holds_with(name, "restart")) {
        return "the trial holds if a server may exit or need a restart after a disk error: --set " +
               name + "=restart";
    }
    if (settings.contains(name) && settings.at(name) == "restart" && holds_with(name, "fail")) {
        return "this failure needs a restart: Partita stops and starts a server that has met a "
               "disk "
               "error. Without that, the trial holds: --set " +
               name + "=fail";
    }
    return std::nullopt;
}

}  // namespace partita::engine
