#include <entrances/suites/failure_words.hpp>

#include <algorithm>
#include <array>
#include <set>
#include <string_view>
#include <variant>

#include <engine/searching/sensitivity.hpp>
#include <engine/wording/failure.hpp>
#include <partita/faults/fault_row.hpp>
#include <partita/faults/kind.hpp>
#include <partita/text/list.hpp>
#include <partita/text/masks.hpp>
#include <partita/text/shell_words.hpp>
#include <partita/trials/test_parameters.hpp>
#include <partita/trials/violation_kinds.hpp>

namespace partita::engine {
namespace {

/// Those other than delays.
std::set<std::string_view> fault_names_in(const schedule& input) {
    std::set<std::string_view> names;
    for (const deviation& each : input.deviations) {
        const fault_kind kind = parse_action(each).value().kind;
        if (kind != fault_kind::stall && kind != fault_kind::loopback_delay)
            names.insert(row_of(kind).plural);
    }
    for (const step& each : input.steps) {
        const auto* const words = std::get_if<fault_step>(&each);
        const auto fault = words != nullptr ? parse_fault(*words) : result<read_fault>();
        if (words != nullptr && fault && !fault->ends) names.insert(row_of(fault->kind).plural);
    }
    return names;
}

/// Empty if it needs no fault.
std::string faults_text(const test_failure& found) {
    const std::set<std::string_view> others = fault_names_in(found.schedule);
    if (others.empty() && found.delay_min == duration{0}) return "";
    if (others.empty())
        return (found.sleep ? format_sleep(*found.sleep) + ": " : "") +
               format_least_delay(found.delay_min);
    return "fails with " + joined(others) +
           (found.delay_min == duration{0} ? ""
                                           : ", and a delay of " + delay_text(found.delay_min));
}

std::string chance_text(const schedule& input) {
    const auto& parameters = input.application.parameters;
    const auto date = parameters.find(std::string(date_parameter));
    return "fails without a fault, " + (date == parameters.end()
                                            ? "depending on its random numbers"
                                            : "if it starts at " + date->second);
}

std::string others_text(std::vector<std::string> names) {
    constexpr std::size_t names_max = 4;
    if (const std::size_t count = names.size(); count > names_max) {
        names.resize(names_max - 1);
        names.push_back(grouped(count - names.size()) + " more");
    }
    return joined(names, " and ");
}

/// Empty if the other tests are not known to matter.
std::string company_text(const schedule& input, test_status status) {
    const std::optional<test_company> company = company_in(input);
    if (!company) return "";
    const std::string name = test_of(input).value().second;
    const std::string others = masked_argument(others_text(company->others));
    switch (company->relation) {
        case test_relation::after:
            return name + " fails after " + others;
        case test_relation::overlaps:
            return name + " and " + others + " fail together";
        case test_relation::needs:
            return name + " needs " + others;
        case test_relation::retries:
            return "passes only on a retry";
        case test_relation::reordered:
            return "fails in some orders of the tests";
        case test_relation::programs:
            return "the tests of " + others + " fail on one computer, but not apart";
        case test_relation::among:
            break;
    }
    return status == test_status::failing ? "fails in the whole command, but not alone" : "";
}

/// Go prints a test's log like its errors, so only the source tells them apart.
bool is_go_log_line(const reported_error& error) {
    if (error.format != "go test" || error.frames.empty()) return false;
    const auto has = [&](std::string_view it) {
        return error.frames.front().statement.find(it) != std::string::npos;
    };
    return (has(".Log(") || has(".Logf(")) && !has(".Error") && !has(".Fatal");
}

/// Without the log of a test of Go, unless it has nothing else.
std::vector<reported_error> causes_in(const program_failure& failure) {
    std::vector<reported_error> errors = failure.errors;
    if (!std::ranges::all_of(errors, is_go_log_line)) std::erase_if(errors, is_go_log_line);
    return errors;
}

/// Empty unless each error has a line of the source.
std::set<std::string> failing_lines_of(const violation& problem) {
    if (!problem.failure) return {};
    std::set<std::string> lines;
    for (const reported_error& error : causes_in(*problem.failure)) {
        if (error.frames.empty() || error.frames.front().line == 0) return {};
        const source_place& place = error.frames.front();
        // Only the explanation of a deadlock has its other threads and its callers.
        const std::string message = error.format == backtrace_format
                                        ? problem.explanation
                                        : error.message + " " + error.details;
        lines.insert(joined(std::array{place.file, std::to_string(place.line), place.statement,
                                       error.type, stable_words(message)},
                            "\n"));
    }
    return lines;
}

}  // namespace

bool fail_at_same_lines(const violation& one, const violation& other) {
    if (one.kind != other.kind) return false;
    const std::set<std::string> lines = failing_lines_of(one);
    return !lines.empty() && lines == failing_lines_of(other);
}

std::string reason_of(const test_failure& found) {
    const violation& problem = found.report.violation.value();
    const bool has_errors = found.status != test_status::unsupported && problem.failure &&
                            !problem.failure->errors.empty() &&
                            kind_of(problem) == violation_kind::program_failed;
    if (!has_errors) return problem.explanation;
    // The row has the name of the test, so only those of its subtests and of others are news.
    std::vector<reported_error> errors = causes_in(*problem.failure);
    const auto test = test_of(found.schedule);
    // Only the first few are printed.
    const auto is_own = [&](const reported_error& it) {
        return test && !it.test.empty() && test->second.ends_with(masked_argument(it.test));
    };
    std::stable_partition(errors.begin(), errors.end(), is_own);
    for (reported_error& each : errors) {
        const bool has_more =
            !each.message.empty() || !each.assertion.empty() || !each.type.empty();
        if (has_more && is_own(each)) each.test.clear();
    }
    return masked_output(errors_text(errors));
}

std::string condition_of(const test_failure& found) {
    if (found.holds_on_base) return std::string(holds_on_base_text);
    if (found.status == test_status::unsupported) return "";
    const std::string company = company_text(found.schedule, found.status);
    const std::string faults = faults_text(found);
    if (!company.empty()) return company + (faults.empty() ? "" : "; it " + faults);
    if (found.status == test_status::failing) return "";
    if (found.status == test_status::leaking) {
        return found.delay_min == duration{0} ? ""
                                              : "needs a delay of " + delay_text(found.delay_min);
    }
    return faults.empty() ? chance_text(found.schedule) : faults;
}

std::optional<std::string> own_command_of(const listed_test& test, const test_failure& found) {
    std::optional<test_company> company = company_in(found.schedule);
    if (!test.group || !company || company->others.empty() ||
        company->relation == test_relation::programs)
        return std::nullopt;
    if (company->relation == test_relation::needs) company = test_company{};
    const std::vector<std::string> command = test.group->own_command_of(
        selection_of(test, *company), company->relation == test_relation::overlaps);
    return masked_parameter("command", one_line_of(command));
}

}  // namespace partita::engine
