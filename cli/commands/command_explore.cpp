#include <random>

#include <cli/options/plan_options.hpp>
#include <cli/options/reproduction.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <cli/searches/code_report.hpp>
#include <cli/searches/exploration.hpp>
#include <cli/searches/extension.hpp>
#include <cli/searches/findings.hpp>
#include <cli/searches/known_causes.hpp>
#include <cli/searches/sensitivity.hpp>
#include <cli/why/page.hpp>
#include <models/wording/outcome_text.hpp>
#include <partita/trials/delays.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/system_kind.hpp>
#include <partita/workers/interruptions.hpp>
#include "commands.hpp"
#include "explore_report.hpp"

namespace partita::cli {
namespace {

using explored::explore_arguments;
using explored::explore_report;

/// The counted work of a search of actors without limits: about 20 s of one core.
constexpr std::uint64_t search_work_usual = 12'000'000;

exploration search(const subject& target, const fault_plan& plan, const explore_arguments& args,
                   const search_extension::preparation& setup, findings& store) {
    explore_options options = args.options;
    options.seed = *args.seed;
    // The usual number would end a search of programs long before its budget.
    if (args.trials || detail::system_of(target.app).budgets.search_time) {
        options.trials_max = args.trials.value_or(UINT64_MAX);
    } else if (!detail::system_of(target.app).budgets.shares_worker) {
        options.work_max = args.budget || setup.budget ? UINT64_MAX : search_work_usual;
    }
    if (target.has_schedule) options.base = target.base;
    options.has_usual_workload = target.has_usual_workload;
    // Store it before shrinking, which may take long.
    options.found = [&](const schedule& failing, const trial_report& report) {
        (void)store.add(failing, report);
    };
    const auto on_shrunk = [&](const shrink_outcome* shrunk) {
        if (shrunk == nullptr) return store.withdraw();
        (void)store.replace(shrunk->smallest, shrunk->report);
    };
    const isolation_options isolation = isolation_of(args.workers);
    exploration result =
        explore_isolated({.app = target.app,
                          .reference = target.base.application,
                          .plan = plan,
                          .options = options,
                          .shrinks = !args.no_shrink,
                          .progress = args.progress,
                          .budget = setup.budget ? setup.budget : args.budget,
                          .overrun = setup.overrun,
                          .keeps_going = args.keeps_going,
                          .skipped_causes = args.skips_known ? known_causes(target, args.corpus)
                                                             : std::vector<known_cause>{},
                          .on_shrunk = on_shrunk,
                          .assertions = &store.assertions(),
                          .delay_max = args.delay_max},
                         isolation);
    if (!setup.suspect || result.outcome.found || result.leak || interruptions::came() != 0)
        return result;
    options.base = setup.suspect;
    options.has_usual_workload = false;
    options.trials_max = 1;
    options.work_max.reset();
    const exploration last = explore_isolated({.app = target.app,
                                               .reference = setup.suspect->application,
                                               .plan = plan,
                                               .options = options,
                                               .shrinks = false,
                                               .progress = args.progress},
                                              isolation);
    ++result.outcome.trials;
    ++result.outcome.executions;
    result.outcome.inconclusive += last.outcome.inconclusive;
    if (!result.outcome.first_inconclusive)
        result.outcome.first_inconclusive = last.outcome.first_inconclusive;
    result.outcome.found = last.outcome.found;
    result.outcome.report = last.outcome.report;
    result.smallest = last.smallest;
    result.leak = last.leak;
    return result;
}

std::string workload_of(const subject& target, const explore_outcome& outcome,
                        std::size_t commands_max) {
    if (target.has_schedule && (outcome.draws_commands || !target.has_usual_workload))
        return "the given schedule";
    if (target.app.script) return "the commands of its script";
    if (target.app.commands.empty()) return "no commands";
    if (outcome.starts_clients && !target.has_schedule) return "drawn workloads";
    if (!outcome.draws_commands) return "the workload of the clients";
    return "up to " +
           counted(commands_max != 0 ? commands_max : target.app.commands_most, "command");
}

void write_finding(const explore_report& report, const findings& store) {
    const explore_arguments& args = report.args;
    if (store.all().empty() || report.interrupted)
        return complain(*args.html + ": not written: no counterexample was found and shrunk");
    const counterexample& first = store.all().front();
    const stored_schedule input =
        as_stored(first, store.name_of(first).value_or("-"), args.no_save ? "" : args.corpus);
    const isolation_options isolation = isolation_of(args.workers);
    const replayed replay = replay_stored(report.invocation, input, isolation);
    write_page(*args.html, diagnose(replayed_subject(report.invocation, input, replay, args.corpus,
                                                     isolation)));
}

std::vector<explored::group_report> group_reports(const exploration& result,
                                                  const findings& store) {
    std::vector<explored::group_report> reports;
    for (std::size_t index = 0; index < result.groups.size(); ++index) {
        const bug_group& each = result.groups[index];
        reports.push_back({each,
                           {explored::finding_report{each.shrunk, each.generated, each.delay_min}},
                           {store.name_of(store.all().at(index))}});
    }
    return reports;
}

/// The commands of a cluster file are the work of its clients.
bool can_draw_commands(const application& app) {
    return !app.script && !app.commands.empty() &&
           detail::system_of(app).faults->exhaustive_plan().allows(fault_kind::omission);
}

int explore_with(const session& invocation, explore_arguments args) {
    if (!args.seed) args.seed = std::random_device{}();
    const subject target = subject_of(invocation, args.trial);
    const fault_plan plan = random_plan_of(args.plan, target);
    warn_of_idle_options(args.trial, args.plan, target);
    if (args.options.commands_max != 0 && !can_draw_commands(target.app))
        warn_of_idle_option("--commands", "the search draws no commands for this target");
    check_delay_max(target.app, args.delay_max);
    check_first_start(target.app, target.base, args.options.judges_first_start);
    start_coverage(target.app, args.code);
    if (!args.budget && !args.trials) {
        args.budget = detail::system_of(target.app).budgets.search_time;
        args.options.ends_if_idle = args.budget.has_value();
    }
    if (args.options.commands_max != 0 && (args.trial.file || !args.trial.lines.empty()))
        throw failure("--commands: with --schedule or --with, the workload is fixed");
    const isolation_options isolation = isolation_of(args.workers);
    search_extension* const extension = invocation.extension;
    findings store(target.app, isolation,
                   {args.corpus, !args.no_save, 1, "random", std::to_string(*args.seed), extension,
                    origin_of(target, plan)});
    const auto setup = extension != nullptr ? extension->prepare(target, isolation)
                                            : search_extension::preparation{};
    if (!args.json) print(target.note + "seed: " + std::to_string(*args.seed) + "\n");
    const interruptions signal_guard;
    const exploration result = search(target, plan, args, setup, store);
    const auto leak = leak_in(target.app, result, isolation);
    if (leak || (result.smallest && result.smallest->report.verdict == verdict::holds)) {
        if (store.all().size() > result.groups.size()) store.withdraw();
    } else if (result.smallest && result.groups.empty()) {
        (void)store.replace(result.smallest->smallest, result.smallest->report);
    }
    flattened<extension_report> additions;
    if (extension != nullptr) additions.group = extension->conclude(result);
    const std::string workload = workload_of(target, result.outcome, args.options.commands_max);
    const fault_lengths lengths =
        result.outcome.draws_lengths ? fault_lengths::all_drawn : fault_lengths::stalls_drawn;
    const explore_report report{.invocation = invocation,
                                .args = args,
                                .target = target,
                                .result = result,
                                .bounds = {frame_of(target, args.plan, workload), plan, lengths},
                                .counterexamples = store.stored_ids(),
                                .nondeterminism = leak,
                                .extension = additions,
                                .bugs = only_if(args.keeps_going, group_reports(result, store))};
    if (args.json) {
        print_json(report);
    } else if (leak) {
        print(format_nondeterminism(invocation, *leak, args.trial.property));
    } else {
        print(explored::format_report(report));
        if (!store.all().empty()) {
            if (const auto id = store.name_of(store.all().front()))
                print(explain_line(invocation, *id, args.corpus));
            print(store.replay_of_first(invocation)
                      .value_or(
                          "replay: " +
                          run_document(
                              invocation,
                              with_host_names(target.app.host_names,
                                              result.smallest ? canonical(result.smallest->smallest)
                                                              : store.all().front().schedule),
                              args.trial.property)));
        }
    }
    if (args.all_occur && report.sometimes.empty())
        warn_of_idle_option("--all-occur", "no trial has declared a 'sometimes' condition");
    store.warn_if_unsaved();
    if (leak && report.coverage)
        complain("a program that reads its own code notices --coverage: try without it");
    finish_coverage(report.coverage, args.code);
    if (args.html) write_finding(report, store);
    if (leak) return exit_code::nondeterministic;
    return interruptions::came() != 0 ? exit_code::inconclusive : exit_code_of(report.verdict);
}

}  // namespace

void add_explore(declaration& parser, session& invocation, detail::code_mapper mapper) {
    declaration command = parser.sub("explore", "Search for a failure with random faults",
                                     "lampson-2pc --kinds omission --seed 1 --trials 10000");
    auto& args = command.runs<explore_arguments>(invocation, explore_with);
    declare(command, args.trial);
    declare(command, args.plan);
    command.number(
        {"--seed", "S", "Seed that makes the search repeatable (default: random, and printed)"}, {},
        args.seed);
    command.number({"--trials", "N", "At most N trials (default for actors: about 20 s of work)"},
                   {1, UINT64_MAX}, args.trials);
    command.duration(
        {"--budget", "DURATION",
         "Stop after this real time, such as 60s (default for programs, without --trials: 3m)"},
        {1ms, 24h * 365}, args.budget);
    declare_delay_max(command, args.delay_max);
    command.toggle("--keep-going", "Continue after a failure, and group the failures by cause",
                   args.keeps_going);
    declare_first_start(command, args.options.judges_first_start);
    command.toggle("--skip-known",
                   "Ignore failures with the cause of a counterexample in the corpus",
                   args.skips_known);
    command.number({"--commands", "N", "At most N commands in one workload"}, {1, 10'000},
                   args.options.commands_max);
    command.toggle("--no-shrink", "Skip the final shrinking of the counterexample", args.no_shrink);
    command.toggle("--no-save", "Do not save counterexamples to the corpus", args.no_save);
    command.toggle("--all-occur",
                   "Exit 4 if one of the application's 'sometimes' conditions never occurred",
                   args.all_occur);
    declare(command, args.workers, true);
    declare_progress(command, args.progress);
    declare_corpus(command, args.corpus);
    declare(command, args.code, mapper);
    declare_html(command, args.html);
    command.toggle("--verbose", "Also print all bounds, settings and counters", args.is_verbose);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
