#include <array>
#include <utility>

#include <partita/text/number.hpp>

#include "error_formats.hpp"
#include "report_text.hpp"

/// Node.js and Java print their stacks in almost the same form.
namespace partita::detail::report_text {
namespace {

bool is_node_or_java_library(const source_place& frame) {
    return frame.file.starts_with("node:") || contains(frame.file, "node_modules/") ||
           starts_with_any(frame.function,
                           {"java.", "javax.", "jdk.", "sun.", "com.sun.", "kotlin.", "scala.",
                            "junit.", "org.junit.", "org.opentest4j.", "org.hamcrest.",
                            "org.assertj.", "org.testng.", "org.apache.maven."});
}

// ---- stacks ----
//
//     TypeError: no price                    java.lang.IllegalStateException: no price
//         at pay (/shop/pay.js:3:9)              at shop.Till.pay(Till.java:3)
//                                            Caused by: ...

/// Reads `pay (pay.js:3:9)`, `pay.js:3:9` or `java.base/shop.Till.pay(Till.java:3)`.
source_place stack_frame_in(std::string_view text) {
    if (text.starts_with("async ")) text = after(text, " ");
    const std::size_t open = text.find('(');
    if (open == text.npos) return place_in(text);
    source_place frame = place_in(before(text.substr(open + 1), ")"));
    const std::string_view function = stripped(text.substr(0, open));
    const bool is_java = function.size() == open;
    frame.function = is_java ? function.substr(function.rfind('/') + 1) : function;
    return frame;
}

bool is_stack_line(std::string_view line) {
    return indent_of(line) > 0 && stripped(line).starts_with("at ") &&
           (line.ends_with(')') || contains(line, ") ") || place_in(line).line != 0);
}

/// The part of the line from the name of an exception's class on; empty if it has none. A logger
/// may have put its own text first.
std::string_view from_exception_name(std::string_view line) {
    for (line = stripped(line); !line.empty(); line = stripped(after(line, " "))) {
        std::string_view name = before(line, " ");
        const bool is_whole =
            name.ends_with(':') || name == line || line.substr(name.size()).starts_with(" [");
        if (name.ends_with(':')) name.remove_suffix(1);
        const auto is_suffix = [&](std::string_view it) { return name.ends_with(it); };
        if (is_whole &&
            std::ranges::any_of(marks{"Error", "Exception", "Failure", "Rejection"}, is_suffix))
            return line;
    }
    return {};
}

/// The first line that is not empty has the exception.
error_list read_stack(report_lines report) {
    error_list chain;
    std::vector<source_place> stack;
    bool is_in_message = false;
    bool is_suppressed = false;  // Java lists the exceptions of clean-up code too
    for (const std::string_view line : report) {
        const std::string_view text = stripped(line);
        if (text.empty()) continue;
        if (is_stack_line(line)) {
            is_in_message = false;
            const source_place frame = stack_frame_in(after(text, "at "));
            if (chain.empty()) chain.emplace_back();
            if (is_suppressed || frame.line == 0) continue;
            stack.push_back(frame);
            chain.back().frames = own_frames(stack, is_node_or_java_library);
        } else if (text.starts_with("Suppressed: ")) {
            is_suppressed = true;
        } else if (chain.empty() || line.starts_with("Caused by: ") ||
                   text.starts_with("[cause]: ")) {
            const std::string_view header = chain.empty() ? text : after(text, ": ");
            const std::string_view named = from_exception_name(header);
            chain.push_back(exception_in(named.empty() ? header : named));
            stack.clear();
            is_in_message = true;
            is_suppressed = false;
        } else if (is_in_message) {
            add_detail(chain.back(), text);
        }
    }
    return with_root_cause(std::move(chain));
}

std::optional<std::size_t> begins_stack(std::string_view line, const line_context& context) {
    constexpr std::size_t message_lines_max = 32;
    if (context.earlier.empty() || !is_stack_line(line)) return std::nullopt;
    const auto recent = context.earlier.last(std::min(context.earlier.size(), message_lines_max));
    if (const std::string_view last = stripped(recent.back());
        contains(before(last, ":"), ".") && !exception_in(last).type.empty())
        return 1;  // a class of Java with any name
    return count_from_last(recent, [](const auto& it) { return !from_exception_name(it).empty(); })
        .value_or(1);
}

/// Node.js prints the properties of an error between braces.
line_role continues_stack(std::string_view line, report_lines report) {
    if (line == "}") return line_role::last;
    return inside_if(indent_of(line) > 0 || line.starts_with("Caused by: ") ||
                     report.back().starts_with("Caused by: "));
}

// ---- uncaught exceptions ----

constexpr std::string_view java_main_mark = "Exception in thread \"main\" ";

std::optional<std::size_t> begins_java_main(std::string_view line, const line_context&) {
    return here_if(line.starts_with(java_main_mark));
}

line_role continues_java_main(std::string_view line, report_lines report) {
    constexpr std::size_t message_lines_max = 16;
    if (report.size() < message_lines_max && std::ranges::none_of(report, is_stack_line))
        return line_role::inside;
    return continues_stack(line, report);
}

error_list read_java_main(report_lines report) {
    std::vector<std::string> lines(report.begin(), report.end());
    lines.front().erase(0, java_main_mark.size());
    return read_stack(lines);
}

//     /shop/pay.js:3
//       throw new TypeError("no price")
//       ^
//
//     (a stack, or the value that was thrown)
//     Node.js v20.20.2
constexpr std::size_t node_source_lines = 2;

std::optional<std::size_t> begins_node(std::string_view line, const line_context& context) {
    if (!contains(line, "^") || line.find_first_not_of(" \t^") != line.npos ||
        context.earlier.size() < node_source_lines)
        return std::nullopt;
    const std::string& place = context.earlier.last(node_source_lines).front();
    if (!parse_number(std::string_view(place).substr(place.rfind(':') + 1)) ||
        place_in(place).line == 0)
        return std::nullopt;
    return node_source_lines;
}

line_role continues_node(std::string_view line, report_lines) {
    return line.starts_with("Node.js v") ? line_role::last : line_role::inside;
}

error_list read_node(report_lines report) {
    const report_lines rest = report.subspan(node_source_lines + 1);
    const bool has_stack = std::ranges::any_of(rest, is_stack_line);
    error_list errors = read_stack(rest);
    if (errors.empty()) errors.emplace_back();
    reported_error& error = errors.front();
    if (!has_stack) {
        // A value that is no Error is printed as it is, and a hint follows.
        if (error.message.empty()) error.message = std::exchange(error.type, {});
        error.details.clear();
    }
    const source_place thrower = place_in(report.front());
    if (error.frames.empty()) error.frames.push_back(thrower);
    if (error.frames.front().file == thrower.file && error.frames.front().line == thrower.line)
        error.frames.front().statement = stripped(report[1]);
    return errors;
}

// ---- test runners of Node.js ----

// node:test, with the reporter spec: `✖ pays (2.5ms)`, and an indented stack.

constexpr std::string_view spec_mark = "\u2716 ";

std::optional<std::size_t> begins_spec(std::string_view line, const line_context&) {
    return here_if(stripped(line).starts_with(spec_mark) && line.ends_with("ms)"));
}

error_list read_spec(report_lines report) {
    return in_test(before_last(after(report.front(), spec_mark), " ("),
                   read_stack(report.subspan(1)));
}

//       1 failing
//
//       1) shop
//            pays:
//          (a stack)

/// Whether the text begins with `1) `.
bool is_numbered_item(std::string_view text) {
    return contains(text, ") ") && parse_number(before(text, ") ")).has_value();
}

std::optional<std::size_t> begins_mocha(std::string_view line, const line_context& context) {
    constexpr std::size_t heading_distance_max = 2;
    if (indent_of(line) == 0 || !is_numbered_item(stripped(line))) return std::nullopt;
    const auto heading =
        count_from_last(context.earlier, [](const auto& it) { return it.ends_with(" failing"); });
    return here_if(context.follows_same || (heading && *heading <= heading_distance_max));
}

error_list read_mocha(report_lines report) {
    std::string name(after(report.front(), ") "));
    for (report = report.subspan(1); !name.ends_with(':') && !report.empty();
         report = report.subspan(1))
        name.append(" ").append(stripped(report.front()));
    return in_test(before_last(name, ":"), read_stack(report));
}

//       ● shop › pays
//
//         expect(received).toBe(expected)
//         > 3 |   expect(total).toBe(4);
//           at Object.toBe (pay.test.js:3:17)

constexpr std::string_view jest_mark = "  \u25cf ";

std::optional<std::size_t> begins_jest(std::string_view line, const line_context&) {
    return here_if(line.starts_with(jest_mark) && line.substr(jest_mark.size()) != "Console");
}

error_list read_jest(report_lines report) {
    std::vector<std::string> lines;
    std::string_view statement;
    for (const std::string& line : report.subspan(1)) {
        const std::string_view margin = stripped(before(line, "|"));
        if (contains(line, "|") && margin.starts_with("> ")) {
            statement = stripped(after(line, "|"));
        } else if (!contains(line, "|") || !(margin.empty() || parse_number(margin))) {
            lines.push_back(line);
        }
    }
    error_list errors = read_stack(lines);
    if (!errors.empty() && !errors.front().frames.empty())
        errors.front().frames.front().statement = statement;
    return in_test(after(report.front(), jest_mark), std::move(errors));
}

//      FAIL  pay.test.js > shop > pays
//     AssertionError: expected 3 to be 4
//      ❯ pay.test.js:3:17
//           3|   expect(total).toBe(4);
//     ⎯⎯⎯[1/1]⎯

constexpr std::string_view vitest_mark = " FAIL  ";
constexpr std::string_view vitest_frame_mark = " \u276f ";

std::optional<std::size_t> begins_vitest(std::string_view line, const line_context&) {
    return here_if(line.starts_with(vitest_mark) && contains(line, " > "));
}

line_role continues_vitest(std::string_view line, report_lines) {
    return line.starts_with("\u23af") ? line_role::last : line_role::inside;
}

/// Tests that fail with the same error share one report.
error_list read_vitest(report_lines report) {
    std::vector<std::string> lines;  // in the usual form of a stack
    for (const std::string& line : report) {
        if (line.starts_with(vitest_frame_mark)) {
            const std::string_view frame = after(line, vitest_frame_mark);
            const std::size_t blank = frame.rfind(' ');
            const std::string_view place = frame.substr(blank + 1);
            const std::string_view function = frame.substr(0, blank + 1);
            lines.push_back(" at " + std::string(function) + "(" + std::string(place) + ")");
        } else if (lines.empty() && !line.starts_with(vitest_mark)) {
            lines.push_back(line);
        }
    }
    return in_test(after(report.front(), " > "), read_stack(lines));
}

// ---- test runners of Java ----

// JUnit 4: `1) pays(shop.TillTest)`, and a stack.

bool is_junit4_title(std::string_view line) {
    return line.ends_with(')') && is_numbered_item(line) && contains(after(line, ") "), "(");
}

std::optional<std::size_t> begins_junit4(std::string_view line, const line_context& context) {
    if (!is_junit4_title(line)) return std::nullopt;
    return here_if(context.earlier.empty()
                       ? context.follows_same
                       : starts_with_any(context.earlier.back(), {"There was ", "There were "}));
}

line_role continues_junit4(std::string_view line, report_lines) {
    return inside_if(!is_junit4_title(line) && line != "FAILURES!!!");
}

error_list read_junit4(report_lines report) {
    return in_test(after(report.front(), ") "), read_stack(report.subspan(1)));
}

//       JUnit Jupiter:TillTest:pays()
//         MethodSource [className = ...]
//         => org.opentest4j.AssertionFailedError: expected: <4> but was: <3>
//            shop.TillTest.pays(TillTest.java:3)

std::optional<std::size_t> begins_junit5(std::string_view line, const line_context&) {
    return here_if(starts_with_any(line, {"  JUnit Jupiter:", "  JUnit Vintage:"}));
}

error_list read_junit5(report_lines report) {
    std::vector<std::string> lines;  // in the usual form of a stack
    for (const std::string& line : report.subspan(1)) {
        const std::string_view text = stripped(line);
        if (text.starts_with("=> ")) {
            lines.emplace_back(after(text, " "));
        } else if (!lines.empty() && text != "[...]") {
            const bool is_frame = text.ends_with(')') && !contains(before(text, "("), " ");
            lines.push_back((is_frame ? " at " : "") + std::string(text));
        }
    }
    return in_test(after(report.front(), ":"), read_stack(lines));
}

// Maven's surefire: `[ERROR] shop.TillTest.pays -- Time elapsed: 0.1 s <<< FAILURE!`, and a stack.

std::optional<std::size_t> begins_surefire(std::string_view line, const line_context&) {
    return here_if((line.ends_with("<<< FAILURE!") || line.ends_with("<<< ERROR!")) &&
                   !contains(line, "Tests run: "));
}

line_role continues_surefire(std::string_view line, report_lines report) {
    const bool has_ended = is_empty_line(line) && std::ranges::any_of(report, is_stack_line);
    return inside_if(!has_ended && !starts_with_any(line, {"[INFO]", "[ERROR]", "[WARNING]"}));
}

error_list read_surefire(report_lines report) {
    std::string_view title = before(before(report.front(), " Time elapsed"), " --");
    if (title.starts_with('[')) title = after(title, "] ");
    return in_test(stripped(title), read_stack(report.subspan(1)));
}

constexpr std::array node_and_java_rows{
    error_format{"node:test", report_weight::test, begins_spec, while_indented, read_spec},
    error_format{"mocha", report_weight::test, begins_mocha, while_indented, read_mocha},
    error_format{"jest", report_weight::test, begins_jest, while_indented, read_jest},
    error_format{"vitest", report_weight::test, begins_vitest, continues_vitest, read_vitest},
    error_format{"junit 4", report_weight::test, begins_junit4, continues_junit4, read_junit4},
    error_format{"junit 5", report_weight::test, begins_junit5, while_indented, read_junit5},
    error_format{"surefire", report_weight::test, begins_surefire, continues_surefire,
                 read_surefire},
    error_format{"node", report_weight::fatal, begins_node, continues_node, read_node},
    error_format{"java", report_weight::fatal, begins_java_main, continues_java_main,
                 read_java_main},
    error_format{"stack trace", report_weight::logged, begins_stack, continues_stack, read_stack},
};

}  // namespace
}  // namespace partita::detail::report_text

std::span<const partita::detail::error_format> partita::detail::node_and_java_formats() {
    return report_text::node_and_java_rows;
}
