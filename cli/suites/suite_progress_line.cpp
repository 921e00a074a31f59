#include <cli/suites/suite_progress_line.hpp>

#include <unistd.h>

#include <iostream>
#include <utility>

#include <cli/report/progress_bar.hpp>
#include <cli/report/terminal.hpp>
#include <engine/wording/json_report.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/number.hpp>

namespace partita::cli {
namespace {

using namespace std::chrono_literals;

constexpr duration quiet_time = 10s;

struct suite_counts {
    double seconds = 0;
    std::uint64_t tests = 0;
    std::uint64_t tests_run = 0;
    std::uint64_t tests_searched = 0;
    std::uint64_t trials = 0;
    std::uint64_t failing = 0;
};
PARTITA_PARTIAL_MESSAGE(suite_counts, seconds, tests, tests_run, tests_searched, trials, failing)

suite_counts counts_of(const suite_results& results, duration time) {
    suite_counts counts{.seconds = std::chrono::duration<double>(time).count()};
    for (std::size_t index = 0; index < results.suite.tests.size(); ++index) {
        const test_record& each = results.progress.records[index];
        counts.trials += each.trials;
        if (results.suite.tests[index].is_whole_group) continue;
        ++counts.tests;
        counts.tests_run += each.has_run ? 1 : 0;
        counts.tests_searched += each.time() != each.first_time ? 1 : 0;
        counts.failing += fails_run(each.status()) ? 1 : 0;
    }
    return counts;
}

std::string counts_text(const suite_counts& counts) {
    const bool are_all_run = counts.tests_run == counts.tests;
    return rough_duration(counts.seconds) + ": " +
           grouped(are_all_run ? counts.tests_searched : counts.tests_run) + " of " +
           counted(counts.tests, "test") + (are_all_run ? " searched, " : " run, ") +
           counted(counts.trials, "trial") + ", " + grouped(counts.failing) + " flaky or failing";
}

}  // namespace

suite_progress_line::suite_progress_line(const std::string& form)
    : as_json_(form == progress_json_form), is_on_terminal_(!as_json_ && errors_on_terminal()) {}

void suite_progress_line::begin(const suite_results& results) {
    time_ = results.progress.time;
    due_ = time_ + (as_json_ || is_on_terminal_ ? duration{0} : quiet_time);
    if (results.has_resumed && !as_json_)
        complain("continuing after " + counts_text(counts_of(results, time_)));
}

void suite_progress_line::erase() {
    if (std::exchange(is_drawn_, false)) std::cerr << "\r\x1b[K" << std::flush;
}

void suite_progress_line::show(const suite_results& results, duration time) {
    constexpr std::size_t usual_columns = 80;
    time_ = time;
    if (time < due_) return;
    due_ = time + (as_json_ || is_on_terminal_ ? duration(500ms)
                   : time < 1min               ? quiet_time
                                               : duration(1min));
    const suite_counts counts = counts_of(results, time);
    if (as_json_) return complain(as_json(counts));
    if (!is_on_terminal_) return complain(counts_text(counts));
    std::cerr << "\r\x1b[K"
              << counts_text(counts).substr(0, columns_of(STDERR_FILENO, usual_columns) - 1)
              << std::flush;
    is_drawn_ = true;
}

void suite_progress_line::note(const listed_test& test, const test_record& record) {
    if (as_json_ || time_ < quiet_time || !fails_run(record.status()) ||
        !named_.insert(test.name).second)
        return;
    erase();
    complain(std::string(to_text(record.status())) + ": " + legible(test.name));
}

}  // namespace partita::cli
