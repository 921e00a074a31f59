#include <partita/trials/shrinking.hpp>

#include <cli/options/reproduction.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/replay_text.hpp>
#include <cli/report/terminal.hpp>
#include <engine/replaying/replaying.hpp>
#include <engine/searching/findings.hpp>
#include <engine/searching/judged_runner.hpp>
#include <engine/searching/reducing.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/workers/interruptions.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct shrink_arguments {
    std::string target;
    worker_options workers;
    std::optional<std::size_t> trials;
    std::string corpus;
    bool save = false;
    bool json = false;
};

std::string counts(const schedule& schedule) {
    const std::size_t faults = fault_count(schedule);
    return counted(faults, "fault") + " and " +
           counted(schedule.steps.size() + schedule.deviations.size() - faults, "other step");
}

std::string text_of(const schedule& before, const replayed& replay, const shrink_outcome& result) {
    return format_verdict(result.report.verdict, result.report.violation) +
           "before: " + counts(before) + "\n" + indented(*replay.app, before) + replay.note +
           (replay.outcome.edits.empty() ? "" : "repaired:\n" + details_of(replay)) +
           "after: " + counts(result.smallest) + ", in " + std::to_string(result.trials) +
           " trials" + (interruptions::came() != 0 ? ", interrupted" : "") +
           (result.minimal ? "" : ", not minimal yet") + "\n" +
           indented(*replay.app, result.smallest);
}

struct shrink_report : shrink_outcome {
    const schedule& before;
    std::vector<std::string> edits;
    flattened<power_loss_report> power_loss;
    std::optional<std::string> id{};  ///< if saved
    std::optional<std::uint64_t> delay_min_us{};
    schedule after = smallest;
    std::size_t faults_before = fault_count(before);
    std::size_t faults_after = fault_count(after);
    partita::verdict verdict = report.verdict;
    nullable<partita::violation> violation{report.violation};
    std::string trace_hash = to_hex(report.trace_hash);
};
PARTITA_PARTIAL_MESSAGE(shrink_report, before, after, faults_before, faults_after, trials, minimal,
                        verdict, violation, trace_hash, edits, power_loss, id, delay_min_us)

/// A search checks all properties in their order unless the user has selected one, and its shrink
/// must end at the same schedule here. If another property now hides the failure, the application
/// of the replay is the one that shows it.
const application& application_to_shrink(const stored_schedule& input, const search_origin& origin,
                                         const replayed& baseline,
                                         const isolation_options& isolation) {
    const auto& failure = baseline.outcome.report.violation;
    if (origin.property || !input.finding || !failure || may_kill_worker(baseline.outcome.report))
        return *baseline.app;
    const outcome usual = run_warm(*input.app, baseline.outcome.replayed, isolation);
    return usual.violation && same_failure(*usual.violation, *failure) ? *input.app : *baseline.app;
}

int shrink_one(const session& invocation, const shrink_arguments& args) {
    stored_schedule input = find_schedule(args.target, args.corpus);
    (void)resolve(invocation, input);  // replay_stored() reports an error
    const isolation_options isolation = isolation_of(args.workers);
    const interruptions signal_guard;  // a partial result is still printed and saved
    const replayed baseline = replay_stored(invocation, input, isolation);
    if (baseline.is_stale())
        throw failure(input.name + ": stale: " + joined(baseline.outcome.edits));
    const schedule& before = input.schedule;
    if (baseline.outcome.report.verdict == verdict::holds) {
        throw failure(input.name + ": the schedule holds, so there is nothing to shrink");
    }
    search_origin origin = input.finding ? origin_of(*input.finding) : search_origin{};
    if (!input.finding) origin.fixed_parameters = parameters_in(before.application);
    const application& app = application_to_shrink(input, origin, baseline, isolation);
    findings store(app, isolation, {args.corpus, args.save, 1, "shrink", {}, {}, origin});
    process_runner trials(app, {}, isolation);
    judged_runner judged(app, trials, store.assertions());
    const schedule& failing = baseline.outcome.replayed;
    const traced_trial traced = traced_in(trials);
    const reduced_failure reduced = reduce_failure(
        app, {.smallest = failing, .report = baseline.outcome.report, .minimal = false}, judged,
        delay_screen(app, {failing.application, {}, {}}, traced),
        {.shrink = {.plan = origin.plan,
                    .fixed_parameters = *origin.fixed_parameters,
                    .trials_max = args.trials,
                    .traced = traced}});
    const shrink_outcome& result = reduced.shrunk;
    shrink_report report{result, before, baseline.outcome.edits, reduced.power_loss};
    if (reduced.delay_min) report.delay_min_us = microseconds_in(*reduced.delay_min);
    std::string name;
    if (args.save) {
        const counterexample& saved = store.add(result.smallest, result.report);
        store.warn_if_unsaved();
        name = store.name_of(saved.id).value_or("");
        if (!name.empty()) report.id = saved.id;
    }
    if (args.json) {
        print_json(report);
    } else {
        print(
            text_of(before, baseline, result) +
            (reduced.delay_min > duration{0} ? format_least_delay(*reduced.delay_min) + "\n" : "") +
            format_power_loss(report.power_loss));
        if (interruptions::came() == 0)
            print(format_model_need(app, result.smallest, result.report, isolation));
        print(name.empty() ? "replay: " + run_document(invocation,
                                                       with_host_names(baseline.app->host_names,
                                                                       result.smallest),
                                                       baseline.property)
                           : replay_line(invocation, name, args.corpus));
    }
    return interruptions::came() != 0 ? exit_code::inconclusive
                                      : exit_code_of(result.report.verdict);
}

}  // namespace

void add_shrink(declaration& parser, session& invocation) {
    declaration command =
        parser.sub("shrink", "Make a counterexample as small as possible", "3f9c --save");
    auto& args = command.runs<shrink_arguments>(invocation, shrink_one);
    command.path({"ID|FILE", "",
                  "First digits of a counterexample's id, a schedule file or a cluster file", true},
                 args.target);
    command.toggle("--save", "Add the result to the corpus", args.save);
    command.number(
        {"--trials", "N", "Give up after N trials (default: after a fixed amount of work)"},
        {1, UINT64_MAX}, args.trials);
    declare(command, args.workers, true);
    declare_corpus(command, args.corpus);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
