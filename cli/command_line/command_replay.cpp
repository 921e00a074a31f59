#include <algorithm>

#include <cli/options/reproduction.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/recordings/incident_replay.hpp>
#include <cli/recordings/recording_replay.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/replay_text.hpp>
#include <cli/report/terminal.hpp>
#include <cli/why/page.hpp>
#include <engine/explaining/disks/call_text.hpp>
#include <engine/explaining/disks/recorded_trial.hpp>
#include <engine/replaying/replaying.hpp>
#include <engine/searching/power_loss.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include "debugging.hpp"
#include "stored_commands.hpp"

namespace partita::cli {
namespace {

struct replay_arguments {
    std::string target;
    std::vector<std::string> more;
    worker_options workers;
    std::string corpus;
    debug_options debug;
    std::optional<std::string> html;
    bool log_stderr = false;
    bool json = false;
};

/// A replay and its final trial, run again with a full trace.
struct traced_replay {
    const stored_schedule& input;
    replayed replay{};
    std::optional<outcome> trial{};
    std::optional<nondeterminism> leak{};
    flattened<power_loss_report> power_loss{};
    std::optional<file_log> disks{};  ///< only for a trace that is printed
};

struct replay_report : replay_fields {
    const traced_replay& answer;
    bool with_trace = false;
    const std::optional<counterexample>& stored = answer.input.finding;
    const std::string* id = stored ? &stored->id : nullptr;
    std::string application = answer.input.schedule.application.name;
    std::string trace_hash = to_hex(report.trace_hash);
    std::optional<std::string> stored_trace_hash =
        stored ? std::optional(to_hex(stored->trace_hash)) : std::nullopt;
    std::optional<bool> same_trace = only_if(stored.has_value(), stored_trace_hash == trace_hash);
    const partita::schedule& schedule = answer.replay.outcome.replayed;
    std::optional<cli::nondeterminism> nondeterminism = answer.leak;
    std::optional<std::string> not_controlled =
        answer.replay.app ? uncontrolled_in(*answer.replay.app) : std::nullopt;
    std::optional<std::vector<std::string>> notices =
        only_if(!answer.replay.notices.empty(), answer.replay.notices);
    bool fails_differently = answer.replay.fails_differently;
    std::optional<std::vector<excuse_report>> excuses =
        only_if(!answer.replay.excuses.entries.empty(), excuse_reports(answer.replay.excuses));
    flattened<power_loss_report> power_loss = answer.power_loss;
    std::optional<disk_events> events =
        answer.trial ? std::optional(disk_events(answer.trial->trace, answer.disks)) : std::nullopt;
    const disk_events* trace = with_trace && events ? &*events : nullptr;
};
PARTITA_PARTIAL_MESSAGE(replay_report, id, application, replay, edits, verdict, violation,
                        trace_hash, stored_trace_hash, same_trace, neighbours, undecided,
                        overlapping, trials, schedule, nondeterminism, not_controlled, notices,
                        trace, fails_differently, nearby_violation, nearby_failing, power_loss,
                        excuses)

std::string text_of(const replay_report& report, const replay_arguments& args) {
    const traced_replay& answer = report.answer;
    const auto& loaded = answer.replay.app;
    std::string text = (loaded ? indented(*loaded, report.schedule) : indented(report.schedule)) +
                       format_replay(answer.replay);
    if (!answer.trial) return format_verdict(report.verdict, report.violation.value_or_null) + text;
    const application& app = *answer.replay.app;
    text += table_if_wanted(app, report.schedule, *answer.trial, args.debug, &*report.events);
    if (!args.debug.runs_here() && answer.replay.outcome.fit == replay_fit::exact)
        text += format_model_need(app, report.schedule, *answer.trial, isolation_of(args.workers));
    text += format_power_loss(report.power_loss);
    text = format_trial(app, *answer.trial, report.schedule, text);
    if (report.stored && !args.log_stderr &&
        report.stored->trace_hash != answer.trial->trace_hash) {
        text += "the trace differs from the stored one (" + *report.stored_trace_hash +
                "): the program changed\n";
    }
    return answer.leak ? text + in_words(*answer.leak) : text;
}

/// Runs the schedule once, without repairs.
traced_replay replay_here(const session& invocation, stored_schedule& input,
                          const debug_options& options, const isolation_options& isolation) {
    value_or_throw(resolve(invocation, input));
    const application& app = *input.app;
    value_or_throw(check_schedule(app, input.schedule));
    replayed result = begin_replay(input, isolation);
    result.outcome.replayed = effective_schedule(app, input);
    result.note = note_on_steps(app, input);
    outcome trial = run_here(*result.app, result.outcome.replayed, options);
    result.outcome.report = static_cast<const trial_report&>(trial);
    result.outcome.trials = 1;
    result.outcome.trace_changed = input.finding && input.finding->trace_hash != trial.trace_hash;
    if (result.outcome.trace_changed && trial.verdict == verdict::holds)
        result.notices.emplace_back(
            "only this schedule was tried; without --here similar ones are too");
    const bool fits = std::count(trial.met.begin(), trial.met.end(), false) == 0;
    result.outcome.fit = fits ? replay_fit::exact : replay_fit::stale;
    if (!fits)
        result.outcome.edits = {
            "not all of its faults have happened; without --here it may be repaired"};
    assertion_counts assertions;
    count_assertions(assertions, trial);
    judge_replay(invocation, input, assertions, isolation, result);
    return {input, result, std::move(trial), {}};
}

traced_replay replay_isolated(const session& invocation, const stored_schedule& input,
                              const isolation_options& isolation) {
    traced_replay answer{input, replay_stored(invocation, input, isolation)};
    if (const auto& app = answer.replay.app) {
        const schedule& repaired = answer.replay.outcome.replayed;
        answer.trial = run_isolated(*app, repaired, isolation);
        refuse_bad_input(*answer.trial);
        answer.leak = find_nondeterminism(*app, repaired, *answer.trial, isolation);
        // A report of a torn write suggests a power loss, although a kill may be enough.
        if (!answer.leak && std::ranges::any_of(repaired.deviations, [](const deviation& it) {
                return is_action_of(fault_kind::writeback, it);
            })) {
            process_runner trials(*app, {}, isolation);
            answer.power_loss = power_loss_of(*app, repaired, answer.trial->verdict, trials);
        }
    }
    return answer;
}

int replay_one(const session& invocation, const replay_arguments& args) {
    const isolation_options isolation = isolation_of(args.workers);
    const std::vector<std::string> tapes = node_recordings_in(args.target, args.more);
    const auto text = tapes.empty() ? recording_in(args.target) : std::nullopt;
    if (text || !tapes.empty()) {
        if (args.log_stderr) throw failure("--log-stderr: expected a schedule, not a recording");
        if (args.debug.until || (text && args.debug.runs_here()))
            throw failure("--here, --until: expected a schedule, not a recording");
        if (args.html) {
            auto [subject, code] = text
                                       ? recorded_subject(invocation, *text, args.target, isolation)
                                       : incident_subject(invocation, tapes, isolation);
            write_page(*args.html, diagnose(std::move(subject)));
        }
        const recording_replay_options options{isolation.watchdog, args.debug.trace, args.json,
                                               args.debug.no_color, args.debug.runs_here()};
        return text ? replay_recording(invocation, *text, args.target, options)
                    : replay_incident(invocation, tapes, options);
    }
    stored_schedule input = find_schedule(args.target, args.corpus);
    if (args.log_stderr) log_programs(invocation, input);
    traced_replay result = args.debug.runs_here()
                               ? replay_here(invocation, input, args.debug, isolation)
                               : replay_isolated(invocation, input, isolation);
    // The logs themselves change the trace.
    if (args.log_stderr && result.replay.reproduces()) result.replay.outcome.trace_changed = false;
    if (args.html) {
        why_subject trial =
            replayed_subject(invocation, input, result.replay, args.corpus, isolation);
        if (args.log_stderr && !trial.words.empty()) trial.words.emplace_back("--log-stderr");
        write_page(*args.html, diagnose(std::move(trial)));
    }
    if (result.trial && !args.debug.runs_here() && (args.debug.trace || args.debug.all))
        result.disks = file_log_of(*result.replay.app, result.replay.outcome.replayed,
                                   *result.trial, isolation);
    const replay_report report{{result.replay.outcome}, result, args.debug.trace};
    print_with_table(args.json ? as_json(report) + "\n" : text_of(report, args));
    const int code = result.leak ? exit_code::nondeterministic : exit_code_of(result.replay);
    if (code == exit_code::holds || args.json) return code;
    if (can_be_read_again(args.target)) {
        print(replay_line(invocation, args.target, args.corpus));
    } else if (result.replay.outcome.fit != replay_fit::stale) {
        print("replay: " +
              run_document(
                  invocation,
                  with_host_names(result.replay.app->host_names, result.replay.outcome.replayed),
                  result.replay.property, result.leak ? "--twice" : "--trace"));
    }
    return code;
}

}  // namespace

void log_programs(const session& invocation, stored_schedule& input) {
    const application& app = application_of(invocation, input);
    auto& target = input.schedule.application;
    target.parameters[app.log_parameter.empty() ? "stderr" : app.log_parameter] = "on";
    (void)value_or_throw(settings_of(app, target));
}

void add_replay(declaration& parser, session& invocation) {
    declaration command = parser.sub("replay", "Run a stored counterexample again", "3f9c --trace");
    auto& args = command.runs<replay_arguments>(invocation, replay_one);
    command.path({"ID|FILE", "",
                  "First digits of a counterexample's id, a schedule file, a cluster file, or a "
                  "recording (see node and cluster)",
                  true},
                 args.target);
    command.words({"MORE", "", "The recordings of further nodes (see node)"}, args.more);
    declare(command, args.workers, true);
    declare_corpus(command, args.corpus);
    declare(command, args.debug);
    command.toggle("--log-stderr", "Show the standard error of nodes that are programs",
                   args.log_stderr);
    declare_html(command, args.html);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
