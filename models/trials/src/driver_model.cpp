// The steps of a trial that depend on its model.

#include <algorithm>
#include <set>
#include <utility>

#include <partita/schedules/codec.hpp>
#include <partita/schedules/excuses.hpp>

#include "driver.hpp"

namespace partita::detail {

namespace {

bool is_conditional(const prepared_command& request) {
    return request.definition->precondition || request.model_draw;
}

bool holds_in(const std::any& state, const prepared_command& request) {
    const command_definition& definition = *request.definition;
    if (request.model_draw)
        return has_values_in(definition, request.command, *request.model_draw, state);
    return !definition.precondition || definition.precondition(state, request.command);
}

std::any after_success(std::any state, const prepared_command& request) {
    if (request.definition->next_state)
        request.definition->next_state(state, request.command, response::ok());
    return state;
}

}  // namespace

/// Each command in the background may take effect before this one, after it, or never.
bool driver::is_allowed(const prepared_command& request) const {
    constexpr std::size_t states_max = 256;
    if (!request.model_draw && !holds_in(state_, request)) return false;
    if (background_.empty()) return true;
    try {
        std::vector<std::any> states(is_conditional(request) ? 1 : 0, state_);
        for (const open_command& each : background_) {
            const prepared_command& other = *each.prepared;
            if (is_conditional(other) && request.definition->next_state &&
                !holds_in(after_success(state_, request), other))
                return false;
            if (!other.definition->next_state) continue;
            for (std::size_t index = states.size(); index-- > 0;) {
                states.push_back(after_success(states[index], other));
                if (states.size() > states_max || !holds_in(states.back(), request)) return false;
            }
        }
    } catch (const std::exception&) {
        return false;  // the model needs the real responses
    }
    return true;
}

bool driver::run_drawn(const prepared_command& written) try {
    const command_definition& definition = *written.definition;
    if (is_model_command(definition)) return run_model_command(written);
    // This also checks the number of arguments, on which a precondition relies.
    const auto prepared = [&](const drawn_command& it) {
        result<prepared_step> line = prepare(schedule_, it.command);
        if (!line) throw bad_argument(line.error().message);
        auto& request = std::get<prepared_command>(*line);
        if (uses_model(definition.arguments) && !definition.precondition)
            request.model_draw = it.draw;
        return std::move(request);
    };
    // Many draws give the same values, and a refusal can take hundreds of further draws.
    std::set<std::vector<std::string>> refused;
    const auto allows = [&](const drawn_command& it) {
        if (!refused.contains(it.command.arguments) && is_allowed(prepared(it))) return true;
        refused.insert(it.command.arguments);
        return false;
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

/// A client that retries until it succeeds would keep the step that ends a fault from running. Call
/// before each step of a model's command. Only a success that is new for that command is progress.
bool driver::bound_retries() {
    constexpr std::size_t steps_min = 16;     // fewer may only have waited for long
    constexpr std::size_t steps_max = 1'000;  // a call may take no time
    if (!retries_ || !is_within_step_) return true;
    retry_watch& watch = *retries_;
    const partita::history& calls = output.history;
    if (calls.size() <= watch.first_call) {
        if (++watch.steps < steps_max) return true;
        set_verdict(verdict::inconclusive,
                    {"bounds", "command bound", "a command of the model only waits"});
        return false;
    }
    const operation& last = calls.back();
    const bool is_success = last.response.kind == response_kind::ok;
    if (is_success && watch.successes.emplace(to_text(last.command), last.response.value).second) {
        watch.first_call = calls.size();
        watch.steps = 0;
        return true;
    }
    // A command may watch a value on purpose, for any time.
    const bool is_overdue = ++watch.steps >= steps_min && !is_success &&
                            last.responded - calls[watch.first_call].invoked >
                                schedule_.application->bounds.command_max;
    if (!is_overdue && watch.steps < steps_max) return true;
    if (!std::exchange(watch.has_ended_faults, true)) {
        watch.first_call = calls.size();
        watch.steps = 0;
        end_faults();
        return true;
    }
    const std::string text = "a command of the model keeps repeating '" + to_text(last.command) +
                             "' after all faults have ended";
    if (const property* const duty =
            is_overdue ? find_property(property::sort::responses) : nullptr) {
        set_verdict(verdict::violated, {duty->name, "no response", text});
    } else {
        set_verdict(verdict::inconclusive, {"bounds", "command bound", text});
    }
    return false;
}

bool driver::run_model_command(const prepared_command& written) {
    live_trial& trial = *this;
    if (!model_)
        model_ = std::make_unique<model_session>(*written.definition, trial, schedule_.nodes);
    const auto drawn = model_->draw({written.command, written.draw.value()});
    if (!drawn) return true;
    output.drawn_arguments[step_] = drawn->written_arguments();
    bool is_certain = true;
    retries_ = retry_watch{output.history.size()};
    is_within_step_ = true;
    try {
        is_certain = model_->run(*drawn);
    } catch (const assertion_failed&) {
        if (!output.violation && !output.history.empty()) {
            output.decided = output.history.back().responded_position;
            output.citation.subject = output.history.back().invoked_position;
        }
        throw;
    }
    is_within_step_ = false;
    if (std::exchange(retries_, std::nullopt).value().has_ended_faults && control() != nullptr)
        control()->allow_deviations(true);
    if (!disturbed_ && model_->is_idle_after(schedule_.application->commands_most))
        set_verdict(
            verdict::inconclusive,
            {"bounds", "idle model", "no command of the model succeeds, even without a fault"});
    if (is_certain) return !output.violation;
    if (schedule_.refused.contains(excuse::uncertain_model)) {
        set_verdict(verdict::inconclusive,
                    {"bounds", "uncertain model",
                     "unknown outcomes kept a command of the model from being checked"});
    } else if (output.excuses.empty()) {
        output.excuses.push_back({excuse::uncertain_model});
    }
    return !output.violation;
}

}  // namespace partita::detail
