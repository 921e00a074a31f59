#include <array>

#include <partita/text/number.hpp>

#include "error_formats.hpp"
#include "report_text.hpp"

namespace partita::detail::report_text {
namespace {

// ---- RSpec ----
//
//     Failures:
//
//       1) shop pays
//          Failure/Error: expect(total).to eq 4
//
//            expected: 4
//                 got: 3
//          # ./spec/shop_spec.rb:3:in `block (2 levels) in <top (required)>'

/// Pending tests have the same form under another heading.
std::optional<std::size_t> begins_rspec(std::string_view line, const line_context& context) {
    if (indent_of(line) == 0 || !contains(line, ") ") ||
        !parse_number(before(stripped(line), ") ")))
        return std::nullopt;
    const auto last =
        count_from_last(context.earlier, [](const auto& it) { return !is_empty_line(it); });
    return here_if(last ? context.earlier.last(*last).front() == "Failures:"
                        : context.follows_same);
}

bool is_ruby_library(const source_place& frame) {
    return frame.file.starts_with('<') || contains_any(frame.file, {"/gems/", "/lib/ruby/"});
}

error_list read_rspec(report_lines report) {
    constexpr std::string_view statement_mark = "Failure/Error:";
    reported_error error;
    std::string_view statement;
    std::vector<source_place> stack;
    for (const std::string& line : report.subspan(1)) {
        const std::string_view text = stripped(line);
        if (text.starts_with("# ") && begins_with_place(after(text, " "))) {
            stack.push_back(place_in(after(text, " ")));
        } else if (text.empty() || !stack.empty()) {
            continue;
        } else if (text.starts_with(statement_mark)) {
            statement = stripped(after(text, statement_mark));
        } else if (!error.message.empty()) {
            add_detail(error, text);
        } else if (error.type.empty() && text.ends_with(':') && !contains(text, " ")) {
            error.type = before_last(text, ":");
        } else {
            error.message = text;
        }
    }
    error.frames = own_frames(stack, is_ruby_library);
    if (!error.frames.empty()) error.frames.front().statement = statement;
    return in_test(after(report.front(), ") "), {error});
}

constexpr std::array ruby_rows{
    error_format{"rspec", report_weight::test, begins_rspec, while_indented, read_rspec},
};

}  // namespace
}  // namespace partita::detail::report_text

std::span<const partita::detail::error_format> partita::detail::ruby_formats() {
    return report_text::ruby_rows;
}
