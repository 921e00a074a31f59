#include "driver.hpp"

#include <algorithm>
#include <exception>
#include <utility>

#include <partita/runtime/coverage.hpp>
#include <partita/runtime/node.hpp>
#include <partita/schedules/codec.hpp>
#include <partita/sim/progress.hpp>
#include <partita/trials/gap_rule.hpp>
#include <partita/trials/supervision.hpp>

#include "trial_judge.hpp"

namespace partita {
namespace detail {
namespace {

bool passes_time(const prepared_step& each) {
    const auto* const request = std::get_if<prepared_command>(&each);
    return request != nullptr ? request->definition->effect == command_effect::time
                              : std::holds_alternative<wait_step>(each);
}

/// Unwinds a script whose trial has its verdict.
struct trial_decided {};

void unwind_unless(bool can_continue) {
    if (!can_continue) throw trial_decided{};
}

/// Parses one line of a script. Throws std::invalid_argument.
prepared_step parse_step(const prepared_schedule& schedule, const std::string& line) {
    const auto script = parse_schedule("app " + schedule.application->name + "\n" + line, "script");
    if (!script) {
        constexpr std::string_view prefix = "script:2:";  // followed by the column
        std::string reason = script.error().message;
        if (reason.starts_with(prefix)) reason.replace(0, prefix.size(), "column ");
        throw std::invalid_argument("'" + line + "': " + reason);
    }
    if (script->steps.size() != 1 || !script->deviations.empty())
        throw std::invalid_argument("'" + line + "': expected one step");
    auto next = prepare(schedule, script->steps.front());
    if (!next) throw std::invalid_argument(next.error().message);
    return std::move(*next);
}

bool has_disturbing_step(const prepared_schedule& schedule) {
    return std::ranges::any_of(schedule.steps, [](const prepared_step& each) {
        const auto* const request = std::get_if<prepared_command>(&each);
        return std::holds_alternative<read_fault>(each) ||
               (request != nullptr && request->definition->disturbs);
    });
}

}  // namespace

driver::driver(const prepared_schedule& schedule, venue& target, bool disturbed)
    : schedule_(schedule),
      venue_(target),
      state_(schedule.application->initial_state),
      disturbed_(disturbed || has_disturbing_step(schedule)) {}

void driver::read_schedule_again() {
    disturbed_ = !schedule_.decisions.empty() || has_disturbing_step(schedule_);
}

/// Only the first verdict is kept.
void driver::set_verdict(partita::verdict verdict, partita::violation failure) {
    if (output.violation) return;
    output.verdict = verdict;
    output.violation = std::move(failure);
}

bool driver::ended() {
    auto end = venue_.end();
    if (!end) return false;
    set_verdict(end->verdict, std::move(end->violation));
    return true;
}

void driver::guard(const std::function<void()>& body) {
    try {
        body();
    } catch (const trial_decided&) {
    } catch (const assertion_failed& failure) {
        set_verdict(verdict::violated, {"assertions", failure.kind, failure.what()});
    } catch (const unusable_output& error) {
        set_verdict(verdict::inconclusive,
                    {std::string(output_property), "unusable history", error.what()});
    } catch (const bound_reached& bound) {
        trial_end end = schedule_.system.judge->at_bound(bound.which, venue_);
        set_verdict(end.verdict, std::move(end.violation));
    } catch (const std::exception& error) {
        set_verdict(verdict::violated, {"no failures", "exception", error.what()});
    } catch (...) {
        if (const auto failure = current_assertion())
            set_verdict(verdict::violated, {"assertions", failure->kind, failure->what()});
        set_verdict(verdict::violated, {"no failures", "exception", "not a std::exception"});
    }
}

void driver::set_up() {
    if (!schedule_.application->prologue) return;
    is_in_prologue_ = true;
    schedule_.application->prologue(*this, schedule_.settings);
    is_in_prologue_ = false;
    if (trial_control* const simulation = control()) simulation->allow_deviations(true);
}

void driver::run_epilogue() {
    const application& app = *schedule_.application;
    if (app.epilogue && !std::exchange(has_run_epilogue_, true))
        app.epilogue(*this, schedule_.settings);
}

/// Final clients must meet no fault, so a step that starts them runs the whole epilogue early.
bool driver::take_written(const prepared_step& each) {
    const auto* const request = std::get_if<prepared_command>(&each);
    if (request != nullptr && request->draw) return run_drawn(*request);
    if (request != nullptr && schedule_.checks_preconditions && !is_allowed(*request)) return true;
    if (request == nullptr || request->definition->effect != command_effect::epilogue)
        return execute(each);
    is_within_step_ = true;
    run_epilogue();
    is_within_step_ = false;
    const bool has_started = std::ranges::count(output.history, step_, &operation::step) != 0;
    return has_started || execute(each);
}

duration driver::schedule_time() {
    return waited_ + (wait_start_ ? control()->now() - *wait_start_ : duration{0});
}

void driver::mark_time(bool begins_wait) {
    if (!times_steps && schedule_.windows.empty()) return;
    const time_point now = control()->now();
    if (times_steps) step_times.push_back(now.time_since_epoch());
    waited_ = std::max(schedule_time(), duration{0});
    wait_start_ = begins_wait ? std::optional(now) : std::nullopt;
}

const property* driver::find_property(property::sort kind) const {
    for (const property& each : schedule_.application->properties) {
        if (each.kind == kind && (!each.usual || each.usual(schedule_.settings))) return &each;
    }
    return nullptr;
}

bool driver::has_phases() const {
    const application& app = *schedule_.application;
    return app.prologue || app.epilogue || std::ranges::any_of(app.commands, is_model_command) ||
           std::ranges::any_of(app.properties, [](const property& it) {
               return it.kind != property::sort::safety;
           });
}

/// No system can promise progress while nodes are down or messages are lost.
void driver::end_faults() {
    if (trial_control* const simulation = control()) simulation->allow_deviations(false);
    unwind_unless(execute(parse_fault(fault_step{"resolve_all", {}}).value()));
}

bool driver::settle_and_check() {
    const std::span<const property> properties = schedule_.application->properties;
    venue_.settle();
    if (find_property(property::sort::eventual) != nullptr) {
        // A restart may repair what violates safety. Real nodes report their traces only once.
        if (ended() || (control() != nullptr && !is_recorded && !check(properties, false)))
            return false;
        end_faults();
        venue_.settle();
        has_recovered_ = true;
    }
    if (ended() || !check(properties, false)) return false;
    return !await_late_messages || !await_late_messages() || (!ended() && check(properties, false));
}

std::optional<operation> driver::finish(const open_command& open) {
    std::optional<operation> record = venue_.finish(open.handle);
    if (record || find_property(property::sort::responses) == nullptr || ended()) return record;
    end_faults();
    record = venue_.finish(open.handle);
    if (record && control() != nullptr) control()->allow_deviations(true);
    return record;
}

void driver::run() {
    const trial_judge& judge = *schedule_.system.judge;
    guard([&] {
        set_up();
        for (step_ = 0; step_ < schedule_.steps.size(); ++step_) {
            if (has_ended_steps_) continue;
            if (ended() || !finish_background(false)) return;
            if (marks_steps) output.step_starts.push_back(venue_.trace().size());
            mark_time(passes_time(schedule_.steps[step_]));
            output.steps_taken = step_ + 1;
            if (!take_written(schedule_.steps[step_])) return;
        }
        const application& app = *schedule_.application;
        mark_time(true);
        if (app.script) app.script(*this);
        run_epilogue();
        if (!finish_background(true) || !settle_and_check()) return;
        if (auto reason = judge.incomplete(app, [this] { return collect_evidence(); }))
            set_verdict(verdict::inconclusive, std::move(*reason));
    });
    guard([this] { count_occurrences(); });
    if (!output.violation) return;
    auto reason = judge.excuse(*schedule_.application, venue_, *output.violation);
    if (!reason || !grant_doubt(*reason, schedule_.refused, output)) return;
    excused = trial_end{output.verdict, std::move(*output.violation)};
    output.verdict = verdict::inconclusive;
    output.violation = std::move(reason);
}

response driver::take(std::string_view line) {
    unwind_unless(!ended() && finish_background(false) && bound_retries());
    const prepared_step& next =
        scripted_steps_.emplace_back(parse_step(schedule_, std::string(line)));
    unwind_unless(execute(next));
    const std::size_t step = is_within_step_ ? step_ : step_++;
    const auto* request = std::get_if<prepared_command>(&next);
    if (request == nullptr || request->command.background) return response::ok();
    const partita::history& operations = output.history;
    return std::ranges::find(operations.rbegin(), operations.rend(), step, &operation::step)
        ->response;
}

void driver::settle() {
    unwind_unless(finish_background(true));
    venue_.settle();
    unwind_unless(!ended());
}

bool driver::execute(const prepared_step& each) {
    if (const auto* wait = std::get_if<wait_step>(&each)) {
        venue_.wait(wait->duration);
        return true;
    }
    if (const auto* fault = std::get_if<read_fault>(&each)) {
        const auto status = venue_.inject(*fault);
        if (!status)
            set_verdict(verdict::inconclusive,
                        {"schedule", "bad schedule", status.error().message});
        return status.has_value();
    }
    if (std::holds_alternative<await_step>(each)) return finish_background(true);
    if (const auto* assertion = std::get_if<prepared_check>(&each)) {
        if (check({assertion->property, 1}, true)) return true;
        if (!is_in_prologue_) output.failed_check = step_;
        return false;
    }
    return run_command(std::get<prepared_command>(each));
}

void driver::wait_for(const progress_command& progress, const command& request) {
    const bool was_within_step = std::exchange(is_within_step_, true);
    try {
        progress.wait(*this, request, schedule_.settings);
    } catch (const steps_ended&) {
        has_ended_steps_ = true;
    }
    is_within_step_ = was_within_step;
}

bool driver::run_command(const prepared_command& command) {
    if (command.draw) throw std::invalid_argument("only the steps of a schedule can have a draw");
    command_text = command.text;
    const open_command entry{
        &command, venue_.begin(*command.definition, command.command, command.node), step_};
    if (command.command.background) {
        background_.push_back(entry);
        return true;
    }
    if (command.definition->effect == command_effect::progress && control() != nullptr) {
        if (const auto* const progress = command.definition->run.target<progress_command>())
            wait_for(*progress, command.command);
    }
    auto record = finish(entry);
    return !ended() && apply_response(entry, std::move(record));
}

/// Finishes the commands that have responded, or all of them, and applies them to the model in
/// response order.
bool driver::finish_background(bool all) {
    std::vector<std::pair<open_command, std::optional<operation>>> completions;
    std::vector<open_command> rest;
    for (const open_command& each : background_) {
        if (all || venue_.is_finished(each.handle)) {
            completions.emplace_back(each, finish(each));
            if (ended()) return false;
        } else {
            rest.push_back(each);
        }
    }
    background_ = std::move(rest);
    std::ranges::stable_sort(completions, {}, [](const auto& it) {
        return it.second ? it.second->responded_position : 0;
    });
    return std::ranges::all_of(completions, [this](auto& each) {
        return apply_response(each.first, std::move(each.second));
    });
}

bool driver::apply_response(const open_command& open, std::optional<operation> record) {
    const command& request = open.prepared->command;
    if (!record) {
        const std::string text = "'" + to_text(request) + "' has no response";
        if (venue_.quiescent()) {
            set_verdict(verdict::violated,
                        {"no deadlock", "deadlock", text + " and nothing is left to happen"});
        } else if (const property* const duty = find_property(property::sort::responses)) {
            set_verdict(verdict::violated,
                        {duty->name, "no response",
                         text + " " + to_text(schedule_.application->bounds.command_max) +
                             " after all faults have ended"});
        } else {
            set_verdict(verdict::inconclusive,
                        {"bounds", "command bound", text + " within its bound of virtual time"});
        }
        return false;
    }
    const command_definition& definition = *open.prepared->definition;
    record->command = request;
    record->step = open.step;
    record->shown = definition.show ? definition.show(state_, request, record->response)
                                    : shown(record->response);
    const auto slot = std::ranges::upper_bound(output.history, record->invoked_position, {},
                                               &operation::invoked_position);
    const operation& entry = *output.history.insert(slot, std::move(*record));
    const response& answer = entry.response;
    if (definition.postcondition) {
        if (auto failure = definition.postcondition(state_, request, answer)) {
            if (!output.violation) {
                output.decided = entry.responded_position;
                output.citation.subject = entry.invoked_position;
            }
            set_verdict(verdict::violated,
                        {"postcondition of " + definition.name, std::move(failure->kind),
                         std::move(failure->explanation)});
            return false;
        }
    }
    if (definition.next_state) definition.next_state(state_, request, answer);
    return true;
}

evidence driver::collect_evidence() {
    const bool quiescent = venue_.quiescent();
    const partita::trace& events = venue_.trace();
    crashed_.clear();
    down_.clear();
    for (const traced_event& each : events.events()) {
        if (each.kind == event_kind::restart) std::erase(down_, each.node);
        if (each.kind != event_kind::crash) continue;
        down_.push_back(each.node);
        if (std::ranges::find(crashed_, each.node) == crashed_.end()) crashed_.push_back(each.node);
    }
    return {schedule_.settings, output.history, events,    schedule_.nodes,
            crashed_,           down_,          quiescent, disturbed_};
}

/// Checks all properties, or only those enabled by default. At the first violation, sets the
/// verdict and returns false.
bool driver::check(std::span<const property> properties, bool all) {
    const evidence facts = collect_evidence();
    for (const property& each : properties) {
        if (!all && each.usual && !each.usual(schedule_.settings)) continue;
        if (!all && each.kind == property::sort::eventual && !has_recovered_) continue;
        count_progress();
        const auto failure = each.check(facts);
        if (!failure) continue;
        if (!output.violation) {
            output.decided = failure->decided;
            output.citation = failure->citation;
        }
        violation problem{failure->property.empty() ? each.name : failure->property, failure->kind,
                          failure->explanation};
        if (failure->citation.event != 0) problem.event = failure->citation.event;
        problem.failure = failure->failure;
        if (problem.failure) problem.identity = identity_of(*problem.failure);
        set_verdict(verdict::violated, std::move(problem));
        return false;
    }
    return true;
}

void driver::count_occurrences() {
    const auto& goals = schedule_.application->occurrences;
    if (!goals.empty()) {
        const evidence facts = collect_evidence();
        for (std::size_t index = 0; index < goals.size(); ++index) {
            if (goals[index].check && goals[index].check(facts)) output.occurred |= 1ULL << index;
        }
    }
    for (const auto& each : venue_.trace().notes<reached>()) {
        const auto match = std::ranges::find_if(goals, [&](const occurrence& goal) {
            return !goal.check && goal.name == each.value.mark;
        });
        if (match == goals.end()) {
            set_verdict(verdict::violated,
                        {"no failures", "undeclared mark",
                         each.node.name() + " reached '" + each.value.mark +
                             "', which the application does not declare as reachable"});
        } else {
            output.occurred |= 1ULL << (match - goals.begin());
        }
    }
}

outcome invalid_outcome(const schedule& schedule, const error& reason) {
    outcome report;
    report.verdict = verdict::inconclusive;
    report.violation = violation{"schedule", "bad schedule", reason.message};
    report.met.assign(schedule.deviations.size(), false);
    return report;
}

}  // namespace detail

trial_end end_by(event_kind kind, node_id id, std::string_view text) {
    const std::string_view cause = text.substr(0, text.find(':'));
    const bool bound = kind == event_kind::bound && cause != "hang";
    return {bound ? verdict::inconclusive : verdict::violated,
            {bound ? "bounds" : "no failures", std::string(cause),
             id.name() + ": " + std::string(text)}};
}

outcome drive(const application& application, const schedule& schedule, venue& target) {
    const auto prepared = detail::prepare(application, schedule);
    if (!prepared) return detail::invalid_outcome(schedule, prepared.error());
    if (!prepared->windows.empty())
        return detail::invalid_outcome(
            schedule, {error_code::bad_input, "a deviation with 'during' needs the simulator"});
    detail::driver driver(*prepared, target, !prepared->decisions.empty());
    driver.run();
    outcome report = std::move(driver.output);
    report.trace = target.trace();
    report.trace_hash = report.trace.hash();
    report.counters.events = report.trace.size();
    if (!report.trace.events().empty()) {
        report.counters.virtual_time = report.trace.events().back().at.time_since_epoch();
    }
    return report;
}

}  // namespace partita
