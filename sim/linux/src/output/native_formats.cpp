#include <array>

#include <partita/text/encoding.hpp>
#include <partita/text/number.hpp>

#include "error_formats.hpp"
#include "report_text.hpp"

/// The formats of C and C++, and TAP, which many languages use.
namespace partita::detail::report_text {
namespace {

// ---- assertions and exceptions ----

// glibc: shop: pay.c:3: pay: Assertion `total > 0' failed.

constexpr std::string_view glibc_assertion_mark = ": Assertion `";

std::optional<std::size_t> begins_glibc_assertion(std::string_view line, const line_context&) {
    return here_if(line.ends_with("' failed.") && contains(line, glibc_assertion_mark));
}

error_list read_glibc_assertion(report_lines report) {
    std::string_view origin = before(report.front(), glibc_assertion_mark);
    while (contains(origin, ": ") && !begins_with_place(origin)) origin = after(origin, ": ");
    source_place frame = place_in(origin);
    // C++ prints the whole signature, which each compiler spells in its own way.
    const std::string_view name = before(after(origin, ": "), "(");
    frame.function = name.substr(name.rfind(' ') + 1);
    return {{.type = "assertion failed",
             .assertion =
                 std::string(before_last(after(report.front(), glibc_assertion_mark), "' failed.")),
             .frames = {frame}}};
}

// musl: Assertion failed: total > 0 (pay.c: pay: 3)

std::optional<std::size_t> begins_musl_assertion(std::string_view line, const line_context&) {
    return here_if(line.starts_with("Assertion failed: ") && line.ends_with(')') &&
                   parse_number(before(line.substr(line.rfind(' ') + 1), ")")).has_value());
}

error_list read_musl_assertion(report_lines report) {
    const std::string_view text = after(report.front(), ": ");
    const std::string_view condition = before_last(text, " (");
    const std::string_view origin = before_last(after(text.substr(condition.size()), "("), ")");
    const std::string_view number = origin.substr(origin.rfind(' ') + 1);
    return {{.type = "assertion failed",
             .assertion = std::string(condition),
             .frames = {{.function = std::string(before_last(after(origin, ": "), ": ")),
                         .file = std::string(before(origin, ": ")),
                         .line = parse_number<std::uint32_t>(number).value_or(0)}}}};
}

// libuv: Assertion failed in test/pay.c on line 3: `total == 4` (3 == 4)

std::optional<std::size_t> begins_libuv_assertion(std::string_view line, const line_context&) {
    return here_if(contains(line, " on line ") &&
                   contains_any(line, {"Assertion failed in ", "Fatal error in "}));
}

error_list read_libuv_assertion(report_lines report) {
    const std::string_view line = report.front();
    const std::string_view rest = after(line, " on line ");
    const std::string_view text = after(rest, ": ");
    const std::string_view lead = before(line, " on line ");
    reported_error error{
        .type = "assertion failed",
        .frames = {{.file = std::string(lead.substr(lead.rfind(' ') + 1)),
                    .line = parse_number<std::uint32_t>(before(rest, ":")).value_or(0)}}};
    if (contains(lead, "Fatal error in ")) {
        error.type = "fatal error";
        error.message = text;
    } else if (text.starts_with('`')) {
        error.assertion = before(text.substr(1), "`");
        add_detail(error, after(text.substr(1), "`"));
    } else {
        error.assertion = text;
    }
    return {error};
}

//     terminate called after throwing an instance of 'std::out_of_range'       (libstdc++)
//       what():  no price
//     libc++abi: terminating due to uncaught exception of type std::out_of_range: no price

std::optional<std::size_t> begins_terminate(std::string_view line, const line_context&) {
    return here_if(starts_with_any(line, {"terminate called ", "libc++abi: terminating"}));
}

line_role continues_terminate(std::string_view line, report_lines) {
    return line.starts_with("  what():") ? line_role::last : line_role::outside;
}

error_list read_terminate(report_lines report) {
    const std::string_view line = report.front();
    if (const std::string_view rest = after(line, " of type "); !rest.empty())
        return {
            {.type = std::string(before(rest, ": ")), .message = std::string(after(rest, ": "))}};
    if (!contains(line, "'")) return {{.message = report.front()}};
    return {{.type = std::string(before_last(after(line, "'"), "'")),
             .message = std::string(stripped(after(report.back(), "what():")))}};
}

// ---- sanitizers ----
//
//     ==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x6020 at pc ...
//         #0 0x55ca in pay /shop/pay.c:3
//     SUMMARY: AddressSanitizer: heap-use-after-free /shop/pay.c:3 in pay

bool is_sanitizer_library(const source_place& frame) {
    return starts_with_any(frame.function, {"__", "std::", "operator new", "operator delete"}) ||
           frame.function == "start_thread" ||
           contains_any(frame.file, {"libsanitizer/", "compiler-rt/", "san.so", "libc.so",
                                     "/usr/include/", "/include/c++/", "sysdeps/"});
}

std::optional<std::size_t> begins_sanitizer(std::string_view line, const line_context&) {
    return here_if(contains(line, "Sanitizer: ") &&
                   (line.starts_with("WARNING: ") || contains_any(line, {"==ERROR", "==WARNING"})));
}

line_role continues_sanitizer(std::string_view line, report_lines) {
    return line.starts_with("SUMMARY: ") ? line_role::last : line_role::inside;
}

/// Parentheses are a part of the name in `operator()` and `(anonymous namespace)::pay`.
std::string_view without_parameters(std::string_view function) {
    constexpr std::string_view call_operator = "operator()";
    if (const auto start = function.find(call_operator); start != function.npos)
        return function.substr(0, start + call_operator.size());
    constexpr std::string_view unnamed = "(anonymous namespace)::";
    while (contains(function, unnamed) && function.find(unnamed) == function.find('('))
        function = after(function, unnamed);
    return stripped(before(function, "("));
}

/// Reads `#0 0x55ca in pay(int) pay.c:3:9` or, of ThreadSanitizer, `#0 pay pay.c:3 (shop+0x12)`.
source_place sanitizer_frame(std::string_view text) {
    text = before(after(text, " "), " (BuildId");
    if (text.starts_with("0x")) text = stripped(after(text, " "));
    if (text.starts_with("in ")) text = after(text, " ");
    // The module and the offset in it.
    const std::size_t module = contains(text, "+0x") ? text.rfind('(') : text.npos;
    const std::string_view library =
        module == text.npos ? "" : before(text.substr(module + 1), "+");
    text = stripped(text.substr(0, module));
    const std::string_view last = text.substr(text.rfind(' ') + 1);
    source_place frame =
        begins_with_place(last) ? place_in(last) : source_place{.file = std::string(library)};
    if (frame.line != 0) text.remove_suffix(last.size());
    frame.function = without_parameters(before(text, " <null>"));
    return frame;
}

/// The first functions of the program. clang links its runtime into the executable, and only the
/// lack of source lines shows that `free` or `memcpy` belongs to it.
std::vector<source_place> sanitized_frames(const std::vector<source_place>& stack) {
    constexpr std::size_t frames_max = 3;
    std::vector<source_place> frames;
    for (const source_place& each : stack) {
        if (each.line != 0 && !is_sanitizer_library(each) && frames.size() < frames_max)
            frames.push_back(each);
    }
    return frames.empty() ? own_frames(stack, is_sanitizer_library) : frames;
}

/// The first stack is that of the access. A race has two, in either order. The cause of a use after
/// free is the call that has freed the memory.
error_list read_sanitizer(report_lines report) {
    std::string_view type = after(report.front(), ": ");
    for (const std::string_view each : {" on ", " (", " 0x", " at "}) type = before(type, each);
    const std::size_t stacks_max = contains(type, "data race") ? 2 : 1;
    std::vector<std::vector<source_place>> stacks;
    std::size_t freeing = 0;  // the index of that stack
    for (const std::string& line : report) {
        const std::string_view text = stripped(line);
        if (text.starts_with("freed by thread ")) freeing = stacks.size();
        if (text.starts_with("#0 ")) stacks.emplace_back();
        if (text.starts_with('#') && !stacks.empty())
            stacks.back().push_back(sanitizer_frame(text));
    }
    if (stacks.empty()) stacks.emplace_back();
    error_list errors;
    for (std::size_t index = 0; index < std::min(stacks.size(), stacks_max); ++index)
        errors.push_back({.type = std::string(type), .frames = sanitized_frames(stacks[index])});
    if (freeing != 0 && freeing < stacks.size())
        errors.push_back(
            {.type = "free", .frames = sanitized_frames(stacks[freeing]), .is_cause = true});
    return errors;
}

// pay.c:3:9: runtime error: signed integer overflow: ...

std::optional<std::size_t> begins_undefined(std::string_view line, const line_context&) {
    return here_if(contains(line, ": runtime error: ") && begins_with_place(line));
}

error_list read_undefined(report_lines report) {
    return {{.type = "UndefinedBehaviorSanitizer",
             .message = std::string(after(report.front(), ": runtime error: ")),
             .frames = {place_in(report.front())}}};
}

// ---- GoogleTest ----
//
//     pay_test.cpp:3: Failure
//     Expected equality of these values:
//       total
//         Which is: 3
//     [  FAILED  ] shop.pays (0 ms)

constexpr std::string_view googletest_failed_mark = "[  FAILED  ] ";

bool is_googletest_failure(std::string_view line) {
    return line.ends_with(": Failure") &&
           (begins_with_place(line) || line.starts_with("unknown file"));
}

std::optional<std::size_t> begins_googletest(std::string_view line, const line_context&) {
    return here_if(is_googletest_failure(line) ||
                   (line.starts_with(googletest_failed_mark) && line.ends_with(" ms)")));
}

line_role continues_googletest(std::string_view line, report_lines report) {
    if (report.front().starts_with(googletest_failed_mark)) return line_role::outside;
    return line.starts_with(googletest_failed_mark) ? line_role::last : line_role::inside;
}

error_list read_googletest(report_lines report) {
    // The operands of a comparison are source text, and their values are indented further.
    constexpr std::size_t operand_indent = 2;
    error_list errors;
    std::string_view test;
    for (const std::string_view line : report) {
        if (line.starts_with(googletest_failed_mark)) {
            test = before(before(after(line, "] "), " "), ",");
        } else if (is_googletest_failure(line)) {
            errors.emplace_back();
            if (begins_with_place(line)) errors.back().frames = {place_in(line)};
        } else if (errors.empty()) {
            continue;
        } else if (reported_error& error = errors.back(); error.message.empty()) {
            error.message = stripped(line);
        } else if (error.message.starts_with("Expected equality") &&
                   indent_of(line) == operand_indent && !contains(error.assertion, " == ")) {
            error.assertion.append(error.assertion.empty() ? "" : " == ").append(stripped(line));
        } else if (error.message == "Failed") {
            if (!is_empty_line(line)) error.message = stripped(line);  // of FAIL() << "text"
        } else {
            add_detail(error, line);
        }
    }
    // The assertion says that already.
    for (reported_error& each : errors) {
        if (!each.assertion.empty()) each.message.clear();
    }
    return in_test(test, std::move(errors));
}

// ---- Catch2 and doctest ----
//
//     ----------------------------------           TEST CASE:  pays
//     pays
//     ----------------------------------           pay.cpp:3: ERROR: CHECK( total == 4 ) is NOT ...
//     pay.cpp:3: FAILED:                             values: CHECK( 3 == 4 )
//       REQUIRE( total == 4 )
//     with expansion:
//
// Only the first failure of a test has its name.

bool is_catch_rule(std::string_view line) { return line.starts_with("--------------------"); }

bool is_catch_failure(std::string_view line) {
    return line.ends_with(": FAILED:") && begins_with_place(line);
}

std::optional<std::size_t> begins_catch(std::string_view line, const line_context& context) {
    if (!is_catch_failure(line)) return std::nullopt;
    const std::size_t lower = count_from_last(context.earlier, is_catch_rule).value_or(0);
    const auto upper =
        count_from_last(context.earlier.first(context.earlier.size() - lower), is_catch_rule);
    return upper ? lower + *upper : 0;
}

line_role until_empty_line(std::string_view line, report_lines) {
    return inside_if(!is_empty_line(line));
}

error_list read_catch(report_lines report) {
    reported_error error;
    if (is_catch_rule(report.front()) && report.size() > 1) error.test = stripped(report[1]);
    bool is_message = false;
    for (const std::string& line : report) {
        if (is_catch_failure(line)) {
            error.frames = {place_in(line)};
        } else if (error.frames.empty()) {
            continue;
        } else if (indent_of(line) == 0) {
            is_message = line != "with expansion:";
        } else if (is_message && error.message.empty()) {
            error.message = stripped(line);
        } else if (!is_message && error.assertion.empty()) {
            error.assertion = stripped(line);
        } else {
            add_detail(error, line);
        }
    }
    return {error};
}

bool is_doctest_title(std::string_view line) { return line.starts_with("TEST CASE: "); }

bool is_doctest_failure(std::string_view line) {
    return contains_any(line, {": ERROR: ", ": FATAL ERROR: "}) && begins_with_place(line);
}

/// Loggers print `FILE:LINE: ERROR: ` too, so the title must have come before.
std::optional<std::size_t> begins_doctest(std::string_view line, const line_context& context) {
    if (!is_doctest_failure(line)) return std::nullopt;
    const auto title = count_from_last(context.earlier, is_doctest_title);
    return title ? title : here_if(context.follows_same);
}

error_list read_doctest(report_lines report) {
    reported_error error;
    if (is_doctest_title(report.front())) error.test = stripped(after(report.front(), ": "));
    for (const std::string& line : report) {
        if (!error.frames.empty()) {
            add_detail(error, line);
        } else if (is_doctest_failure(line)) {
            error.frames = {place_in(line)};
            const std::string_view text = after(line, "ERROR: ");
            std::string& field =
                text.ends_with(" is NOT correct!") ? error.assertion : error.message;
            field = before(text, " is NOT correct!");
        }
    }
    return {error};
}

// ---- TAP ----
//
//     not ok 2 - pays
//     # Assertion failed in ...          comments with the output of the test, or
//       ---                              a block of YAML, as from node:test
//       error: 'no price'
//       ...

std::optional<std::size_t> begins_tap(std::string_view line, const line_context&) {
    const std::string_view text = stripped(line);
    return here_if((text == "not ok" || text.starts_with("not ok ")) &&
                   !contains_any(lower_case(text), {"# todo", "# skip"}));
}

bool has_tap_yaml(report_lines report) { return report.size() > 1 && stripped(report[1]) == "---"; }

line_role continues_tap(std::string_view line, report_lines report) {
    const std::string_view text = stripped(line);
    if (has_tap_yaml(report)) {
        const bool is_end = text == "..." && indent_of(line) == indent_of(report[1]);
        return is_end ? line_role::last : while_indented(line, report);
    }
    return inside_if((report.size() == 1 && text == "---") ||
                     (text.starts_with('#') && !text.starts_with("# Subtest")));
}

/// Rewrites the YAML as the stack that Node.js would print, and reads that.
error_list read_tap_yaml(report_lines yaml) {
    std::string type = "Error";
    std::vector<std::string> message;
    std::vector<std::string> frames;
    std::string_view key;
    for (const std::string& line : yaml) {
        std::string_view value = stripped(line);
        if (!value.empty() && indent_of(line) <= indent_of(yaml.front())) {
            key = before(value, ":");
            value = stripped(after(value, ":"));
            if (value.starts_with('|') || value.starts_with('>')) continue;
            if (value.size() > 1 && contains("'\"", value.substr(0, 1)))
                value = value.substr(1, value.size() - 2);
        }
        if (value.empty()) continue;
        // A suite fails because its tests do, and its message only counts them.
        if (key == "failureType" && value == "subtestsFailed") return {};
        if (key == "name") type = value;
        if (key == "error" || key == "message") message.emplace_back(value);
        if (key == "stack")
            frames.push_back((value.starts_with("at ") ? " " : " at ") + std::string(value));
    }
    if (message.empty()) message.emplace_back();
    message.front() = type + ": " + message.front();
    const reported_error plain = exception_in(message.front());
    message.insert(message.end(), frames.begin(), frames.end());
    const error_list errors = errors_in(message);
    return errors.empty() ? error_list{plain} : errors;
}

/// In comments of no known format, any of the last lines may be the reason.
error_list read_tap_comments(report_lines comments) {
    constexpr std::size_t quoted_max = 3;
    std::vector<std::string> lines;
    for (const std::string& each : comments) {
        const std::string_view text = after(each, "#");
        lines.emplace_back(text.substr(text.starts_with(' ') ? 1 : 0));
    }
    if (error_list errors = errors_in(lines); !errors.empty()) return errors;
    std::erase_if(lines, is_empty_line);
    reported_error error;
    for (const std::string& each : report_lines(lines).last(std::min(lines.size(), quoted_max)))
        error.message.append(error.message.empty() ? "" : " | ").append(stripped(each));
    return {error};
}

error_list read_tap(report_lines report) {
    // The number changes when a test is added, so it is the name only if there is no other.
    const std::string_view title = stripped(before(after(report.front(), "not ok"), " # "));
    std::string_view name =
        title.substr(std::min(title.find_first_not_of("0123456789"), title.size()));
    name = stripped(name.starts_with(" - ") ? after(name, "-") : name);
    const report_lines rest = report.subspan(1);
    return in_test(name.empty() ? "test " + std::string(title) : std::string(name),
                   has_tap_yaml(report) ? read_tap_yaml(rest) : read_tap_comments(rest));
}

constexpr std::array native_rows{
    error_format{"googletest", report_weight::test, begins_googletest, continues_googletest,
                 read_googletest},
    error_format{"catch2", report_weight::test, begins_catch, until_empty_line, read_catch},
    error_format{"doctest", report_weight::test, begins_doctest, until_empty_line, read_doctest},
    error_format{"tap", report_weight::test, begins_tap, continues_tap, read_tap},
    error_format{"glibc assert", report_weight::fatal, begins_glibc_assertion, nullptr,
                 read_glibc_assertion},
    error_format{"musl assert", report_weight::fatal, begins_musl_assertion, nullptr,
                 read_musl_assertion},
    error_format{"libuv assert", report_weight::fatal, begins_libuv_assertion, nullptr,
                 read_libuv_assertion},
    error_format{"terminate", report_weight::fatal, begins_terminate, continues_terminate,
                 read_terminate},
    error_format{.name = "sanitizer",
                 .weight = report_weight::lasting,
                 .begins = begins_sanitizer,
                 .continues = continues_sanitizer,
                 .read = read_sanitizer},
    error_format{.name = "undefined behaviour",
                 .weight = report_weight::fatal,
                 .begins = begins_undefined,
                 .continues = nullptr,
                 .read = read_undefined},
};

}  // namespace
}  // namespace partita::detail::report_text

std::span<const partita::detail::error_format> partita::detail::native_formats() {
    return report_text::native_rows;
}
