#include <cli/suites/suite_pages.hpp>

#include <algorithm>
#include <filesystem>

#include <cli/report/terminal.hpp>
#include <cli/why/page.hpp>
#include <partita/trials/test_parameters.hpp>
#include <partita/workers/interruptions.hpp>
#include <partita/workers/task_pool.hpp>

namespace partita::cli {
namespace {

why_subject trial_of(const session& invocation, const suite_arguments& args,
                     const listed_test& test, const kept_failure& entry) {
    why_subject trial{.app = context_of(invocation, args.suite).subject_of(test, {}).app,
                      .schedule = entry.found.schedule,
                      .isolation = isolation_of(args.workers),
                      .program = invocation.program};
    trial.isolation.jobs = 1;
    if (!entry.id.empty()) trial.words = {"replay", entry.id};
    if (!entry.id.empty() && args.corpus != corpus_usual)
        trial.words.insert(trial.words.end(), {"--corpus", args.corpus});
    if (!entry.file.empty()) trial.words = {"replay", entry.file};
    return trial;
}

void write_worst_page(const session& invocation, const suite_arguments& args,
                      const suite_results& results) {
    const std::vector<test_record>& records = results.progress.records;
    const auto worst = std::ranges::min_element(records, {}, &test_record::status);
    if (!fails_run(worst->status()) || interruptions::came() != 0)
        return complain(args.html.value() + ": not written: no test has failed");
    const listed_test& test =
        results.suite.tests.at(static_cast<std::size_t>(worst - records.begin()));
    write_page(args.html.value(),
               diagnose(trial_of(invocation, args, test, worst->failures.front())));
}

}  // namespace

void write_pages(const session& invocation, const suite_arguments& args, suite_results& results) {
    constexpr std::chrono::minutes page_time_max(2);
    const std::filesystem::path usual =
        args.junit || args.json ? std::filesystem::path(suite_directory) / "pages" : "";
    task_pool pool;
    for (std::size_t index = 0; index < results.suite.tests.size(); ++index) {
        const listed_test& test = results.suite.tests[index];
        for (kept_failure& each : results.progress.records[index].failures) {
            while (pool.size() >= args.workers.jobs || !pool.has_room()) pool.wait();
            if (interruptions::came() != 0 || each.found.status == test_status::unsupported)
                continue;
            pool.start({.body =
                            [&](const task_output& output) {
                                output.send(publish_page(
                                    test.name, trial_of(invocation, args, test, each), usual));
                            },
                        .on_values = [&each](frame_reader it) { it.take(each.page); },
                        .on_end =
                            [](const task_end& it) {
                                if (!it.error.empty()) complain("warning: no page: " + it.error);
                            },
                        .deadline = task_pool::clock::now() + page_time_max});
        }
    }
    while (pool.size() != 0) pool.wait();
    if (args.html) write_worst_page(invocation, args, results);
}

}  // namespace partita::cli
