#include <algorithm>
#include <array>
#include <utility>

#include "error_formats.hpp"
#include "report_text.hpp"

namespace partita::detail::report_text {
namespace {

// ---- Go ----

bool is_go_library(const source_place& frame) {
    return frame.function == "panic" ||
           starts_with_any(frame.function, {"runtime.", "testing.", "sync.", "sync/", "internal/",
                                            "reflect.", "log.", "created by "}) ||
           contains_any(frame.file, {"/usr/lib/go", "/usr/local/go/", "/usr/share/go-", "/pkg/mod/",
                                     "/vendor/"});
}

/// A frame is a line `main.pay(0x1)` and a line `/shop/pay.go:3 +0x27`.
std::vector<source_place> go_frames(report_lines lines) {
    std::vector<source_place> stack;
    for (std::size_t index = 1; index < lines.size(); ++index) {
        source_place frame = place_in(stripped(lines[index]));
        if (indent_of(lines[index]) == 0 || frame.line == 0 || !frame.file.ends_with(".go"))
            continue;
        frame.function = before_last(stripped(lines[index - 1]), "(");
        stack.push_back(std::move(frame));
    }
    return own_frames(stack, is_go_library);
}

std::optional<std::size_t> begins_go_panic(std::string_view line, const line_context&) {
    return here_if(starts_with_any(line, {"panic: ", "fatal error: "}));
}

/// Programs in other languages begin lines with these words too, and then have no goroutine.
line_role continues_go_panic(std::string_view line, report_lines) {
    return inside_if(
        is_empty_line(line) || line.starts_with('\t') || line.ends_with(')') ||
        starts_with_any(line, {"goroutine ", "[signal ", "created by ", "...", "runtime stack:"}));
}

/// After a timeout or a deadlock, Go prints all goroutines, and begins with one of its own. Returns
/// the first test that does not merely wait for other tests, or else the whole report.
report_lines unfinished_go_test_in(report_lines report) {
    for (auto begin = report.begin(); begin != report.end(); ++begin) {
        if (!begin->starts_with("goroutine ")) continue;
        const report_lines stack{begin + 1, std::find_if(begin, report.end(), is_empty_line)};
        const auto runs_test = [](const std::string& it) {
            return it.starts_with("testing.tRunner(");
        };
        if (std::ranges::any_of(stack, runs_test) && !stack.front().starts_with("testing."))
            return stack;
    }
    return report;
}

error_list read_go_panic(report_lines report) {
    const bool has_all = starts_with_any(
        report.front(), {"panic: test timed out after ", "fatal error: all goroutines are asleep"});
    return {{.type = std::string(before(report.front(), ": ")),
             .message = std::string(before(after(report.front(), ": "), " [recovered")),
             .frames = go_frames(has_all ? unfinished_go_test_in(report) : report)}};
}

//     WARNING: DATA RACE
//     Write at 0x00c0000 by goroutine 7:
//       (frames)
//
//     Previous read at 0x00c0000 by main goroutine:

std::optional<std::size_t> begins_go_race(std::string_view line, const line_context&) {
    return here_if(line == "WARNING: DATA RACE");
}

line_role continues_go_race(std::string_view line, report_lines) {
    return line.starts_with("==========") ? line_role::last : line_role::inside;
}

/// One error for each access, because either can come first.
error_list read_go_race(report_lines report) {
    error_list errors;
    for (std::size_t index = 0; index < report.size(); ++index) {
        if (indent_of(report[index]) != 0 || !contains(report[index], " at 0x")) continue;
        const report_lines rest = report.subspan(index);
        errors.push_back(
            {.type = "data race",
             .frames = go_frames({rest.begin(), std::ranges::find_if(rest, is_empty_line)})});
    }
    return errors;
}

//     --- FAIL: TestPay (0.00s)
//         pay_test.go:3: got 3
//
// With -v, the messages follow `=== RUN   TestPay` instead.

constexpr std::string_view go_failure_mark = "--- FAIL: ";

/// The test to which the following messages belong; empty if the line names none.
std::string_view go_test_in(std::string_view line) {
    line = stripped(line);
    if (line.starts_with("--- ")) return before(after(line, ": "), " (");
    return line.starts_with("=== ") ? stripped(after(after(line, " "), " ")) : std::string_view{};
}

std::optional<std::size_t> begins_go_test(std::string_view line, const line_context& context) {
    if (!line.starts_with(go_failure_mark)) return std::nullopt;
    return context.earlier.size();
}

line_role continues_go_test(std::string_view line, report_lines) {
    return inside_if(indent_of(line) > 0);
}

/// Reads a line of testify, such as `Error:  Not equal:`.
void add_testify_line(reported_error& error, std::string_view text) {
    const std::string_view value = stripped(after(text, ":"));
    if (text.starts_with("Error:") || text.starts_with("Messages:")) {
        error.message.append(error.message.empty() ? "" : " ").append(value);
    } else if (!starts_with_any(text, {"Error Trace:", "Test:"})) {
        add_detail(error, text);
    }
}

/// Many tests pass the log of their subject to t.Log. An error in that log is left only if the test
/// has no message of its own.
void remove_log_lines(error_list& errors) {
    const auto is_routine = [](const reported_error& it) {
        return contains_any(it.message, {"[TRACE]", "[DEBUG]", "[INFO]", "[WARN]", "\tDEBUG\t",
                                         "\tINFO\t", "\tWARN\t", "level=debug", "level=info",
                                         "level=warn", "level=DEBUG", "level=INFO", "level=WARN"});
    };
    const auto is_logged_error = [](const reported_error& it) {
        return contains_any(it.message,
                            {"[ERR]", "[ERROR]", "\tERROR\t", "level=error", "level=ERROR"});
    };
    if (!std::ranges::all_of(errors, is_routine)) std::erase_if(errors, is_routine);
    if (!std::ranges::all_of(errors, is_logged_error)) std::erase_if(errors, is_logged_error);
}

/// t.Log and t.Error print the same form, so each message of a failed test counts.
error_list read_go_test(report_lines report) {
    std::vector<std::string_view> failed;
    for (const std::string& each : report) {
        if (stripped(each).starts_with(go_failure_mark)) failed.push_back(go_test_in(each));
    }
    error_list errors;
    // The line that names a test with much output has been dropped.
    std::string_view test = failed.empty() ? "" : failed.front();
    bool is_in_message = false;
    for (const std::string& line : report) {
        const std::string_view text = stripped(line);
        if (!go_test_in(line).empty()) test = go_test_in(line);
        if (!go_test_in(line).empty() || indent_of(line) == 0 ||
            std::ranges::count(failed, test) == 0) {
            is_in_message = false;
        } else if (begins_with_place(text) && contains(text, ".go:") &&
                   before(text, " ").ends_with(':')) {
            errors.push_back({.test = std::string(test),
                              .message = std::string(after(text, ": ")),
                              .frames = {place_in(text)}});
            is_in_message = true;
        } else if (is_in_message) {
            add_testify_line(errors.back(), text);
        }
    }
    remove_log_lines(errors);
    // The last message is most likely the failure.
    std::ranges::reverse(errors);
    for (const std::string_view each : failed) errors.push_back({.test = std::string(each)});
    return errors;
}

// ---- Rust ----
//
//     thread 'main' panicked at pay.rs:3:9:           (since 1.73)
//     no price
//
//     thread 'main' panicked at 'no price', pay.rs:3:9
//
// A program's own hook usually prints the same without the thread.

constexpr std::string_view rust_panic_mark = "panicked at ";

std::optional<std::size_t> begins_rust_panic(std::string_view line, const line_context&) {
    return here_if(line.starts_with(rust_panic_mark) ||
                   (contains(line, "thread '") && contains(line, rust_panic_mark)));
}

/// The place with which the message of the old form ends. Its line is 0 if there is none.
source_place old_panic_place(std::string_view line) {
    constexpr std::string_view mark = "', ";
    const std::size_t start = line.rfind(mark);
    return start == line.npos ? source_place{} : place_in(line.substr(start + mark.size()));
}

bool is_old_panic(report_lines report) {
    return after(report.front(), rust_panic_mark).starts_with('\'');
}

line_role continues_rust_panic(std::string_view line, report_lines report) {
    const bool is_in_message =
        is_old_panic(report)
            ? std::ranges::all_of(report, [](auto& it) { return old_panic_place(it).line == 0; })
            : report.size() == 1;
    return inside_if(is_in_message || indent_of(line) > 0 ||
                     starts_with_any(line, {"note: ", "stack backtrace:"}));
}

error_list read_rust_panic(report_lines report) {
    const std::string_view rest = after(report.front(), rust_panic_mark);
    reported_error error{.type = "panic"};
    if (is_old_panic(report)) {
        const bool is_whole = old_panic_place(rest).line != 0;
        error.message = is_whole ? before_last(rest.substr(1), "', ") : rest.substr(1);
        for (const std::string& each : report) {
            if (old_panic_place(each).line != 0) error.frames = {old_panic_place(each)};
        }
    } else {
        error.frames = {place_in(rest)};
        if (report.size() > 1) error.message = report[1];
    }
    for (const std::string& each : report) {
        if (starts_with_any(stripped(each), {"left: ", "right: "}))
            add_detail(error, before_last(each, "', "));
    }
    if (error.message.starts_with("assertion failed: "))
        error.assertion = after(std::exchange(error.message, {}), ": ");
    return {error};
}

// cargo test prints `test pays ... FAILED`, and later its output below `---- pays stdout ----`.

bool is_cargo_title(std::string_view line) {
    return line.starts_with("---- ") && line.ends_with(" stdout ----");
}

std::optional<std::size_t> begins_cargo_output(std::string_view line, const line_context&) {
    return here_if(is_cargo_title(line));
}

line_role continues_cargo_output(std::string_view line, report_lines) {
    return inside_if(!is_cargo_title(line) && line != "failures:" && line != "successes:");
}

/// With --show-output, tests that pass have such a report too.
error_list read_cargo_output(report_lines report) {
    error_list errors = errors_in(report.subspan(1));
    const auto result = std::ranges::find_if(
        report, [](const std::string& it) { return it.starts_with("Error: "); });
    if (errors.empty() && result != report.end()) errors.push_back(exception_in(*result));
    if (errors.empty()) return {};
    return in_test(before_last(after(report.front(), " "), " stdout"), std::move(errors));
}

std::optional<std::size_t> begins_cargo_result(std::string_view line, const line_context&) {
    return here_if(line.starts_with("test ") && line.ends_with(" ... FAILED"));
}

error_list read_cargo_result(report_lines report) {
    return in_test(before(before_last(after(report.front(), " "), " ... "), " - should panic"), {});
}

constexpr std::array go_and_rust_rows{
    error_format{"go test", report_weight::test, begins_go_test, continues_go_test, read_go_test},
    error_format{"go race", report_weight::lasting, begins_go_race, continues_go_race,
                 read_go_race},
    error_format{"go", report_weight::fatal, begins_go_panic, continues_go_panic, read_go_panic},
    error_format{"cargo test", report_weight::test, begins_cargo_output, continues_cargo_output,
                 read_cargo_output},
    error_format{"cargo test result", report_weight::test, begins_cargo_result, nullptr,
                 read_cargo_result},
    error_format{"rust", report_weight::fatal, begins_rust_panic, continues_rust_panic,
                 read_rust_panic},
};

}  // namespace
}  // namespace partita::detail::report_text

std::span<const partita::detail::error_format> partita::detail::go_and_rust_formats() {
    return report_text::go_and_rust_rows;
}
