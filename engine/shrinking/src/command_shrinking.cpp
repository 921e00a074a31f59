#include "command_shrinking.hpp"

#include <algorithm>
#include <utility>

#include <partita/trials/reducer.hpp>
#include <partita/trials/sampling.hpp>

namespace partita::detail {
namespace {

bool has_command_with_precondition(const application& app, const schedule& input) {
    return std::ranges::any_of(input.steps, [&](const step& it) {
        const auto* const request = std::get_if<command>(&it);
        return request != nullptr && app.find_command(request->name)->precondition;
    });
}

}  // namespace

void enforce_preconditions(shrink_state& state) {
    schedule candidate = state.result.smallest;
    if (has_preconditions(state.app) &&
        candidate.application.parameters.emplace(preconditions_parameter, "on").second)
        reducer(state.result, state.trials).try_candidate(std::move(candidate));
}

void tidy_commands(shrink_state& state) {
    schedule& failing = state.result.smallest;
    if (!check_schedule(state.app, failing)) return;
    if (has_preconditions(state.app) && !has_command_with_precondition(state.app, failing))
        failing.application.parameters.erase(std::string(preconditions_parameter));
}

}  // namespace partita::detail
