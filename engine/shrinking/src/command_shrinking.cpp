#include "command_shrinking.hpp"

#include <algorithm>
#include <utility>

#include <engine/editing/schedule_parts.hpp>
#include <partita/trials/drawn_arguments.hpp>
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

class draw_shrinker {
   public:
    explicit draw_shrinker(shrink_state& state) : state_(state), failure_(state.result) {}

    /// Returns whether the failure has become smaller.
    bool run() {
        bool has_shrunk = false;
        for (std::size_t index = 0; index < failure_.smallest.steps.size(); ++index) {
            while (draw_at(index) && (remove(index) || shrink_value(index))) has_shrunk = true;
        }
        return has_shrunk;
    }
    [[nodiscard]] bool has_budget() const {
        return trials_ < state_.steps.trials_max && work_ < state_.steps.work_max;
    }

   private:
    [[nodiscard]] std::optional<argument_draw> draw_at(std::size_t index) const {
        const std::vector<step>& steps = failure_.smallest.steps;
        return index < steps.size() ? draw_in(state_.app, steps[index]) : std::nullopt;
    }

    bool try_candidate(schedule candidate) {
        if (!has_budget()) return false;
        last_ = state_.trials.run_one({&candidate, {}, wanted::sites});
        ++trials_;
        work_ += last_.work;
        if (!fails_alike(last_, failure_.report)) return false;
        failure_.smallest = with_named_events(std::move(candidate), last_);
        failure_.report = last_;
        return true;
    }

    /// Unlike in other passes, the later commands follow the model to other values.
    bool remove(std::size_t index) {
        schedule candidate = with_open_values(state_.app, failure_.smallest, index);
        candidate.steps.erase(iterator_at(candidate.steps, index));
        return try_candidate(std::move(candidate));
    }

    bool shrink_value(std::size_t line) {
        // A shrink that RC_PRE discards has no value either, but others may follow it.
        constexpr std::size_t gap_max = 4;
        if (draw_at(line).value().path.size() == shrink_depth_max) return false;
        for (std::size_t index = 0, gap = 0;
             index < shrink_width_max && gap < gap_max && has_budget(); ++index) {
            if (try_candidate(with_shrunk_draw(state_.app, failure_.smallest, {line, index})))
                return true;
            gap = last_.drawn_arguments.contains(line) ? 0 : gap + 1;
        }
        return false;
    }

    shrink_state& state_;
    shrink_outcome& failure_;
    trial_report last_;
    std::size_t trials_ = 0;
    std::uint64_t work_ = 0;
};

}  // namespace

void enforce_preconditions(shrink_state& state) {
    schedule candidate = state.result.smallest;
    if (has_preconditions(state.app) &&
        candidate.application.parameters.emplace(preconditions_parameter, "on").second)
        reducer(state.result, state.trials).try_candidate(std::move(candidate));
}

void shrink_draws(shrink_state& state) {
    if (std::ranges::none_of(state.app.commands, has_own_generator)) return;
    shrink_outcome& failure = state.result;
    draw_shrinker draws(state);
    while (draws.run()) failure = shrink(failure.smallest, state.trials, state.steps);
    failure.minimal = failure.minimal && draws.has_budget();
    // A trial that ends its process reports no values.
    schedule named = failure.report.lost ? with_expected_values(state.app, failure.smallest)
                                         : with_named_events(failure.smallest, failure.report);
    // A value that does not depend on the model needed its draw only to shrink.
    for (step& each : named.steps) {
        if (!draw_in(state.app, each)) continue;
        auto& request = std::get<command>(each);
        if (!uses_model(state.app.find_command(request.name)->arguments))
            request.arguments.pop_back();
    }
    reducer(failure, state.trials).try_candidate(std::move(named));
}

void tidy_commands(shrink_state& state) {
    schedule& failing = state.result.smallest;
    if (!check_schedule(state.app, failing)) return;
    if (has_preconditions(state.app) && !has_command_with_precondition(state.app, failing))
        failing.application.parameters.erase(std::string(preconditions_parameter));
}

}  // namespace partita::detail
