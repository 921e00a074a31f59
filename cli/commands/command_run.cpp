#include <partita/text/duration.hpp>
#include <partita/trials/scenario.hpp>
#include <partita/trials/test_parameters.hpp>

#include <cli/command_line/debugging.hpp>
#include <cli/command_line/run_wrapper.hpp>
#include <cli/options/reproduction.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <cli/why/page.hpp>
#include <engine/replaying/default_need.hpp>
#include <engine/replaying/files.hpp>
#include <engine/replaying/site_check.hpp>
#include <engine/wording/layout.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/workers/messages.hpp>
#include <partita/workers/worker.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct run_arguments {
    trial_options trial;
    worker_options workers;
    bool rewrite = false;
    debug_options debug;
    bool twice = false;
    std::optional<std::string> html;
    bool json = false;
    std::shared_ptr<run_wrapper> wrapper;  ///< may be null
};

struct run_report : outcome_fields {
    std::optional<bool> as_expected;
    std::optional<cli::nondeterminism> nondeterminism;
    std::optional<std::string> not_controlled;
    std::optional<std::string> hint;
    std::optional<std::vector<std::string>> notes;
    std::uint64_t events = result.counters.events;
    duration virtual_time_ns = result.counters.virtual_time;
    std::optional<keyed<keyed<std::uint64_t>>> operations = operations_in(result.trace);
};
PARTITA_PARTIAL_MESSAGE(run_report, application, verdict, violation, trace_hash, history,
                        operations, events, virtual_time_ns, not_met, schedule, as_expected,
                        nondeterminism, not_controlled, hint, notes, trace, excuses)

/// The outcome of a trial without its trace.
struct untraced_outcome {
    trial_report report;
    trial_course course;
    bool refused = false;  ///< an actor refused a message; reporting that needs the trace
};
PARTITA_MESSAGE(untraced_outcome, report, course, refused)

class refusal_detector final : public observer {
   public:
    event_id record(const trace_event& event) override {
        has_refusal = has_refusal ||
                      (event.kind == event_kind::drop && event.message != nullptr &&
                       event.message->type != nullptr &&
                       is_refusal(*event.message->type, event.message->destination, event.text));
        return {};
    }
    bool has_refusal = false;
};

/// Runs a trial without transferring its trace, which may have millions of events. Returns nullopt
/// if the trace turns out to be needed.
std::optional<outcome> run_without_trace(const subject& target,
                                         const isolation_options& isolation) {
    const auto done = try_in_worker<untraced_outcome>(
        [&] {
            refusal_detector refusals;
            // Sites are needed to explain unmet deviations.
            const outcome result = run(target.app, target.base,
                                       {.detail = trace_detail::notes,
                                        .record_sites = !target.base.deviations.empty(),
                                        .listener = &refusals});
            return untraced_outcome{static_cast<const trial_report&>(result),
                                    static_cast<const trial_course&>(result), refusals.has_refusal};
        },
        isolation.watchdog);
    if (!done || done->refused) return std::nullopt;
    outcome result;
    static_cast<trial_report&>(result) = done->report;
    static_cast<trial_course&>(result) = done->course;
    return result;
}

outcome trial_of(const subject& target, const run_arguments& args) {
    if (args.debug.runs_here()) return run_here(target.app, target.base, args.debug);
    const isolation_options isolation = isolation_of(args.workers);
    std::optional<outcome> untraced;
    const bool prints_notes = !target.app.told.empty();  // notes need the trace
    if (!target.story && !args.debug.trace && !args.debug.all && !prints_notes)
        untraced = run_without_trace(target, isolation);
    return untraced ? std::move(*untraced) : run_isolated(target.app, target.base, isolation);
}

run_wrapper::wrapped_outcome wrapped_trial_of(const subject& target, const run_arguments& args) {
    const auto trial = [&] { return trial_of(target, args); };
    auto done = args.wrapper ? args.wrapper->run(target, trial, args.json)
                             : run_wrapper::wrapped_outcome{trial()};
    if (done.is_halted || args.debug.runs_here()) return done;
    process_runner trials(target.app, {}, isolation_of(args.workers));
    value_or_throw(check_message_types(target.app, target.base, done.result, trials));
    return done;
}

/// Names a default on which the failure depends.
std::optional<std::string> hint_for(const subject& target, const outcome& result,
                                    const run_arguments& args) {
    if (!args.wrapper || target.has_expectations() || args.debug.runs_here()) return std::nullopt;
    return default_need(target.app, target.base, result, [&](const schedule& variant) {
        const auto trial = [&] {
            return run_isolated(target.app, variant, isolation_of(args.workers));
        };
        return args.wrapper->run_quietly(target, trial).result;
    });
}

/// The trial is incomplete, so nothing can be compared with it.
int report_halted(const subject& target, const outcome& result, const run_arguments& args) {
    args.wrapper->deliver_files(target);
    if (args.json) {
        print_json(run_report{{target.base, result, args.debug.trace},
                              {},
                              {},
                              uncontrolled_in(target.app),
                              {},
                              remarks_in(target.app)});
    } else {
        const std::string table = table_if_wanted(target.app, target.base, result, args.debug);
        print_with_table(format_trial(target.app, result, target.base, table));
    }
    return result.verdict == verdict::violated ? exit_code::violated : exit_code::inconclusive;
}

struct rewrite_report {
    std::string file;
    bool rewritten = false;
    bool deterministic = true;
};
PARTITA_PARTIAL_MESSAGE(rewrite_report, file, rewritten, deterministic)

int rewrite(const scenario& story, const outcome& result, const std::optional<nondeterminism>& leak,
            bool json) {
    if (leak) {
        if (json) print_json(rewrite_report{story.source, false, false});
        if (!json) print(in_words(*leak));
        return exit_code::nondeterministic;
    }
    const std::string text = rewritten(story, result);
    if (text != story.text) write_file(story.source, text);
    if (json) print_json(rewrite_report{story.source, text != story.text});
    if (!json) print(story.source + (text != story.text ? ": rewritten\n" : ": unchanged\n"));
    return exit_code::holds;
}

why_subject why_subject_of(const session& invocation, const subject& target,
                           const run_arguments& args) {
    why_subject trial{target.app, target.base, isolation_of(args.workers)};
    trial.property = args.trial.property;
    trial.program = invocation.program;
    if (target.words.empty()) return trial;
    trial.words = target.words;
    trial.words.insert(trial.words.begin(), "run");
    return trial;
}

/// A search cannot wait that long for each loop, and records the sites that it has chosen instead.
subject with_patience(subject target) {
    for (parameter& each : target.app.parameters) {
        if (each.name == loop_search_parameter) each.usual = "late";
    }
    return target;
}

int run_command(const session& invocation, const run_arguments& args) {
    const subject target = with_patience(subject_of(invocation, args.trial));
    const bool compares = target.has_expectations();
    const auto [result, is_halted] = wrapped_trial_of(target, args);
    if (is_halted) return report_halted(target, result, args);
    refuse_bad_input(result);
    assertion_counts assertions;
    count_assertions(assertions, result);
    if (result.verdict == verdict::holds) check_selected_assertion(target.app, assertions);
    if (args.html) write_page(*args.html, diagnose(why_subject_of(invocation, target, args)));
    std::optional<nondeterminism> leak;
    if ((compares && !args.debug.runs_here()) || args.twice || args.rewrite)
        leak = find_nondeterminism(target.app, target.base, result, isolation_of(args.workers));
    if (args.rewrite) {
        if (!target.story || !is_unaltered(args.trial))
            throw failure("--rewrite: expected a scenario file, and no options");
        if (args.wrapper) args.wrapper->deliver_files(target);
        return rewrite(*target.story, result, leak, args.json);
    }
    int code = exit_code_of_run(target, result);
    const auto as_expected = only_if(compares, code == exit_code::holds);
    if (leak) code = exit_code::nondeterministic;
    std::string page;
    if (as_expected == false)
        page = publish_failure(target.story->source, why_subject_of(invocation, target, args));
    const std::optional<std::string> hint = hint_for(target, result, args);
    if (args.wrapper) args.wrapper->deliver_files(target);
    if (args.json) {
        print_json(run_report{{target.base, result, args.debug.trace},
                              as_expected,
                              leak,
                              uncontrolled_in(target.app),
                              hint,
                              remarks_in(target.app)});
        return code;
    }
    print(target.note);
    const std::string table = table_if_wanted(target.app, target.base, result, args.debug);
    print_with_table(compares ? table + format_scenario(*target.story, result)
                              : format_trial(target.app, result, target.base, table));
    if (hint) print(wrapped(*hint));
    print(page);
    if (leak) print(in_words(*leak));
    if (compares || code == exit_code::holds) return code;
    subject repeated = target;
    if (args.workers.watchdog && !repeated.words.empty())
        repeated.words.insert(repeated.words.end(),
                              {"--watchdog", to_text(*args.workers.watchdog)});
    print(run_line(invocation, repeated, target.base, leak ? "--twice" : "--trace"));
    return code;
}

}  // namespace

void add_run(declaration& parser, session& invocation, run_wrapper_maker make_wrapper) {
    declaration command = parser.sub("run", "Run one trial, or check a scenario's expected output",
                                     "lampson-2pc --with 'omit n1 -> n2 commit #1' --trace");
    auto& args = command.runs<run_arguments>(invocation, run_command);
    args.trial.files = true;
    declare(command, args.trial);
    declare(command, args.workers, false);
    if (make_wrapper != nullptr) args.wrapper = make_wrapper(command);
    command.toggle("--rewrite", "Replace a scenario's expected output with the actual output",
                   args.rewrite);
    declare(command, args.debug);
    command.toggle("--twice", "Run twice and compare; exit 3 if the runs differ", args.twice);
    declare_html(command, args.html);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
