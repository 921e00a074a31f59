#include <random>

#include <cli/commands/base_failures.hpp>
#include <cli/commands/interruptible.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <cli/suites/suite_pages.hpp>
#include <cli/suites/suite_progress_line.hpp>
#include <cli/suites/suite_report.hpp>
#include <engine/replaying/files.hpp>
#include <engine/wording/outcome_text.hpp>
#include <entrances/suites/runners/listing.hpp>
#include <partita/processes/dates.hpp>
#include <partita/processes/threads.hpp>
#include <partita/text/legible.hpp>

#include "program_commands.hpp"

namespace partita::cli {
namespace {

/// The budget and the number of jobs may differ when a command continues.
std::string identity_of(const suite_arguments& args) {
    const suite_options& options = args.suite;
    return as_json(options.set) + as_json(options.variables) +
           as_json(std::vector<std::string>{options.plan.kinds.value_or(""),
                                            options.delay_max.value_or(""), args.corpus}) +
           as_json(std::vector<std::uint64_t>{args.seed.has_value(), args.seed.value_or(0),
                                              args.runs_once, args.no_save, args.skips_known,
                                              options.allows_leaks}) +
           (args.base_directory ? stamp_of(*args.base_directory) : "");
}

suite_results run_tests(const suite_context& context, const suite_arguments& args,
                        test_suite suite) {
    suite_progress_line line(args.progress);
    return run_suite(
        context, std::move(suite),
        {.seed = args.seed ? *args.seed : std::random_device{}(),
         .budget = args.budget,
         .trials_max = args.trials_max,
         .runs_once = args.runs_once,
         .keeps_going = args.keeps_going,
         .saves = !args.no_save,
         .isolation = isolation_of(args.workers),
         .identity = identity_of(args)},
        {.on_start = [&](const suite_results& it) { line.begin(it); },
         .on_wait = [&](const suite_results& it, duration time) { line.show(it, time); },
         .on_record = [&](const listed_test& test,
                          const test_record& record) { line.note(test, record); },
         .prepare_executable = [](const std::string& it) { prepare_places(it); }});
}

void print_descriptions(const suite_context& context, const test_suite& suite, bool is_json) {
    std::vector<schedule> schedules;
    for (const listed_test& each : suite.tests) {
        if (each.is_whole_group || !each.obstacle.empty()) continue;
        const subject target = context.subject_of(each, {});
        schedules.push_back(target.base);
        if (!is_json)
            print((schedules.size() == 1 ? "" : "\n") +
                  description_of(target, context.plan_of(target)));
    }
    if (is_json) print_json(schedules);
}

int test_suite_with(const session& invocation, suite_arguments args) {
    suite_options options = args.suite;
    // At the next noon, all files and certificates exist already, and the day does not end soon.
    constexpr std::chrono::hours until_noon(13);
    options.today = start_date_text(end_of_today() + until_noon);
    if (args.runs_once && (args.seed || args.trials_max || args.keeps_going || options.plan.kinds ||
                           options.delay_max))
        throw failure(
            "--once: has no faults, so expected no --seed, --trials, --keep-going, --kinds or "
            "--delay-max");
    check_files(args);
    check_suite_options(invocation, options);
    suite_context context = context_of(invocation, options);
    context.corpus_file = args.corpus;
    context.skips_known = args.skips_known;
    test_suite suite = interruptible([&] { return list_suite(options); });
    if (args.prints) {
        print_descriptions(context, suite, args.json);
        return exit_code::holds;
    }
    if (const std::optional<int> code = begin_with_base(invocation, args, &options)) return *code;
    context.base = args.base.get();
    const interruptions signal_guard;
    suite_results results = run_tests(context, args, std::move(suite));
    write_pages(invocation, args, results);
    const suite_report report{invocation, args, results};
    print(args.json ? report.as_json_text() : report.as_text());
    if (args.junit) write_file(*args.junit, report.as_junit());
    return exit_code_of(report.end);
}

}  // namespace

void add_test(declaration& parser, session& invocation) {
    declaration command = parser.sub(
        "test", "Find the flaky tests of a suite: go test, pytest, cargo, Maven, Jest and others",
        "--budget 10m -- go test ./...");
    auto& args = command.runs<suite_arguments>(invocation, test_suite_with);
    declare(command, args.suite);
    command.duration(
        {"--budget", "DURATION", "Real time for all tests (default: 3m after each has run once)"},
        {1ms, 24h * 365}, args.budget);
    command.number({"--trials", "N", "End the search of a test after this many trials"},
                   {1, UINT64_MAX}, args.trials_max);
    command.toggle("--once", "Only run each test once, without faults and without its sleeps",
                   args.runs_once);
    command.number({"--seed", "S", "Seed of the searches (default: random, and printed)"}, {},
                   args.seed);
    declare_failures(command, args, "Search a flaky test for further failures");
    declare_results(command, args);
    command.toggle("--verbose", "Print a replay for each excuse after a failure too",
                   args.is_verbose);
    command.describe("--jobs", "Worker processes, 1 to 256 (default: one per processor)");
    command.describe("--junit", "Also write a JUnit report, and a page for each failure");
    command.describe("--html", "Also write a page that explains the worst failure");
    command.describe("--json", "Print JSON, and write a page for each failure");
}

}  // namespace partita::cli
