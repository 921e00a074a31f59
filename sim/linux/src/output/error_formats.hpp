#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <partita/text/program_failure.hpp>

/// The table of formats in which runtimes and test runners report errors. A *report* is a run of
/// lines in one format, such as a traceback. docs/common/why.md lists the rows.
namespace partita::detail {

using report_lines = std::span<const std::string>;
using error_list = std::vector<reported_error>;

/// For how long a report can be the reason why its program fails.
enum class report_weight : std::uint8_t {
    logged,   ///< programs often log such a report and continue
    fatal,    ///< it ends a thread or a process
    lasting,  ///< the program continues, and fails at its end
    test,     ///< the same, and it may contain reports of the other weights
};

/// What precedes a line on its stream.
struct line_context {
    report_lines earlier;       ///< some lines since the last report, the latest last
    bool follows_same = false;  ///< the last report had the format that is being asked
};

enum class line_role : std::uint8_t { outside, inside, last };

struct error_format {
    std::string_view name;
    report_weight weight;
    /// If the line shows that a report has begun: how many of the earlier lines belong to it.
    std::optional<std::size_t> (*begins)(std::string_view line, const line_context&);
    /// Whether the line belongs to the report so far. Null: no further line does.
    line_role (*continues)(std::string_view line, report_lines report);
    /// The report may be cut short, and a long one lacks lines in its middle. It is never empty.
    error_list (*read)(report_lines report);
};

// The rows, by language. Each file lists its test runners first.
[[nodiscard]] std::span<const error_format> python_formats();
[[nodiscard]] std::span<const error_format> node_and_java_formats();
[[nodiscard]] std::span<const error_format> go_and_rust_formats();
[[nodiscard]] std::span<const error_format> ruby_formats();
[[nodiscard]] std::span<const error_format> native_formats();

struct error_report {
    const error_format* format = nullptr;
    std::vector<std::string> lines{};
    // The numbers of its lines in the stream, from 1.
    std::uint64_t first = 0;
    std::uint64_t last = 0;

    [[nodiscard]] error_list errors() const;
};

/// Finds the reports in one stream. It keeps a few hundred lines at most.
class report_splitter {
   public:
    using report_sink = std::function<void(const error_report&)>;

    explicit report_splitter(bool finds_tests = true) : finds_tests_(finds_tests) {}

    /// Passes on the reports that the line completes. Returns whether it belongs to a report.
    bool add(std::string_view line, const report_sink&);
    /// Completes the open report, if there is one.
    void close(const report_sink&);

    [[nodiscard]] const std::optional<error_report>& open_report() const { return open_; }
    [[nodiscard]] std::uint64_t line_count() const { return line_count_; }

   private:
    bool begin(std::string_view line);
    void append(std::string_view line);

    bool finds_tests_;
    std::vector<std::string> earlier_;
    std::optional<error_report> open_;
    const error_format* last_format_ = nullptr;
    std::uint64_t line_count_ = 0;
};

/// The errors in the output of one test.
[[nodiscard]] error_list errors_in(report_lines);

/// Assigns the errors to a test. Without any, the result only names the test.
[[nodiscard]] error_list in_test(std::string_view test, error_list);

}  // namespace partita::detail
