// The application `crash-test`: its parameters, phases and properties.

#include <partita/applications/crash_test.hpp>
#include <partita/schedules/excuses.hpp>

#include <algorithm>
#include <utility>

#include <partita/applications/processes.hpp>
#include <partita/applications/program_nodes.hpp>
#include <partita/partita.hpp>
#include <partita/processes/assertions.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/quote.hpp>
#include <partita/text/shell_words.hpp>
#include <partita/trials/account.hpp>
#include <partita/trials/run.hpp>

#include "cluster_control.hpp"
#include "cluster_lines.hpp"
#include "crash_actor.hpp"
#include "disk_errors.hpp"
#include "left_children.hpp"
#include "loop_pauses.hpp"
#include "noted_failures.hpp"
#include "phases.hpp"
#include "program_assertions.hpp"

namespace partita {
namespace detail {
namespace {

constexpr std::string_view crash_node = "n1";
constexpr std::string_view crash_host = "machine";
/// The value of a parameter that has not been set. Any word could be a command or a user.
constexpr std::string_view no_value = "";
/// In trial_report::occurred. input_mark is the first `reachable` condition of the application.
constexpr std::uint64_t input_mark_bit = 1;

name_map crash_hosts() { return {{std::string(crash_node), std::string(crash_host)}}; }

// ---- parameters --------------------------------------------------------------------------------

/// Inverts shell_line(). Unlike in a file of commands, a quoted word may have several lines.
result<word_list> command_words(std::string line) {
    // Stands for the line breaks while the words are split.
    constexpr char stand_in = '\x01';
    if (line.find(stand_in) != std::string::npos)
        return fail(error_code::bad_input, "command: expected text, found the byte 1");
    std::ranges::replace(line, '\n', stand_in);
    auto lines = shell_words(line, "command");
    if (!lines) return tl::unexpected(lines.error());
    if (lines->empty()) return fail(error_code::bad_input, "command: expected a program");
    for (std::string& word : lines->front().words) std::ranges::replace(word, stand_in, '\n');
    return std::move(lines->front().words);
}

std::string setup_in(const settings& parameters) { return parameters.value("setup"); }

/// The parameters that may have marks of secrets.
std::string marked_text_of(const settings& parameters) {
    return parameters.value("command") + " " + parameters.value("env");
}

/// Requires: the settings are valid, except for the existence of the program.
program crash_program(const settings& parameters) {
    program target{.command = command_words(parameters.value("command")).value(),
                   .hosts = {{std::string(crash_host), node_id(crash_node)}},
                   .environment = {},
                   .restarts = false,
                   .has_crash_points = true};
    if (!parameters.is("env", no_value))
        target.environment = command_words(parameters.value("env")).value();
    secret_values secrets;
    add_marked_variables(marked_text_of(parameters), secrets);
    for (word_list* const words : {&target.command, &target.environment}) {
        for (std::string& each : *words) each = unmasked(each, secrets);
    }
    target.user = parameters.value("user");
    target.search_path = directories_for(
        {target.command, {setup_in(parameters)}, {parameters.value("check")}}, target.directory);
    apply_settings(parameters, target);
    return target;
}

/// The set-up may create the program, so a shell must look for it then.
program with_late_lookup(program target, const settings& parameters) {
    if (setup_in(parameters).empty() || target.command.front().find('/') == std::string::npos ||
        check_program(target))
        return target;
    target.command.insert(target.command.begin(), {"/bin/sh", "-c", "exec env \"$@\"", "sh"});
    return target;
}

result<void> check_crash_settings(const settings& parameters) {
    if (const auto bound = recovery_bound(parameters.value("recovers")); !bound)
        return tl::unexpected(bound.error());
    if (auto status = check_program_settings(parameters); !status) return status;
    if (auto status = check_delay_max(parameters.value(delay_max_parameter)); !status)
        return status;
    if (parameters.is("command", no_value) || parameters.is("check", no_value)) {
        return fail(error_code::bad_input,
                    "expected a command and a check, as in: crash-test --check ./verify -- ./save");
    }
    secret_values secrets;
    if (const auto missing = add_marked_variables(marked_text_of(parameters), secrets))
        return fail(error_code::bad_input, "env: " + unset_secret_text(*missing));
    const auto variables = command_words(parameters.value("env"));
    const auto is_assignment = [](const std::string& it) {
        return it.find('=') != std::string::npos && it.front() != '=';
    };
    if (!parameters.is("env", no_value) &&
        (!variables || !std::ranges::all_of(*variables, is_assignment))) {
        return fail(error_code::bad_input,
                    "env: found " + shown(parameters.value("env")) + ", expected NAME=VALUE ...");
    }
    return command_words(parameters.value("command")).and_then([&](const word_list&) {
        return check_program(with_late_lookup(crash_program(parameters), parameters));
    });
}

crash_actor_options crash_machine(const node& here, const settings& parameters) {
    return {.program = with_late_lookup(crash_program(parameters), parameters),
            .setup = setup_in(parameters),
            .check = parameters.value("check"),
            .is_first_start = here.incarnation() == 1,
            .logs = parameters.is("logs", "on")};
}

// ---- phases ------------------------------------------------------------------------------------

/// What the notes of the machine say. A handler that has lost power runs to its end, and its
/// remaining notes do not count.
struct crash_progress {
    std::size_t events_read = 0;
    bool is_down = false;
    bool is_set_up = false;
    std::uint64_t setup_end_event = 0;
    bool is_checking = false;
    bool has_phase_ended = false;
    bool is_cut_short = false;  ///< by a fault, since the phase began
    bool has_children = false;  ///< the command has exited, and they have run on
    std::string output{};
    // The first failure of each.
    std::optional<traced_event> setup_failure{};
    std::optional<traced_event> command_failure{};
    std::optional<traced_event> check_failure{};
    // What no exit code shows: the first report of a sanitizer, or crash of a child of the command.
    std::optional<finding> command_defect{};
    std::optional<finding> check_defect{};
    std::optional<finding> late_abort{};  ///< of a child that has outlived the command

    void read(const trace& log) {
        for (; events_read < log.events().size(); ++events_read) {
            const traced_event& event = log.events()[events_read];
            if (event.kind == event_kind::crash) is_down = is_cut_short = true;
            if (event.kind == event_kind::restart) is_down = false;
            if (event.kind == event_kind::note && !is_down) read_note(log, event);
        }
    }

    void read_note(const trace& log, const traced_event& event) {
        if (const auto text = note_in<command_output>(log, event)) output += text->bytes;
        if (note_in<setup_done>(log, event)) {
            is_set_up = true;
            setup_end_event = event.id.value;
        }
        if (note_in<job_failure>(log, event)) setup_failure = event;
        if (note_in<check_start>(log, event)) is_checking = true;
        if (note_in<phase_end>(log, event)) has_phase_ended = true;
        if (note_in<program_killed>(log, event)) is_cut_short = true;
        const auto end = note_in<program_exit>(log, event);
        auto& failure = is_checking ? check_failure : command_failure;
        if (end && end->is_failure && !failure) failure = event;
        if (note_in<jobs_with_children>(log, event)) has_children = true;
        auto& defect = is_checking ? check_defect : command_defect;
        if (!defect) defect = sanitizer_finding(crash_hosts(), log, event);
        if (const auto child = note_in<child_crash>(log, event); child && is_set_up && !is_checking)
            read_crash(log, event, *child);
    }

    /// The command may expect that a child aborts, but only while it is there to see it.
    void read_crash(const trace& log, const traced_event& event, const child_crash& child) {
        const bool is_abort = is_deliberate_end(child.signal, log.failure_at(event));
        auto& first = is_abort ? late_abort : command_defect;
        if (first || (is_abort && !has_children)) return;
        first = finding{.kind = "child crashed",
                        .explanation = "the command's child " + child.program + " was killed by " +
                                       child.signal + description_of(log, event, ""),
                        .citation = {.event = event.id.value},
                        .failure = failure_of(log, event)};
    }
};

crash_progress progress_in(const trace& log) {
    crash_progress progress;
    progress.read(log);
    return progress;
}

/// A note: the command or the check has not ended within its bound.
struct phase_timeout {
    bool is_check = false;
    std::string explanation;
};
PARTITA_MESSAGE(phase_timeout, is_check, explanation)

/// Giving up is a correct answer to a fault. A crash is not, even if a shell hides its signal.
bool has_given_up(const trace& log, const traced_event& exit) {
    const program_failure* const failure = log.failure_at(exit);
    if (!is_deliberate_end(failure != nullptr ? failure->signal : "", failure)) return false;
    return std::ranges::none_of(log.events(), [&](const traced_event& it) {
        const auto child =
            it.id.value < exit.id.value ? note_in<child_crash>(log, it) : std::nullopt;
        return child && !is_deliberate_end(child->signal, log.failure_at(it));
    });
}

class crash_phases {
   public:
    crash_phases(live_trial& trial, const settings& parameters)
        : trial_(trial),
          control_(*trial.control()),
          bound_(recovery_bound(parameters.value("recovers")).value()) {}

    void set_up() {
        if (!wait_until([&] { return progress_.is_set_up || progress_.setup_failure; }) ||
            progress_.setup_failure)
            throw bound_reached{setup_failed};
        trial_.take("wait 1ms");  // lets the last stores through mappings reach the disk
        act_on(trial_, node_, [](fiber_context& self) { self.note(setup_end{}); });
        request<begin_command>(trial_, {node_});
    }

    /// Returns what the command has printed, or nothing if it has not ended.
    [[nodiscard]] std::optional<std::string> await_command() {
        end_faults();
        if (!await_phase()) return std::nullopt;
        if (progress_.command_failure && !trial_.is_disturbed()) return std::nullopt;
        if (progress_.has_children) await_children();
        if ((progress_.late_abort && trial_.is_disturbed()) ||
            (progress_.command_failure && has_given_up(trial_.trace(), *progress_.command_failure)))
            excuses().grant(excuse::command_exit);
        return progress_.output;
    }

    /// Each repetition needs a line of the schedule, so there are only as many.
    void run_check(const std::string& input) {
        do {
            end_faults();
            trial_.take("wait 1ms");  // as in set_up()
            progress_.read(trial_.trace());
            progress_.has_phase_ended = progress_.has_children = false;
            progress_.is_cut_short = progress_.is_down;
            request(trial_, {node_}, begin_check{input});
        } while (await_phase() && progress_.is_cut_short && !progress_.check_failure);
        control_.allow_deviations(false);
    }

   private:
    /// A machine that has just lost power starts again first.
    excuse_log& excuses() {
        if (control_.find(node_) == nullptr) end_faults();
        return resources_of(*control_.find(node_)).excuses;
    }

    void end_faults() {
        if (trial_.is_disturbed()) trial_.take("fault resolve_all");
    }

    bool wait_until(const auto& condition) {
        const auto is_over = [&] {
            progress_.read(trial_.trace());
            return condition();
        };
        return control_.run_until(is_over, bound_);
    }

    [[nodiscard]] bool is_phase_over() const {
        return progress_.has_phase_ended || progress_.is_cut_short;
    }

    /// Those that remain are killed, so that the check finds what a kill leaves.
    void await_children() {
        const auto have_ended = [&] {
            progress_.read(trial_.trace());
            return is_phase_over();
        };
        if (!have_ended()) wait_for_children(trial_, {node_}, have_ended, bound_);
        if (have_ended()) return;
        end_faults();
        request<end_children>(trial_, {node_});
        if (!control_.run_until(have_ended, bound_))
            throw bound_reached{"the children of the command did not end after a kill"};
    }

    /// Returns whether the first process of the command or the check has ended, in any way.
    bool await_phase() {
        const auto has_ended = [&] { return is_phase_over() || progress_.has_children; };
        if (wait_until(has_ended)) return true;
        // A fault may have lasted for all that time.
        for (std::size_t ended = 0; ended != control_.deviations_met();) {
            ended = control_.deviations_met();
            end_faults();
            if (wait_until(has_ended)) return true;
        }
        control_.allow_deviations(false);
        request<inspect_waits>(trial_, {node_});
        trial_.take("wait 1ms");
        const auto waits = trial_.trace().notes<program_waits>();
        const phase_timeout timeout{
            progress_.is_checking,
            std::string(progress_.is_checking ? "the check" : "the command") +
                " did not exit within " + time_in_words(bound_) +
                (waits.empty() ? "" : ": " + waits.back().value.text)};
        act_on(trial_, node_, [timeout](fiber_context& self) { self.note(timeout); });
        return false;
    }

    live_trial& trial_;
    trial_control& control_;
    duration bound_;
    node_id node_{crash_node};
    crash_progress progress_;
};

void finish_crash_test(live_trial& trial, const settings& parameters) {
    crash_phases phases(trial, parameters);
    if (const auto output = phases.await_command()) phases.run_check(*output);
}

// ---- properties --------------------------------------------------------------------------------

/// `subject` is `check` or `command`.
std::optional<finding> failed_phase(const trace& log, const std::optional<traced_event>& exit,
                                    const std::string& subject) {
    if (exit) {
        const std::string noted = note_in<program_exit>(log, *exit)->description;
        return finding{.kind = subject + " failed",
                       .explanation = description_of(log, *exit, noted),
                       .citation = {.event = exit->id.value},
                       .failure = failure_of(log, *exit)};
    }
    for (const traced_event& each : log.events()) {
        const auto timeout = note_in<phase_timeout>(log, each);
        if (timeout && timeout->is_check == (subject == "check")) {
            return finding{.kind = subject + " does not exit",
                           .explanation = timeout->explanation,
                           .citation = {.event = each.id.value}};
        }
    }
    return std::nullopt;
}

std::optional<finding> check_crash_state(const evidence& facts) {
    const crash_progress progress = progress_in(facts.trace);
    const auto failure = failed_phase(facts.trace, progress.check_failure, "check");
    return failure ? failure : progress.check_defect;
}

std::optional<finding> check_crash_command(const evidence& facts) {
    const crash_progress progress = progress_in(facts.trace);
    std::optional<traced_event> exit = progress.command_failure;
    const auto refused = refused_excuses::parse(facts.settings.value(no_excuse_parameter)).value();
    const bool may_give_up = facts.is_disturbed && !refused.contains(excuse::command_exit);
    if (exit && may_give_up && has_given_up(facts.trace, *exit)) exit.reset();
    if (auto failure = failed_phase(facts.trace, exit, "command")) return failure;
    return progress.command_defect || may_give_up ? progress.command_defect : progress.late_abort;
}

std::optional<violation> excuse_crash_failure(const trace& log, const violation& failure) {
    const crash_progress progress = progress_in(log);
    // The set-up only makes the input. A loop that it has calibrated would excuse every failure.
    if (auto pause = after_loop_pause(log, failure, progress.setup_end_event)) return pause;
    const auto gap = first_gap(crash_hosts(), log, failure.event.value_or(UINT64_MAX));
    if (progress.is_set_up) return after_gap(failure, gap);
    const std::string problem =
        progress.setup_failure ? description_of(log, *progress.setup_failure, "the set-up failed")
                               : "the set-up had not ended: " + failure.explanation;
    return violation{std::string(setup_property), failure.kind,
                     problem + (gap ? ". Before that, " + *gap : "")};
}

deviation line_at(std::string action, const std::string& site, word_list arguments = {}) {
    return {std::move(action), site_label(std::string(crash_node) + " " + site),
            std::move(arguments)};
}

}  // namespace
}  // namespace detail

application crash_test() {
    using namespace detail;
    constexpr std::size_t logged_bytes_max = 1'000;
    const std::string none(no_value);
    application app = with_programs(
        define_application("crash-test")
            .about("a command that writes files, and a check of what a crash has left of them")
            .nodes({.least = 1, .most = 1, .usual = 1})
            .options({{"setup", none, "a shell command that runs first; its files are durable"},
                      {"command", none, "the program and its arguments, quoted as in a shell"},
                      {"check", none, "a shell command that reads the command's output so far"},
                      {"env", none, "NAME=VALUE ... for all three, quoted as in a shell"},
                      {"user", none, "a user of this computer, such as root"},
                      {"logs", "off", "show what the programs print", {"off", "on"}},
                      {std::string(delay_max_parameter), "auto",
                       "a search only lists failures that need longer stalls; auto or off"},
                      {"recovers", std::string(usual_recovery_bound),
                       "virtual time for each of the three"}})
            .bounds({.command_max = std::chrono::hours(24),
                     .settle_max = std::chrono::milliseconds(10)})
            .always(crash_check_property, "the check exits with code 0", check_crash_state)
            .always("exits", "the command exits: without a fault with code 0, and never by a crash",
                    check_crash_command)
            .reachable(input_mark, "it can then tell what the command had acknowledged")
            .tells<setup_start>([](const setup_start&) { return "runs the set-up"; })
            .tells<program_start>([](const program_start& it) { return "runs " + it.name; })
            .tells<program_killed>([](const program_killed& it) { return it.description; })
            .tells<program_output>([](const program_output& it) {
                return "prints " + without_controls(it.line, logged_bytes_max);
            }));
    app.runs_programs = true;
    app.share_machines = share_machines;
    app.read_requests = make_request_reader;  // explanations are then those of programs
    app.host_names = crash_hosts();
    app.log_parameter = "logs";
    app.former_defaults.erase("sync-time");
    app.check_settings = check_crash_settings;
    app.usual_faults = [](const settings&) { return declared_faults{"kill,crash,writeback", 1}; };
    app.surroundings = [](const settings& it) {
        auto all = surroundings_of(crash_program(it).search_path.value());
        all.merge(date_surroundings(it));
        return all;
    };
    app.start = [](node& here, const settings& it) {
        here.spawn_behaviour(cluster_actor_name, make_crash_actor(crash_machine(here, it)));
    };
    app.prologue = [](live_trial& trial, const settings& it) { crash_phases(trial, it).set_up(); };
    app.epilogue = finish_crash_test;
    app.excuse = excuse_crash_failure;
    return app;
}

void unlisted_states::add(const unlisted_states& other) {
    for (const auto flag : {&unlisted_states::between_stores, &unlisted_states::lost_attributes,
                            &unlisted_states::cut_in_memory, &unlisted_states::late_points,
                            &unlisted_states::late_children, &unlisted_states::other_mount,
                            &unlisted_states::other_order, &unlisted_states::other_errors})
        this->*flag = this->*flag || other.*flag;
}

bool has_check_read_input(const trial_report& report) {
    return (report.occurred & detail::input_mark_bit) != 0;
}

recorded_trial record_trial(const schedule& input, crash_window window, workspace& space) {
    using namespace detail;
    window_recorder recorder{.window = window};
    application app = crash_test();
    app.start = [&](node& here, const settings& it) {
        crash_actor_options options = crash_machine(here, it);
        options.recorder = &recorder;
        here.spawn_behaviour(cluster_actor_name, make_crash_actor(std::move(options)));
    };
    if (window == crash_window::end) {
        app.epilogue = [](live_trial& trial, const settings& it) {
            (void)crash_phases(trial, it).await_command();
        };
    }
    app.excuse = nullptr;  // that could run another trial
    const outcome result =
        run(app, input, {.detail = trace_detail::notes, .record_sites = false}, space);
    return {recorder.has_ended ? std::move(recorder.disk) : std::nullopt, result.trace_hash,
            recorder.unlisted, result.output_hash};
}

std::vector<deviation> crash_lines(crash_replay& replay, const crash_recipe& recipe) {
    using detail::line_at;
    const crash_plan plan = replay.plan_of(recipe);
    const deviation kill = line_at("kill", plan.site);
    switch (recipe.kind) {
        case crash_kind::kill_after:
            return {kill};
        case crash_kind::kill_before:
            // `kill` lets the operation of its site complete, unless that is a write or fails.
            if (!plan.verb || plan.verb == disk_verb::sync) return {kill};
            if (!plan.can_be_cut) return {line_at("fail", plan.site), kill};
            [[fallthrough]];
        case crash_kind::kill_within:
            return {line_at("kill", plan.site, {"pages", std::to_string(recipe.pages)})};
        case crash_kind::power_loss:
            break;
    }
    std::vector<deviation> lines{line_at("crash", plan.site)};
    for (const auto& [verb, site, arguments] : plan.details)
        lines.push_back(line_at(verb, site, arguments));
    return lines;
}

std::vector<deviation> disk_error_lines(crash_replay& replay) {
    std::vector<deviation> lines;
    for (const auto& [site, verb, can_be_short] : replay.operations()) {
        lines.push_back(detail::line_at("fail", site));
        if (verb == disk_verb::write) lines.push_back(detail::line_at("fill", site));
        if (can_be_short) lines.push_back(detail::line_at("fill", site, {"pages", "1"}));
    }
    return lines;
}

application crash_test_on_states(std::function<replayed_state(std::size_t)> find) {
    using namespace detail;
    const auto state_in = [find = std::move(find)](const settings& it) {
        return it.is(state_parameter, no_value) ? std::nullopt
                                                : std::optional(find(it.number(state_parameter)));
    };
    application app = crash_test();
    app.parameters.push_back({std::string(state_parameter), std::string(no_value)});
    app.start = [state_in](node& here, const settings& it) {
        crash_actor_options options = crash_machine(here, it);
        if (const auto state = state_in(it))
            options.restore = [state](volume_port& disk) {
                state->replay.restore(state->recipe, disk);
            };
        here.spawn_behaviour(cluster_actor_name, make_crash_actor(std::move(options)));
    };
    app.prologue = [state_in](live_trial& trial, const settings& it) {
        const auto state = state_in(it);
        if (!state) return crash_phases(trial, it).set_up();
        // No file may be from the future.
        trial.take("wait " + to_text(state->replay.time_of(state->recipe).time_since_epoch()));
    };
    app.epilogue = [state_in](live_trial& trial, const settings& it) {
        const auto state = state_in(it);
        if (!state) return finish_crash_test(trial, it);
        crash_phases(trial, it).run_check(std::string(state->replay.output_of(state->recipe)));
    };
    // It compares with the undisturbed trial, which a short cut does not have.
    app.excuse = nullptr;
    return app;
}

}  // namespace partita
