#include <array>
#include <utility>

#include <partita/text/number.hpp>

#include "error_formats.hpp"
#include "report_text.hpp"

namespace partita::detail::report_text {
namespace {

bool is_python_library(const source_place& frame) {
    return frame.file.starts_with("<frozen ") ||
           contains_any(frame.file, {"/lib/python", "/lib64/python", "-packages/"});
}

// ---- tracebacks ----
//
//     Traceback (most recent call last):
//       File "db.py", line 3, in get
//         return rows[key]
//     KeyError: 'k'

bool is_traceback_header(std::string_view line) {
    return line.ends_with("Traceback (most recent call last):");
}

bool links_tracebacks(std::string_view line) {
    return starts_with_any(line, {"The above exception was the direct cause",
                                  "During handling of the above exception"});
}

std::optional<std::size_t> begins_traceback(std::string_view line, const line_context&) {
    return here_if(is_traceback_header(line));
}

line_role continues_traceback(std::string_view line, report_lines report) {
    const std::size_t count =
        count_from_last(report, [](const auto& it) { return !is_empty_line(it); }).value_or(1);
    const std::string& previous = report[report.size() - count];
    if (is_empty_line(line)) return inside_if(count == 1);
    if (links_tracebacks(previous)) return inside_if(is_traceback_header(line));
    // A group of exceptions is drawn as a box, whose lower edge is its last line.
    if (stripped(previous).starts_with("+---"))
        return inside_if(indent_of(line) > 0 || links_tracebacks(line));
    const bool is_in_stack = is_traceback_header(previous) || indent_of(previous) > 0;
    return inside_if(is_in_stack || links_tracebacks(line));
}

source_place python_frame(std::string_view text) {
    const std::string_view rest = after(text, "\", line ");
    return {.function = std::string(after(rest, ", in ")),
            .file = std::string(before(after(text, "\""), "\", line ")),
            .line = parse_number<std::uint32_t>(before(rest, ",")).value_or(0)};
}

error_list read_traceback(report_lines report) {
    error_list chain;
    std::vector<source_place> stack;
    std::optional<std::size_t> margin;  // of the header, until its exception has followed
    for (std::string_view line : report) {
        if (stripped(line).starts_with("| ") || stripped(line).starts_with("+ Exception Group"))
            line.remove_prefix(indent_of(line) + 2);
        const std::string_view text = stripped(line);
        if (is_traceback_header(line)) {
            margin = indent_of(line);
            stack.clear();
        } else if (!margin || text.empty()) {
            continue;
        } else if (text.starts_with("File \"")) {
            stack.insert(stack.begin(), python_frame(text));
        } else if (indent_of(line) > *margin) {
            if (!stack.empty() && stack.front().statement.empty()) stack.front().statement = text;
        } else {
            reported_error error = exception_in(text);
            error.frames = own_frames(stack, is_python_library);
            if (!stack.empty() && stack.front().statement.starts_with("assert "))
                error.assertion = stack.front().statement;
            // A cause precedes its effect, but the members of a group follow it.
            const bool is_member = contains(report.front(), "Exception Group");
            chain.insert(is_member ? chain.end() : chain.begin(), std::move(error));
            margin.reset();
        }
    }
    return with_root_cause(std::move(chain));
}

// ---- unittest ----
//
//     ======================================================================
//     FAIL: test_pay (__main__.Checks.test_pay)
//     (a traceback)

constexpr std::string_view unittest_rule = "====================";

std::optional<std::size_t> begins_unittest(std::string_view line, const line_context& context) {
    return here_if(starts_with_any(line, {"FAIL: ", "ERROR: ", "UNEXPECTED SUCCESS: "}) &&
                   !context.earlier.empty() && context.earlier.back().starts_with(unittest_rule));
}

line_role continues_unittest(std::string_view line, report_lines) {
    return inside_if(!line.starts_with(unittest_rule) && !line.starts_with("Ran "));
}

/// The parameters of a subtest are values, so they are not part of the name.
error_list read_unittest(report_lines report) {
    const std::string_view title = after(report.front(), ": ");
    const std::string_view method = before(title, " ");
    std::string name(before(after(title, "("), ")"));
    // Python 3.11 has added the method to the class.
    if (!name.ends_with(method)) name.append(name.empty() ? "" : ".").append(method);
    if (name.starts_with("__main__.")) name = std::string(after(name, "."));
    return in_test(name, errors_in(report.subspan(1)));
}

// ---- pytest ----
//
//     ______________________ test_pay ______________________
//     >       assert total == 4
//     E       assert 3 == 4
//
//     test_shop.py:3: AssertionError

bool is_pytest_title(std::string_view line) {
    return line.starts_with("_") && line.ends_with("_") && !line.starts_with("_ _ ") &&
           contains(line, "_ ") && contains(line, " _");
}

std::optional<std::size_t> begins_pytest(std::string_view line, const line_context& context) {
    if (!is_pytest_title(line)) return std::nullopt;
    return here_if(context.earlier.empty()
                       ? context.follows_same
                       : contains_any(context.earlier.back(), {"= FAILURES =", "= ERRORS ="}));
}

line_role continues_pytest(std::string_view line, report_lines) {
    return inside_if(!is_pytest_title(line) && !line.starts_with("===") &&
                     !starts_with_any(line, {"FAILED ", "ERROR "}));
}

/// The long style has the source before each place, and the short style after it.
error_list read_pytest(report_lines report) {
    reported_error error;
    std::vector<source_place> stack;
    std::string statement;
    bool is_in_message = false;
    for (const std::string_view line : report.subspan(1)) {
        if (line.starts_with("---") && contains(line, " Captured ")) break;
        if (line.starts_with("E ") && !is_in_message) {
            error = exception_in(line.substr(1));
        } else if (line.starts_with(">")) {
            statement = stripped(line.substr(1));
        } else if (begins_with_place(line)) {
            source_place& frame = *stack.insert(stack.begin(), place_in(line));
            frame.function = after(line, ": in ");
            frame.statement = std::exchange(statement, {});
            if (error.type.empty() && frame.function.empty()) error.type = after(line, ": ");
        } else if (!stack.empty() && !stack.front().function.empty() &&
                   stack.front().statement.empty()) {
            stack.front().statement = stripped(line);
        }
        is_in_message = line.starts_with("E ");
    }
    if (!stack.empty() && stack.front().statement.starts_with("assert "))
        error.assertion = stack.front().statement;
    // pytest rewrites a plain assertion, so that its message consists of the values.
    if (!error.assertion.empty() && error.message.starts_with("assert "))
        error.details = std::exchange(error.message, {});
    error.frames = own_frames(stack, is_python_library);
    const std::string_view name = before_last(after(report.front(), " "), " ");
    return in_test(name, stack.empty() ? errors_in(report.subspan(1)) : error_list{error});
}

// The summary is all that remains with --tb=no: `FAILED test_shop.py::test_pay - assert 3 == 4`.

std::optional<std::size_t> begins_pytest_summary(std::string_view line, const line_context&) {
    return here_if(line.starts_with("FAILED ") && contains(line, ".py::"));
}

error_list read_pytest_summary(report_lines report) {
    std::string name(before(after(report.front(), "::"), " - "));
    // The title of the test's report has `Class.method`.
    for (auto offset = name.find("::"); offset < name.find('['); offset = name.find("::"))
        name.replace(offset, 2, ".");
    reported_error error = exception_in(after(report.front(), " - "));
    // Where it is cut depends on the length of its values.
    if (error.message.ends_with("...")) error.details = std::exchange(error.message, {});
    return in_test(name, {error});
}

constexpr std::array python_rows{
    error_format{"unittest", report_weight::test, begins_unittest, continues_unittest,
                 read_unittest},
    error_format{"pytest", report_weight::test, begins_pytest, continues_pytest, read_pytest},
    error_format{"pytest summary", report_weight::test, begins_pytest_summary, nullptr,
                 read_pytest_summary},
    error_format{"python", report_weight::logged, begins_traceback, continues_traceback,
                 read_traceback},
};

}  // namespace
}  // namespace partita::detail::report_text

std::span<const partita::detail::error_format> partita::detail::python_formats() {
    return report_text::python_rows;
}
