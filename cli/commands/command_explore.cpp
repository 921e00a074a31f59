#include <memory>
#include <random>

#include <partita/schedules/codec.hpp>

#include <cli/options/plan_options.hpp>
#include <cli/options/reproduction.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/certificate_text.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/occurrences.hpp>
#include <cli/report/outcome_text.hpp>
#include <cli/report/terminal.hpp>
#include <cli/searches/exploration.hpp>
#include <cli/searches/findings.hpp>
#include <partita/text/json.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>
#include <partita/workers/interruptions.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct explore_arguments {
    trial_options trial;
    plan_options plan;
    worker_options workers;
    std::optional<std::uint64_t> seed;
    std::uint64_t trials = 10'000;
    std::uint64_t commands = 0;
    bool no_shrink = false;
    bool no_save = false;
    bool all_occur = false;
    std::string corpus;
    std::string progress;
    bool json = false;
};

void declare_all(declaration& parser, explore_arguments& args) {
    declare(parser, args.trial);
    declare(parser, args.plan);
    parser.number({"--seed", "S", "Seed that makes the search repeatable (random; printed)"}, {},
                  args.seed);
    parser.number({"--trials", "N", "At most N trials (10000)"}, {1, UINT64_MAX}, args.trials);
    parser.number({"--commands", "N", "At most N commands in one workload"}, {1, 10'000},
                  args.commands);
    parser.toggle("--no-shrink", "Do not shrink further than RapidCheck does", args.no_shrink);
    parser.toggle("--no-save", "Do not save counterexamples to the corpus", args.no_save);
    parser.toggle("--all-occur", "Exit 4 if a 'sometimes' condition never occurred",
                  args.all_occur);
    declare(parser, args.workers, true);
    declare_progress(parser, args.progress);
    declare_corpus(parser, args.corpus);
    parser.toggle("--json", "Print JSON", args.json);
}

exploration search(const subject& target, const fault_plan& plan, const explore_arguments& args,
                   findings& store) {
    explore_options options;
    options.seed = *args.seed;
    options.trials_max = args.trials;
    options.commands_max = args.commands;
    if (target.has_schedule) options.base = target.base;
    // Store it before shrinking, which may take long.
    options.found = [&](const schedule& failing, const trial_report& report) {
        (void)store.add(failing, report);
    };
    return explore_isolated(
        {target.of, target.base.application, plan, options, !args.no_shrink, args.progress},
        isolation_of(args.workers));
}

/// The verdict of the whole search.
verdict verdict_of(const exploration& result, const explore_arguments& args) {
    if (result.smallest) return result.smallest->report.verdict;
    if (result.outcome.report) return result.outcome.report->verdict;
    const bool untested = args.all_occur && some_never(result.outcome.occurred);
    const bool open = result.outcome.inconclusive != 0 || result.outcome.interrupted || untested;
    return open ? verdict::inconclusive : verdict::holds;
}

std::string json_of_inconclusive(const session& invocation, const exploration& result) {
    if (!result.outcome.first_inconclusive) return "null";
    const auto& [tried, report] = *result.outcome.first_inconclusive;
    return json_object{}
        .raw("reason", json_of(report.violation))
        .raw("schedule", to_json(tried))
        .text("command", run_document(invocation, tried))
        .done();
}

std::string json_text(const session& invocation, const subject& target, const exploration& result,
                      const explore_arguments& args, const fault_plan& plan,
                      const trial_frame& scope, const findings& store,
                      const std::optional<nondeterminism>& leak) {
    json_object json;
    json.text("application", target.of.name).number("seed", *args.seed);
    json.number("trials", result.outcome.trials).number("executions", result.outcome.executions);
    json.text("digest", to_hex(result.outcome.digest));
    json.number("inconclusive", result.outcome.inconclusive);
    json.raw("first_inconclusive", json_of_inconclusive(invocation, result));
    json.flag("interrupted", interruptions::came() != 0);
    json.number("failing", result.outcome.found ? 1 : 0)
        .text("verdict", to_text(verdict_of(result, args)));
    if (result.smallest) {
        const shrink_outcome& found = *result.smallest;
        json.raw("violation", json_of(found.report.violation));
        json.text("trace_hash", to_hex(found.report.trace_hash));
        json.raw("schedule", to_json(found.smallest))
            .raw("generated", to_json(*result.outcome.found));
        json.number("shrink_trials", found.trials);
    }
    json.raw("bounds", json_of(plan, scope))
        .raw("tested", json_of_tested(target.of, plan, result.outcome));
    json.raw("sometimes", json_of_occurrences(target.of, result.outcome.occurred));
    json.raw("counterexamples", json_texts(store.stored_ids())).real("seconds", result.seconds);
    json.real("trials_per_second",
              static_cast<double>(result.outcome.trials) / std::max(result.seconds, 1e-6));
    if (leak) json.raw("nondeterminism", json_of(*leak));
    return json.done() + "\n";
}

trial_frame frame_of(const subject& target, const explore_arguments& args) {
    const settings config = value_or_throw(settings_of(target.of, target.base.application));
    const std::uint64_t most = args.commands != 0 ? args.commands : target.of.commands_most;
    return {config.number("nodes"),
            target.has_schedule ? "the given schedule"
            : target.of.script  ? "the commands of its script"
                                : "up to " + counted(most, "command"),
            !config.is("overlay", "none"), args.plan.membership};
}

std::string inconclusive_in_words(const session& invocation, const exploration& result) {
    if (!result.outcome.first_inconclusive) return "";
    const auto& [tried, report] = *result.outcome.first_inconclusive;
    const auto& reason = report.violation;
    return "the first inconclusive trial: " +
           (reason ? reason->kind + ": " + reason->explanation : "no reason given") + "\nit was " +
           run_document(invocation, tried);
}

/// Names the world parameters that the search varies because the user did not set them.
std::string varied_in_words(const application_reference& reference) {
    const bool seed = !reference.parameters.contains("seed");
    const bool latency = !reference.parameters.contains("latency");
    if (!seed && !latency) return "";
    return std::string("; in some trials another ") + (latency ? "latency" : "") +
           (latency && seed ? " and " : "") + (seed ? "world seed" : "");
}

std::string text_of(const session& invocation, const exploration& result) {
    std::string text = counted(result.outcome.trials, "trial") + ", " +
                       counted(result.outcome.executions, "execution") + ", " +
                       (result.smallest ? "1" : "0") + " failing";
    if (result.outcome.inconclusive != 0)
        text += ", " + grouped(result.outcome.inconclusive) + " inconclusive";
    text += "\n";
    if (interruptions::came() != 0) text += "interrupted: this is what there was by then\n";
    if (!result.smallest) return text + inconclusive_in_words(invocation, result);
    const shrink_outcome& found = *result.smallest;
    text += "found with " + counted(fault_count(*result.outcome.found), "fault") + ", shrunk to " +
            std::to_string(fault_count(found.smallest)) + " in " + counted(found.trials, "trial") +
            ":\n" + indented(found.smallest);
    return text + in_words(found.report.verdict, found.report.violation);
}

std::string bounds_in_words(const application_reference& reference, const fault_plan& plan,
                            const trial_frame& scope) {
    std::vector<std::string> faults;
    for (const fault_kind kind : kinds_of(plan)) faults.push_back(in_words(plan, kind));
    if (limits_nodes(plan))
        faults.push_back("faulty nodes <= " + std::to_string(plan.tolerance) + " at once");
    const std::string searched =
        "at random: " + in_words(scope) +
        (scope.overlay && !scope.membership ? ", except by faults that last" : "") +
        varied_in_words(reference);
    return "\n" + fields("searched", {searched}) + fields("faults", faults);
}

/// For applications that report notes as well as commands.
std::string happened_in_words(const application& app, const exploration& result,
                              const isolation_options& isolation) {
    if (app.told.empty() || !result.smallest) return "";
    return account_of(app, run_isolated(app, result.smallest->smallest, isolation));
}

std::string closing_line(const session& invocation, const findings& store,
                         const std::string& corpus_file) {
    const counterexample& first = store.all().front();
    if (const auto name = store.name_of(first)) return replay_line(invocation, *name, corpus_file);
    return "replay: " + run_document(invocation, first.schedule);
}

int explore_with(const session& invocation, explore_arguments args) {
    if (!args.seed) args.seed = std::random_device{}();
    const subject target = subject_of(invocation, args.trial);
    const fault_plan plan =
        with_overlay(with_custom(plan_of(args.plan, usual_fault_kinds()), target.of, args.plan),
                     target.of, target.base.application, args.plan);
    if (args.commands != 0 && (args.trial.file || !args.trial.lines.empty()))
        throw failure("--commands: with --schedule or --with, the workload is fixed");
    const trial_frame scope = frame_of(target, args);
    const isolation_options isolation = isolation_of(args.workers);
    findings store(target.of, isolation,
                   {args.corpus, !args.no_save, 1, "random", std::to_string(*args.seed)});
    if (!args.json) print(target.note + "seed: " + std::to_string(*args.seed) + "\n");
    const interruptions signal_guard;
    const exploration result = search(target, plan, args, store);
    const auto leak = leak_in(target.of, result, isolation);
    if (leak) {
        if (!store.all().empty()) store.withdraw();
    } else if (result.smallest) {
        (void)store.replace(result.smallest->smallest, result.smallest->report);
    }
    if (args.json) {
        print(json_text(invocation, target, result, args, plan, scope, store, leak));
    } else {
        if (!leak) {
            print(text_of(invocation, result) + happened_in_words(target.of, result, isolation) +
                  bounds_in_words(target.base.application, plan, scope) +
                  tested_in_words(target.of, plan, result.outcome) +
                  in_words(target.of, result.outcome.occurred, result.outcome.trials));
        }
        if (leak)
            print(in_words(*leak) +
                  "replay: " + run_document(invocation, leak->schedule, "--twice"));
        if (!store.all().empty()) print(closing_line(invocation, store, args.corpus));
    }
    store.warn_if_unsaved();
    if (leak) return exit_code::nondeterministic;
    return interruptions::came() != 0 ? exit_code::inconclusive
                                      : exit_code_of(verdict_of(result, args));
}

}  // namespace

void add_explore(declaration& parser, session& invocation) {
    const auto args = std::make_shared<explore_arguments>();
    declaration command = parser.sub(
        "explore", "Try random workloads and faults",
        invocation.program + " explore lampson-2pc --kinds omission --seed 1 --trials 10000");
    declare_all(command, *args);
    command.chosen([&invocation, args] {
        invocation.chosen = [&invocation, args] { return explore_with(invocation, *args); };
    });
}

}  // namespace partita::cli
