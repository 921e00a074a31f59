#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <cli/suites/listing.hpp>
#include <cli/suites/suite_report.hpp>
#include <models/replaying/files.hpp>
#include <models/wording/outcome_text.hpp>

#include "program_commands.hpp"

namespace partita::cli {
namespace {

int test_suite_with(const session& invocation, const suite_arguments& args) {
    const suite_options& options = args.suite;
    if (args.runs_once &&
        (args.seed || args.keeps_going || options.plan.kinds || options.delay_max))
        throw failure(
            "--once: has no faults, so expected no --seed, --keep-going, --kinds or --delay-max");
    if (args.junit) check_distinct(*args.junit, args.corpus);
    check_suite_options(invocation, options);
    const suite_results results = run_suite(invocation, args, list_suite(options));
    const suite_report report{invocation, args, results};
    print(args.json ? report.as_json_text() : report.as_text());
    if (args.junit) write_file(*args.junit, report.as_junit());
    return exit_code_of(report.verdict());
}

}  // namespace

void add_test(declaration& parser, session& invocation) {
    declaration command = parser.sub(
        "test", "Find the flaky tests of a suite: go test, pytest, cargo, GoogleTest, CTest",
        "--budget 10m -- go test ./...");
    auto& args = command.runs<suite_arguments>(invocation, test_suite_with);
    declare(command, args.suite);
    command.duration(
        {"--budget", "DURATION", "Real time for all tests (default: 3m after each has run once)"},
        {1ms, 24h * 365}, args.budget);
    command.toggle("--once", "Only run each test once, without faults and without its sleeps",
                   args.runs_once);
    command.number({"--seed", "S", "Seed of the searches (default: random, and printed)"}, {},
                   args.seed);
    command.toggle("--keep-going", "Search a flaky test for further failures", args.keeps_going);
    command.toggle("--no-save", "Do not save counterexamples to the corpus", args.no_save);
    declare(command, args.workers, true);
    command.describe("--jobs", "Worker processes, 1 to 256 (default: one per processor)");
    declare_progress(command, args.progress);
    declare_corpus(command, args.corpus);
    command.output({"--junit", "FILE", "Also write a JUnit report, and a page for each failure"},
                   args.junit, "<");
    command.toggle("--json", "Print JSON, and write a page for each failure", args.json);
}

}  // namespace partita::cli
