// The steps of a trial that depend on its model.

#include <algorithm>
#include <utility>

#include <partita/schedules/excuses.hpp>

#include "driver.hpp"

namespace partita::detail {

/// A command in the background may or may not take effect before this one.
bool driver::is_allowed(const command_definition& definition, const command& request) const {
    if (!definition.precondition) return true;
    if (!definition.precondition(state_, request)) return false;
    if (background_.empty()) return true;
    std::any state = state_;
    return std::ranges::all_of(background_, [&](const open_command& it) {
        if (const auto& next_state = it.prepared->definition->next_state)
            next_state(state, it.prepared->command, response::ok());
        return definition.precondition(state, request);
    });
}

bool driver::run_drawn(const prepared_command& written) try {
    const command_definition& definition = *written.definition;
    if (is_model_command(definition)) return run_model_command(written);
    const auto prepared = [this](const drawn_command& it) {
        result<prepared_step> line = prepare(schedule_, it.command);
        if (!line) throw bad_argument(line.error().message);
        return std::move(*line);
    };
    const auto allows = [&](const drawn_command& it) {
        (void)prepared(it);  // a precondition relies on the number of arguments
        return is_allowed(definition, it.command);
    };
    const auto drawn =
        evaluate(definition, {written.command, written.draw.value()}, state_, allows);
    if (!drawn) return true;
    output.drawn_arguments[step_] = drawn->written_arguments();
    return !allows(*drawn) || execute(scripted_steps_.emplace_back(prepared(*drawn)));
} catch (const bad_argument& error) {
    set_verdict(verdict::inconclusive, {"schedule", "bad argument", error.what()});
    return false;
}

bool driver::run_model_command(const prepared_command& written) {
    live_trial& trial = *this;
    if (!model_)
        model_ = std::make_unique<model_session>(*written.definition, trial, schedule_.nodes);
    const auto drawn = model_->draw({written.command, written.draw.value()});
    if (!drawn) return true;
    output.drawn_arguments[step_] = drawn->written_arguments();
    const bool was_lost = model_->is_lost();
    is_within_step_ = true;
    try {
        model_->run(*drawn);
    } catch (const assertion_failed&) {
        if (!output.violation && !output.history.empty()) {
            output.decided = output.history.back().responded_position;
            output.citation.subject = output.history.back().invoked_position;
        }
        throw;
    }
    is_within_step_ = false;
    if (was_lost || !model_->is_lost()) return !output.violation;
    if (schedule_.refused.contains(excuse::uncertain_model)) {
        set_verdict(verdict::inconclusive,
                    {"bounds", "uncertain model",
                     std::string(excuse_row_of(excuse::uncertain_model).sentence)});
    } else {
        output.excuses.push_back({excuse::uncertain_model});
    }
    return !output.violation;
}

}  // namespace partita::detail
