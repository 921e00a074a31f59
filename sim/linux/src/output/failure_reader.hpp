#pragma once

#include <array>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <partita/processes/process_actor.hpp>

#include "error_formats.hpp"

namespace partita::detail {

/// Reads the lines of one job as they are printed, and keeps those errors and lines that can be the
/// reason if it fails. Its memory is bounded.
class failure_reader {
   public:
    void add(output_stream, std::string_view line, time_point now);

    /// The errors and lines that are to blame if the job fails now. `crash` is the stack of a
    /// process that a signal has killed, and may be null.
    [[nodiscard]] program_failure blame(time_point now, const crash_backtrace* crash) const;

    /// The failure that the last line shows. It receives the errors of the report that contains or
    /// follows the line, until the next call.
    [[nodiscard]] std::shared_ptr<const program_failure> watch_last_line();

    /// Completes the reports whose end has not been printed.
    void close_reports();

    /// The errors of the last complete report of a sanitizer, once. Empty if there is none.
    [[nodiscard]] error_list take_finding() { return std::exchange(finding_, {}); }

   private:
    /// When something was printed, and how many lines of both streams had been by then.
    struct position {
        time_point time{};
        std::uint64_t number = 0;
    };
    struct kept_error {
        reported_error error;
        std::uint64_t digest = 0;
        report_weight weight = report_weight::logged;
        position end{};
    };
    struct kept_line {
        std::string text;
        position place{};
        bool is_reported = false;  ///< it is part of a report
    };
    struct stream_state {
        report_splitter splitter{};
        position last{};      ///< of its last line
        position previous{};  ///< of the line before
        std::deque<kept_line> last_lines{};
    };
    struct watched_line {
        std::size_t stream = 0;
        std::uint64_t number = 0;  ///< in its stream
        std::shared_ptr<program_failure> failure{};
    };

    [[nodiscard]] report_splitter::report_sink sink_of(std::size_t stream);
    void keep(reported_error, report_weight, position end);
    void keep_line(stream_state&, const kept_line&);
    void update_watch(std::size_t stream, const error_report&);
    [[nodiscard]] program_failure blame_closed(time_point now, const crash_backtrace*) const;
    [[nodiscard]] program_defect defect_of(const program_failure&, time_point now,
                                           const crash_backtrace*) const;
    [[nodiscard]] std::vector<std::string> last_words(std::uint64_t after_number) const;

    std::array<stream_state, 2> streams_;  // by output_stream
    position last_;
    std::size_t last_stream_ = 0;
    std::string last_text_;
    std::vector<kept_error> errors_;  // of all weights but `logged`
    std::uint64_t omitted_digest_ = 0;
    error_list logged_;  // of the last such report
    position logged_end_;
    error_list finding_;
    std::deque<kept_line> alarms_;  // the last lines that speak of a failure
    std::optional<watched_line> watch_;
    program_defect announced_ = program_defect::none;  // by the last line that has announced one
    position announcement_;
};

/// The first frames outside the C and C++ libraries.
[[nodiscard]] reported_error backtrace_error(const std::vector<stack_frame>&);

}  // namespace partita::detail
