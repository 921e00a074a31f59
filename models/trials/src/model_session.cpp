#include "model_session.hpp"

#include <algorithm>

#include <rapidcheck/detail/Results.h>

#include <partita/runtime/random_source.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/text/list.hpp>
#include <partita/trials/argument_source.hpp>

namespace partita {
namespace detail {
namespace {

/// Ends a repetition of a command that has left the recorded calls.
struct other_call {};

/// RapidCheck begins with a line for the file and the position, which any edit would change. The
/// assertion and its values follow.
assertion_failed assertion_in(const rc::detail::CaseResult& result) {
    constexpr std::string_view expansion = "\n\nExpands to:\n";
    std::string text = result.description.substr(result.description.find('\n') + 1);
    std::string assertion = text.substr(0, text.find('\n'));
    if (const std::size_t position = text.find(expansion); position != std::string::npos)
        text.replace(position, expansion.size(), " fails with ");
    std::ranges::replace(text, '\n', ' ');
    return {std::move(assertion), text};
}

}  // namespace

std::optional<assertion_failed> current_assertion() try {
    throw;
} catch (const rc::detail::CaseResult& result) {
    return assertion_in(result);
} catch (...) {
    return std::nullopt;
}

application with_rules(application app, own_generator commands, model_rules rules) {
    const std::string name = "model";
    if (app.script || app.find_command(name) != nullptr)
        throw std::invalid_argument("with_model: " + app.name +
                                    " already has a script or a command 'model'");
    // The model would not know what other commands have done.
    for (command_definition& each : app.commands) each.arguments = {};
    app.commands.push_back(
        {.usage = name + " [COMMAND] DRAW",
         .about = "a command of the rc::state model",
         .run = [](fiber_context&,
                   const command&) { return response::fail("only a trial has a model"); },
         .arguments = own_arguments(std::move(commands), true,
                                    std::make_shared<model_rules>(std::move(rules))),
         .on_node = false,
         .name = name,
         .arguments_most = 2});
    app.clients_most = 1;
    app.workload.clear();
    random_source random(0);
    for (std::size_t index = 0; index < app.commands_most; ++index)
        app.workload.emplace_back(command{{}, name, draw_arguments(app.commands.back(), random)});
    app.workload = with_expected_values(app, {{}, app.workload, {}}).steps;
    return app;
}

model_session::model_session(const command_definition& definition, live_trial& trial,
                             const std::vector<node_id>& nodes)
    : definition_(definition),
      rules_(*definition.arguments.source().rules),
      trial_(trial),
      nodes_(nodes),
      intended_(rules_.initial) {
    states_.push_back(possible_state{intended_});
}

std::optional<drawn_command> model_session::draw(const drawn_command& written) const {
    const auto is_allowed = [this](const drawn_command& it) {
        return rules_.allows(it.object, intended_);
    };
    std::optional<drawn_command> drawn = evaluate(definition_, written, intended_, is_allowed);
    if (!written.command.arguments.empty() && (!drawn || drawn->command != written.command))
        throw bad_argument("'" + to_text(written.command) +
                           "': the generator of the model does not give this command here");
    if (commands_due_ == 0 && written.command.arguments.empty() && written.draw.path.empty() &&
        written.draw.size > rc::kNominalSize / 2 && !(drawn && is_allowed(*drawn)))
        throw bad_argument(
            "the generator of the model gives no valid command for its initial state");
    return drawn;
}

response model_session::take(const std::string& line) {
    if (!next_call_) return response::fail("no command of the model is running");
    if (interruption_) return response::fail("the trial has ended");
    if (forced_ending_ == ending::unjudged) return response::fail("the command has ended");
    const std::size_t index = *next_call_;
    try {
        if (index == calls_.size()) calls_.emplace_back(line, trial_.take(line));
    } catch (...) {
        interruption_ = std::current_exception();
        throw;
    }
    next_call_ = index + 1;
    if (calls_[index].first == line) return calls_[index].second;
    forced_ending_ = ending::unjudged;
    throw other_call{};
}

model_session::ending model_session::attempt(const std::function<void()>& body) {
    using result_type = rc::detail::CaseResult::Type;
    next_call_ = 0;
    ending end = ending::passed;
    try {
        body();
    } catch (const unknown_outcome&) {
        end = ending::unknown;
    } catch (const other_call&) {
        end = ending::unjudged;
    } catch (const no_effect&) {
        end = ending::refused;
    } catch (const rc::detail::CaseResult& result) {
        if (result.type == result_type::Discard)
            end = calls_.empty() ? ending::refused : ending::unjudged;
        if (result.type == result_type::Failure) end = ending::failed;
        if (end == ending::failed && !failure_) failure_ = assertion_in(result);
    } catch (const std::exception& error) {
        end = ending::failed;
        if (!failure_) failure_.emplace("exception", std::string("exception: ") + error.what());
    } catch (...) {
        next_call_.reset();
        throw;
    }
    if (interruption_) std::rethrow_exception(interruption_);
    return std::exchange(forced_ending_, std::nullopt).value_or(end);
}

void model_session::add_state(possible_state state) {
    const auto covers = [&](const possible_state& it) {
        return rules_.equal(it.model, state.model) &&
               std::ranges::includes(it.pending, state.pending);
    };
    if (std::ranges::none_of(states_, covers)) states_.push_back(std::move(state));
}

void model_session::add_late_effects() {
    constexpr std::size_t states_max = 1'000;
    // NOLINTNEXTLINE(modernize-loop-convert): the list grows
    for (std::size_t index = 0; index < states_.size(); ++index) {
        const possible_state origin = states_[index];
        for (const std::size_t late : origin.pending) {
            if (!rules_.allows(commands_[late], origin.model)) continue;
            possible_state next = origin;
            std::erase(next.pending, late);
            rules_.apply(commands_[late], next.model);
            add_state(std::move(next));
        }
        if (states_.size() > states_max) states_.clear();
    }
}

void model_session::run_in_each_state(const drawn_command& drawn) {
    const std::any old_system = system_;
    const std::size_t count = states_.size();
    std::size_t calls_min = SIZE_MAX;
    commands_.push_back(drawn.object);
    for (possible_state& state : std::exchange(states_, {})) {
        std::any system = count == 1 ? old_system : rules_.copy(old_system);
        const ending end = attempt([&] { rules_.run(drawn.object, state.model, system); });
        const std::size_t calls = std::exchange(next_call_, std::nullopt).value();
        if (end == ending::failed) continue;
        if (end == ending::unjudged) return states_.clear();
        calls_min = std::min(calls_min, calls);
        has_passed_ = has_passed_ || end == ending::passed;
        if (end == ending::passed) rules_.apply(drawn.object, state.model);
        if (end == ending::unknown) state.pending.push_back(commands_.size() - 1);
        system_ = std::move(system);
        add_state(std::move(state));
    }
    if (states_.empty()) {
        const std::string others =
            count == 1 ? "" : "; no other state that the unknown outcomes allow passes either";
        throw assertion_failed(failure_.value().kind, joined(drawn.command.arguments, " ") + ": " +
                                                          failure_->what() + others);
    }
    // A state does not know the effect of a call that only another state has made.
    if (calls_min < calls_.size()) states_.clear();
}

bool model_session::run(const drawn_command& drawn) {
    if (!rules_.allows(drawn.object, intended_)) return true;
    ++commands_due_;
    rules_.apply(drawn.object, intended_);
    if (!system_.has_value() && !is_lost()) {
        calls_.clear();
        const ending end = attempt([this] { system_ = rules_.connect(client_); });
        next_call_.reset();
        if (end == ending::failed) throw assertion_failed(failure_.value());
        if (!system_.has_value()) return false;
    }
    calls_.clear();
    failure_.reset();
    const std::vector<possible_state> earlier = states_;
    add_late_effects();
    if (is_lost()) return false;
    const auto allows = [&](const possible_state& it) {
        return rules_.allows(drawn.object, it.model);
    };
    if (std::ranges::all_of(states_, allows)) {
        run_in_each_state(drawn);
        return !is_lost();
    }
    const bool is_forbidden = std::ranges::none_of(states_, allows);
    states_ = earlier;
    return is_forbidden;
}

}  // namespace detail

response model_client::send(const command& request) const {
    return session_->take(to_text(request));
}

response model_client::require_outcome(response reply) const {
    if (reply.kind != response_kind::unknown) return reply;
    if (!session_->forced_ending_)
        session_->forced_ending_ = detail::model_session::ending::unknown;
    throw unknown_outcome{};
}

void model_client::wait(duration time) const {
    (void)session_->take(to_text(step{wait_step{time}}));
}

const std::vector<node_id>& model_client::nodes() const { return session_->nodes_; }

}  // namespace partita
