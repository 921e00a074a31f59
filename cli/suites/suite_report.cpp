#include <cli/suites/suite_report.hpp>

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <set>

#include <cli/options/reproduction.hpp>
#include <cli/report/junit.hpp>
#include <cli/searches/search_report.hpp>
#include <engine/searching/sensitivity.hpp>
#include <engine/wording/json_report.hpp>
#include <entrances/suites/failure_words.hpp>
#include <entrances/suites/runners/missing_checks.hpp>
#include <entrances/suites/runners/plugin.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/schedules/excuse_rules.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/legible.hpp>
#include <partita/text/masks.hpp>
#include <partita/trials/host_names.hpp>

namespace partita::cli {
namespace {

// ---- rows ----

struct failure_row {
    test_status status = test_status::flaky;
    std::string because;
    std::optional<std::string> condition;
    std::optional<std::uint64_t> delay_min_us;
    std::optional<std::uint64_t> sleep_us;
    std::optional<std::vector<std::string>> other_tests;
    std::optional<std::string> on_linux;
    partita::violation violation;
    std::optional<partita::schedule> schedule;
    std::optional<std::string> id;
    bool was_stored = false;
    std::optional<std::string> replay;
    std::optional<std::string> page;
    std::string explain;  ///< a line, if it has an id
};
PARTITA_PARTIAL_MESSAGE(failure_row, status, because, condition, delay_min_us, sleep_us,
                        other_tests, on_linux, violation, schedule, id, was_stored, replay, page)

struct test_row {
    std::string name;
    std::string runner;
    test_status status = test_status::stable;
    std::uint64_t trials = 0;
    double seconds = 0;
    bool exhausted = false;
    std::vector<failure_row> failures{};
    std::vector<excuse_report> excuses{};
    std::string directory{};                  ///< in which it runs
    std::vector<std::string> leaked_lines{};  ///< in any trial
};
PARTITA_PARTIAL_MESSAGE(test_row, name, runner, status, trials, seconds, exhausted, failures,
                        excuses)

std::optional<std::string> replay_command(const suite_report& report, const kept_failure& entry) {
    const schedule& input = entry.found.schedule;
    if (input.application.name.empty()) return std::nullopt;
    std::vector<std::string> words{report.invocation.program, "replay",
                                   entry.id.empty() ? entry.file : entry.id, "--trace"};
    if (!entry.id.empty() && report.args.corpus != corpus_usual)
        words.insert(words.end(), {"--corpus", report.args.corpus});
    if (!words[2].empty()) return legible_command(words);
    std::string document = run_document(report.invocation, input, std::nullopt);
    document.pop_back();
    return document;
}

failure_row row_of_failure(const suite_report& report, const listed_test& test,
                           const kept_failure& entry) {
    const test_failure& found = entry.found;
    const std::string condition = condition_of(found);
    std::vector<std::string> others = company_in(found.schedule).value_or(test_company{}).others;
    for (std::string& each : others) each = masked_argument(each);
    return {
        .status = found.status,
        .because = reason_of(found),
        .condition = only_if(!condition.empty(), condition),
        .delay_min_us = only_if(!condition.empty(), microseconds_in(found.delay_min)),
        .sleep_us =
            only_if(found.sleep.has_value(), microseconds_in(found.sleep.value_or(duration{0}))),
        .other_tests = only_if(!others.empty(), others),
        .on_linux = own_command_of(test, found),
        .violation = found.report.violation.value(),
        .schedule = only_if(!found.schedule.application.name.empty(), found.schedule),
        .id = only_if(!entry.id.empty(), entry.id),
        .was_stored = !found.stored_id.empty(),
        .replay = replay_command(report, entry),
        .page = only_if(!entry.page.empty(), entry.page),
        .explain =
            entry.id.empty() ? "" : explain_line(report.invocation, entry.id, report.args.corpus)};
}

/// The tests that the program has reported as failed, or else the whole.
std::vector<std::string> failed_names(const listed_test& test, const violation& problem) {
    std::vector<std::string> names;
    if (test.is_whole_program && problem.failure) {
        for (const reported_error& each : problem.failure->errors) {
            const std::string name = masked_output(each.test);
            if (!name.empty() && std::ranges::count(names, name) == 0) names.push_back(name);
        }
    }
    return names.empty() ? std::vector{test.name} : names;
}

bool is_exhausted(const listed_test& test, const test_record& record) {
    return record.effort(search_kind::usual).is_exhausted &&
           (!test.is_body_guessed || record.effort(search_kind::without_body).is_exhausted);
}

/// A leak that has a row was not excused after all.
excuse_counts without_leaks(excuse_counts excuses) {
    std::erase_if(excuses.entries, [](const auto& it) { return it.id == excuse::goroutine_leak; });
    return excuses;
}

/// In the order of the list.
std::vector<test_row> rows_of(const suite_report& report) {
    std::vector<test_row> rows;
    for (std::size_t index = 0; index < report.results.suite.tests.size(); ++index) {
        const listed_test& test = report.results.suite.tests[index];
        const test_record& record = report.results.progress.records[index];
        if (test.is_whole_group && record.status() >= test_status::stable) continue;
        test_row row{.name = test.name,
                     .runner = test.runner,
                     .status = record.status(),
                     .trials = record.trials,
                     .seconds = std::chrono::duration<double>(record.time()).count(),
                     .exhausted = is_exhausted(test, record),
                     .excuses = with_documents(
                         report.invocation,
                         record.has_leak() ? without_leaks(record.excuses) : record.excuses),
                     .directory = test.directory};
        for (const excused_trials& each : record.excuses.entries) {
            if (each.id == excuse::goroutine_leak) row.leaked_lines = each.subjects;
        }
        const auto first = std::ssize(rows);
        if (record.failures.empty()) rows.push_back(row);
        for (const kept_failure& each : record.failures) {
            for (const std::string& name :
                 failed_names(test, each.found.report.violation.value())) {
                auto own =
                    std::ranges::find(rows.begin() + first, rows.end(), name, &test_row::name);
                if (own == rows.end()) {
                    own = rows.insert(own, row);
                    own->name = name;
                    own->status = each.found.status;
                }
                own->failures.push_back(row_of_failure(report, test, each));
            }
        }
    }
    return rows;
}

// ---- totals ----

struct suite_totals {
    std::uint64_t trials = 0;
    std::uint64_t inconclusive = 0;
    std::vector<std::string> fixed{};
    std::vector<std::string> stale{};
    std::vector<std::string> not_tried{};
    std::uint64_t groups = 0;  ///< that have run as a whole
    std::uint64_t orders = 0;
    std::uint64_t overlap_trials = 0;
};
PARTITA_PARTIAL_MESSAGE(suite_totals, trials, inconclusive, fixed, stale, not_tried, groups, orders,
                        overlap_trials)

excuse_counts excuses_of(const suite_results& results) {
    const std::vector<test_record>& records = results.progress.records;
    const bool has_leak = std::ranges::any_of(records, &test_record::has_leak);
    excuse_counts sum;
    for (std::size_t index = 0; index < records.size(); ++index) {
        // A run of all tests has the leaks of each.
        const bool has_row =
            results.suite.tests[index].is_whole_group ? has_leak : records[index].has_leak();
        sum.add(has_row ? without_leaks(records[index].excuses) : records[index].excuses);
    }
    return sum;
}

/// Each once, with the tests whose searches had it.
std::vector<std::string> shortfalls_in(const suite_report& report) {
    std::map<std::string, std::vector<std::string>> tests;
    for (std::size_t index = 0; index < report.results.suite.tests.size(); ++index) {
        const test_record& record = report.results.progress.records[index];
        for (const std::string& each : skipped_checks_in(record.excuses))
            tests[each].push_back(report.results.suite.tests[index].name);
        for (const std::string& each : record.shortfalls)
            tests[each].push_back(report.results.suite.tests[index].name);
    }
    std::vector<std::string> lines;
    lines.reserve(tests.size());
    for (const auto& [text, names] : tests) {
        lines.push_back(text + " (in " +
                        (names.size() == 1 ? names.front() : counted(names.size(), "test")) + ")");
    }
    return lines;
}

/// A line for each check that the programs of tests without a failure lack.
std::set<std::string> missing_checks_in(const suite_results& results) {
    std::set<std::string> files;
    for (std::size_t index = 0; index < results.suite.tests.size(); ++index) {
        const listed_test& test = results.suite.tests[index];
        const test_record& record = results.progress.records[index];
        // An interpreter may start tools of other languages, which are not under test.
        if ((record.status() != test_status::stable && record.status() != test_status::sensitive) ||
            test.read_report == suites::read_plugin_report)
            continue;
        for (const auto& [path, stamp] : record.stamps) files.insert("./" + path);
    }
    std::set<std::string> lines;
    for (const std::string& each : files)
        std::ranges::move(missing_checks_of(each), std::inserter(lines, lines.end()));
    return lines;
}

std::vector<std::string> untried_in(const suite_report& report) {
    std::vector<std::string> lines = shortfalls_in(report);
    if (report.args.runs_once) {
        lines.emplace_back("any fault (--once)");
        return lines;
    }
    const std::vector<listed_test>& tests = report.results.suite.tests;
    std::ranges::copy(missing_checks_in(report.results), std::back_inserter(lines));
    if (std::ranges::any_of(
            tests, [](const listed_test& it) { return !it.body.empty() && !it.is_body_guessed; }))
        lines.emplace_back("stalls before a test's own code begins");
    std::set<std::string> together;
    for (std::size_t index = 0; index < tests.size(); ++index) {
        const listed_test& test = tests[index];
        const test_record& record = report.results.progress.records[index];
        if (test.is_body_guessed && tests.size() > 1)
            together.emplace("several tests in one process");
        if (!test.is_whole_group) continue;
        if (!test.group->programs.empty()) {
            if (test.group->shuffles) together.emplace("other ways in which the programs overlap");
            continue;
        }
        if (record.effort(search_kind::orders).trials == 0)
            together.emplace("other orders of tests");
        const search_effort& overlaps = record.effort(search_kind::overlaps);
        if (test.group->overlap != test_overlap::none && overlaps.searches == 0)
            together.emplace("stalls in tests that run at the same time");
    }
    lines.insert(lines.end(), together.begin(), together.end());
    if (!report.args.suite.plan.kinds) {
        lines.emplace_back("kills, freezes, resets and faults of the disk (--kinds)");
    } else if (!has_had_faults(report.results)) {
        lines.emplace_back("the faults of --kinds, which have found no place to act");
    }
    return lines;
}

suite_totals totals_of(const suite_report& report) {
    suite_totals totals{.not_tried = untried_in(report)};
    for (std::size_t index = 0; index < report.results.suite.tests.size(); ++index) {
        const test_record& record = report.results.progress.records[index];
        const std::string& name = report.results.suite.tests[index].name;
        totals.trials += record.trials;
        totals.inconclusive += record.inconclusive;
        totals.groups += report.results.suite.tests[index].is_whole_group && record.has_run ? 1 : 0;
        totals.orders += record.effort(search_kind::orders).trials;
        totals.overlap_trials += record.effort(search_kind::overlaps).trials;
        if (record.is_fixed()) totals.fixed.push_back(name);
        if (!record.stale_ids.empty()) totals.stale.push_back(name);
    }
    return totals;
}

/// What the tests without a failure have survived.
std::string stable_text(const suite_report& report) {
    std::uint64_t count = 0;
    std::uint64_t trials = 0;
    std::uint64_t exhausted = 0;
    duration delay{0};
    std::set<fault_kind> kinds;
    for (std::size_t index = 0; index < report.results.suite.tests.size(); ++index) {
        const test_record& record = report.results.progress.records[index];
        if (record.status() != test_status::stable ||
            report.results.suite.tests[index].is_whole_group)
            continue;
        ++count;
        trials += record.trials;
        exhausted += is_exhausted(report.results.suite.tests[index], record) ? 1 : 0;
        // Each of them has survived that much.
        if (record.delay_reached != duration{0} &&
            (delay == duration{0} || record.delay_reached < delay))
            delay = record.delay_reached;
        for (const std::string& each : record.kinds) kinds.insert(parse_fault_kind(each).value());
    }
    if (count == 0) return "";
    if (report.args.runs_once) return "passed: " + counted(count, "test");
    const auto kind_text = [&](fault_kind it) {
        return std::string(row_of(it).plural) +
               (it == fault_kind::stall ? " of up to " + to_text(delay) + " per trial" : "");
    };
    std::string text = "stable: " + counted(count, "test") + " in " + counted(trials, "trial");
    if (!kinds.empty()) text += ", with " + joined_names(kinds, kind_text);
    if (exhausted != 0) text += "; " + grouped(exhausted) + " exhausted";
    if (exhausted != count)
        text += report.args.trials_max ? "; more --trials would try more"
                                       : "; a longer --budget would try more";
    return text;
}

/// Empty if no tests have run together.
std::string together_text(const suite_totals& totals) {
    if (totals.groups == 0) return "";
    std::vector<std::string> parts{"as your command runs them"};
    if (totals.orders != 0) parts.push_back("in " + counted(totals.orders, "random order"));
    if (totals.overlap_trials != 0)
        parts.push_back("at the same time in " + counted(totals.overlap_trials, "trial"));
    return wrapped("together: the tests also ran " + joined(parts));
}

// ---- text ----

std::string status_text(const suite_report& report, test_status status) {
    return report.args.runs_once && status == test_status::failing ? "failing"
                                                                   : std::string(to_text(status));
}

std::string failure_text(const failure_row& row) {
    constexpr std::size_t indent = 8;
    std::string text;
    if (row.condition)
        text += "    " + legible(*row.condition) + (row.was_stored ? ", as stored\n" : "\n");
    text += wrapped("    because: " + legible(row.because), indent);
    if (row.on_linux) text += "    on Linux: " + legible(*row.on_linux) + "\n";
    if (row.page) text += "    page: " + legible(*row.page) + "\n";
    if (!row.explain.empty()) text += "    " + row.explain;
    if (row.replay) text += "    replay: " + *row.replay + "\n";
    return text;
}

std::string names_text(const std::string& label, std::vector<std::string> names) {
    constexpr std::size_t names_max = 10;
    if (names.empty()) return "";
    if (const std::size_t count = names.size(); count > names_max) {
        names.resize(names_max);
        names.push_back("and " + grouped(count - names_max) + " more");
    }
    return wrapped(label + ": " + legible(joined(names)));
}

bool shares_cause(const test_row& one, const test_row& other) {
    if (one.status != other.status || one.failures.size() != 1 || other.failures.size() != 1)
        return false;
    const failure_row& left = one.failures.front();
    const failure_row& right = other.failures.front();
    if (left.other_tests || right.other_tests || left.was_stored != right.was_stored) return false;
    if (one.status == test_status::unsupported) return left.because == right.because;
    // Go names a file without its directory.
    return one.directory == other.directory && one.leaked_lines == other.leaked_lines &&
           fail_at_same_lines(left.violation, right.violation);
}

/// `others` are further tests with its cause.
std::string row_text(const suite_report& report, const test_row& row,
                     std::vector<std::string> others) {
    constexpr std::size_t failures_max = 3;
    std::string text = status_text(report, row.status) + ": " + legible(row.name) + "\n";
    for (std::size_t index = 0; index < std::min(row.failures.size(), failures_max); ++index) {
        const failure_row& each = row.failures[index];
        if (index != 0) text += "  also " + status_text(report, each.status) + ":\n";
        text += failure_text(each);
    }
    if (row.failures.size() > failures_max)
        text +=
            "  and " + grouped(row.failures.size() - failures_max) + " more, which --json has\n";
    if (row.status == test_status::leaking && row.leaked_lines.size() > 1)
        text += names_text("  in its trials, goroutines were left at", row.leaked_lines);
    return text + names_text("  with the same cause", std::move(others)) + "\n";
}

/// Requires: the worst come last. Each cause is shown with its worst row.
std::string rows_text(const suite_report& report, const std::vector<test_row>& rows) {
    std::vector<std::pair<const test_row*, std::vector<std::string>>> causes;
    for (auto row = rows.rbegin(); row != rows.rend(); ++row) {
        if (row->failures.empty()) continue;
        const auto cause = std::ranges::find_if(
            causes, [&](const auto& it) { return shares_cause(*it.first, *row); });
        if (cause == causes.end()) {
            causes.push_back({&*row, {}});
        } else {
            cause->second.push_back(row->name);
        }
    }
    std::ranges::reverse(causes);
    std::string text;
    for (auto& [row, others] : causes) {
        std::ranges::reverse(others);
        text += row_text(report, *row, std::move(others));
    }
    return text;
}

}  // namespace

std::string suite_report::as_text() const {
    std::vector<test_row> rows = rows_of(*this);
    // The worst come last, next to the summary.
    std::ranges::stable_sort(rows, std::greater{}, [](const test_row& it) {
        const bool has_delay = it.status == test_status::sensitive;
        return std::pair(it.status, has_delay ? it.failures.front().delay_min_us : std::nullopt);
    });
    std::string text = rows_text(*this, rows);
    std::map<test_status, std::uint64_t> counts;
    for (const test_row& row : rows) ++counts[row.status];
    const suite_totals totals = totals_of(*this);
    text +=
        names_text("fixed", totals.fixed) + names_text("stored failures are stale", totals.stale);
    for (const test_status each : {test_status::not_run, test_status::not_searched}) {
        std::vector<std::string> names;
        for (const test_row& row : rows) {
            if (row.status == each) names.push_back(row.name);
        }
        const char* const reason = results.is_interrupted ? "" : " within --budget";
        text += names_text(std::string(to_text(each)) + reason, std::move(names));
    }
    if (const std::string stable = stable_text(*this); !stable.empty()) text += wrapped(stable);
    text += together_text(totals);
    text += excuses_text(invocation, excuses_of(results), end.verdict, args);
    std::vector<std::string> untried = totals.not_tried;
    if (totals.inconclusive != 0)
        untried.push_back("the end of " + counted(totals.inconclusive, "inconclusive trial"));
    if (!untried.empty()) text += wrapped("not tried: " + joined(untried, "; "));
    for (const std::string& each : results.suite.notes) text += wrapped("note: " + each);
    if (results.is_interrupted) text += "interrupted: the same command continues\n";
    const auto count_text = [&](const auto& it) {
        const bool has_passed = args.runs_once && it.first == test_status::stable;
        return grouped(it.second) + " " + (has_passed ? "passed" : status_text(*this, it.first));
    };
    return text +
           wrapped(
               "verdict: " + std::string(to_text(end.verdict)) + ": " +
               joined_names(counts, count_text) +
               (args.runs_once ? "" : " (--seed " + std::to_string(results.progress.seed) + ")"));
}

namespace {

struct suite_json {
    partita::verdict verdict = partita::verdict::holds;
    std::uint64_t seed = 0;
    bool interrupted = false;
    bool resumed = false;
    double seconds = 0;
    flattened<suite_totals> totals;
    std::vector<std::string> notes;
    std::vector<test_row> tests;
    std::vector<excuse_report> excuses;
};
PARTITA_PARTIAL_MESSAGE(suite_json, verdict, seed, interrupted, resumed, seconds, totals, notes,
                        tests, excuses)

}  // namespace

std::string suite_report::as_json_text() const {
    return as_json(
               suite_json{.verdict = end.verdict,
                          .seed = results.progress.seed,
                          .interrupted = results.is_interrupted,
                          .resumed = results.has_resumed,
                          .seconds = std::chrono::duration<double>(results.progress.time).count(),
                          .totals = {totals_of(*this)},
                          .notes = results.suite.notes,
                          .tests = rows_of(*this),
                          .excuses = with_documents(invocation, excuses_of(results))}) +
           "\n";
}

std::string suite_report::as_junit() const {
    std::vector<junit_case> cases;
    for (const test_row& row : rows_of(*this)) {
        junit_case& entry = cases.emplace_back();
        entry.name = row.name;
        entry.application = row.runner;
        entry.seconds = row.seconds;
        entry.output = format_excuses(row.excuses);
        entry.message = status_text(*this, row.status);
        if (!row.failures.empty()) entry.message += ": " + row.failures.front().because;
        for (const failure_row& each : row.failures)
            entry.details += status_text(*this, each.status) + ":\n" + failure_text(each);
        if (fails_run(row.status)) {
            entry.outcome = junit_case::result::failed;
        } else if (row.status != test_status::stable && row.status != test_status::sensitive &&
                   row.status != test_status::order_dependent) {
            entry.outcome = junit_case::result::skipped;
        }
    }
    return junit_report(cases, "partita test");
}

}  // namespace partita::cli
