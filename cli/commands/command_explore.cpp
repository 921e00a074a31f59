#include <ctime>
#include <random>

#include <cli/options/plan_options.hpp>
#include <cli/options/reproduction.hpp>
#include <cli/options/trial_options.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <cli/searches/code_report.hpp>
#include <cli/searches/extension.hpp>
#include <cli/searches/search_report.hpp>
#include <engine/replaying/files.hpp>
#include <engine/replaying/input_files.hpp>
#include <engine/searching/exploration.hpp>
#include <engine/searching/findings.hpp>
#include <engine/wording/outcome_text.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>
#include <partita/trials/programs.hpp>
#include <partita/trials/supervision.hpp>
#include <partita/trials/system_kind.hpp>
#include <partita/workers/interruptions.hpp>
#include "commands.hpp"
#include "explore_report.hpp"
#include "search_file.hpp"
#include "trial_log.hpp"

namespace partita::cli {
namespace {

using explored::explore_arguments;
using explored::explore_report;

/// The counted work of a search of actors without limits: about 20 s of one core.
constexpr std::uint64_t search_work_usual = 12'000'000;

exploration search(const session& invocation, const subject& target, const fault_plan& plan,
                   const explore_arguments& args, const search_extension::preparation& setup,
                   const std::optional<search_file>& continued, findings& store) {
    explore_options draws = args.options;
    draws.seed = *args.seed;
    // The usual number would end a search of programs long before its budget.
    if (args.trials || detail::system_of(target.app).budgets.search_time) {
        draws.trials_max = args.trials.value_or(UINT64_MAX);
    } else if (!detail::system_of(target.app).budgets.shares_worker) {
        draws.work_max = args.budget || setup.budget ? UINT64_MAX : search_work_usual;
    }
    for (const std::string& each : draws.parts_off) {
        if (std::ranges::count(search_parts(), each) == 0)
            throw failure("--without: found " + shown(each) + ", expected one of " +
                          joined(search_parts()));
    }
    if (draws.is_floor && !draws.parts_off.empty())
        throw failure("--without: the floor has no parts");
    std::optional<trial_log> log;
    if (args.log_file) {
        log.emplace(*args.log_file);
        draws.on_trial = [&](const searched_trial& it) { log->add(it); };
    }
    std::optional<known_bugs> skipped = skipped_bugs(invocation, target, args);
    progress_bar bar(args.progress);
    search_request request{.target = target,
                           .plan = plan,
                           .isolation = isolation_of(args.workers),
                           .budget = setup.budget ? setup.budget : args.budget,
                           .overrun = setup.overrun,
                           .keeps_going = args.keeps_going,
                           .shrinks = !args.no_shrink,
                           .judges_first_start = args.options.judges_first_start,
                           .skipped = skipped ? &*skipped : nullptr,
                           .base = args.base.get(),
                           .store = &store,
                           .on_progress = [&](const progress& it) { bar.show(it); }};
    // The shrink of actors ends before anyone could read this.
    if (detail::system_of(target.app).budgets.search_time) {
        request.on_shrink_trial = [&](std::uint64_t trials) { bar.show_shrink(trials); };
        request.on_failure = [&](const schedule& failing, const trial_report& report) {
            if (!args.json) bar.announce(explored::format_unshrunk(target.app, failing, report));
        };
    }
    random_options source{
        .draws = draws, .named = named_kinds(args.plan, target), .suspect = setup.suspect};
    if (continued) {
        source.draws.memory = continued->start();
        source.on_checkpoint = [&](const exploration& it) { continued->save(it); };
    }
    exploration result = search_at_random(request, source);
    if (continued) continued->save(result);
    for (const excuse each : setup.excuses) result.excuses.grant(each, target.base, result.trials);
    if (args.all_occur && !result.facts.lack)
        result.facts.lack = explored::missed_condition(target.app, result.outcome);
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

std::vector<explored::group_report> group_reports(const search_report& common) {
    std::vector<explored::group_report> reports;
    for (const bug_group& each : common.result.bugs)
        reports.push_back({each, {explored::finding_report{each}}, {common.name_of(each)}});
    return reports;
}

/// The commands of a cluster file are the work of its clients.
bool can_draw_commands(const application& app) {
    return !app.script && !app.commands.empty() &&
           detail::system_of(app).faults->exhaustive_plan().allows(fault_kind::omission);
}

/// Throws failure if one of the files of the search would replace another.
void check_further_files(const explore_arguments& args) {
    for (const auto& report : {args.junit, args.html, args.log_file}) {
        if (report && args.continued_file) check_distinct(*report, *args.continued_file);
    }
    for (const auto& other : {args.junit, args.html, std::optional(args.corpus)}) {
        if (other && args.log_file) check_distinct(*args.log_file, *other);
    }
}

void check_ways_of_drawing(const explore_arguments& args, const subject& target) {
    if (args.options.examined_percent &&
        target.app.find_command(detail::examine_command) == nullptr)
        warn_of_idle_option("--examine", "only the trials of a cluster have an examination");
    if (args.options.is_floor && (args.continued_file || args.trial.file ||
                                  !args.trial.lines.empty() || args.options.commands_max != 0))
        throw failure(
            "--floor draws whole trials: expected no --continue, --schedule, --with or --commands");
}

/// A snapshot keeps what a program has read before a change, so its trials differ from new ones.
void name_changed_input(std::timespec start, const application& app, const schedule& input,
                        const isolation_options& isolation) try {
    const std::vector<std::string> paths = inputs_changed_since(start, app, input, isolation);
    if (paths.empty()) return;
    complain(escaped(paths.front()) +
             " has changed during the search, which can be the cause: search again");
} catch (const interrupted&) {
    return;
}

int explore_with(const session& invocation, explore_arguments args) {
    if (!args.seed) args.seed = std::random_device{}();
    const subject target = subject_of(invocation, args.trial);
    const fault_plan plan = random_plan_of(args.plan, target);
    warn_of_idle_options(args.trial, args.plan, target);
    if (args.options.commands_max != 0 && !can_draw_commands(target.app))
        warn_of_idle_option("--commands", "the search draws no commands for this target");
    check_ways_of_drawing(args, target);
    check_files(args);
    check_further_files(args);
    check_first_start(target.app, target.base, args.options.judges_first_start);
    if (args.prints) {
        print(args.json ? to_json(target.base) + "\n"
                        : description_of(target, plan) + drawn_settings(target, plan));

        return exit_code::holds;
    }
    if (const std::optional<int> code = begin_with_base(invocation, args)) return *code;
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
                   {args.corpus, !args.no_save, 1, "random", std::to_string(*args.seed),
                    screen_of(extension), origin_of(target, plan)});
    std::optional<search_file> continued;
    if (args.continued_file) continued.emplace(*args.continued_file, target, plan);
    const interruptions signal_guard;
    const auto setup = extension != nullptr ? extension->prepare(target, isolation)
                                            : search_extension::preparation{};
    if (!args.json) print(target.note + "seed: " + std::to_string(*args.seed) + "\n");
    if (!args.json && continued) print(continued->start_in_words());
    std::timespec start{};
    (void)std::timespec_get(&start, TIME_UTC);
    const exploration result = search(invocation, target, plan, args, setup, continued, store);
    const search_report common{invocation, args, target, result, store};
    const auto& leak = result.leak;

    flattened<extension_report> additions;
    if (extension != nullptr) additions.group = extension->conclude(result);
    const std::string workload = workload_of(target, result.outcome, args.options.commands_max);
    const fault_lengths lengths =
        result.outcome.draws_lengths ? fault_lengths::all_drawn : fault_lengths::stalls_drawn;
    const explore_report report{
        .invocation = invocation,
        .args = args,
        .target = target,
        .result = result,
        .common = common,
        .bounds = {frame_of(target, args.plan, workload), plan, lengths},
        .counterexamples = store.stored_ids(),

        .extension = additions,
        .bugs = only_if(args.keeps_going || result.bugs.size() > 1, group_reports(common))};
    if (args.json) {
        print_json(report);
    } else if (leak) {
        print(format_nondeterminism(invocation, *leak, args.trial.property));
    } else {
        print(explored::format_report(report));
        if (!result.bugs.empty()) print(common.next_commands(result.bugs.front()));
    }
    if (args.all_occur && report.sometimes.empty())
        warn_of_idle_option("--all-occur", "no trial has declared a 'sometimes' condition");

    if (leak) name_changed_input(start, target.app, leak->schedule, isolation);
    if (leak && report.coverage)
        complain("a program that reads its own code notices --coverage: try without it");
    finish_coverage(report.coverage, args.code);
    return common.finish("explore");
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
    command.word({"--continue", "FILE",
                  "Start from what earlier searches have stored in FILE, and add to it"},
                 args.continued_file);
    declare_delay_max(command, args.trial.delay_max);
    declare_failures(command, args, "Continue after a failure, and group the failures by cause");
    declare_first_start(command, args.options.judges_first_start);
    command.number({"--commands", "N", "At most N commands in one workload"}, {1, 10'000},
                   args.options.commands_max);
    command.toggle("--no-shrink", "Skip the final shrinking of the counterexample", args.no_shrink);
    command.number({"--examine", "PERCENT",
                    "How many trials of a cluster end with restarts and reads (default: 8, and "
                    "more in sweeps)"},
                   {0, 100}, args.options.examined_percent);
    command.words({"--without", "PART", "Switch a part of the search off, to measure it"},
                  args.options.parts_off);
    command.toggle("--floor",
                   "Draw long trials of plain randomness instead, to compare the search with",
                   args.options.is_floor);
    command.toggle("--all-occur",
                   "Exit 4 if one of the application's 'sometimes' conditions never occurred",
                   args.all_occur);
    declare_results(command, args);
    declare(command, args.code, mapper);
    command.word({"--trial-log", "FILE", "Also write one line of JSON for each trial"},
                 args.log_file);
    command.toggle("--verbose", "Also print all bounds, settings and counters", args.is_verbose);
}

}  // namespace partita::cli
