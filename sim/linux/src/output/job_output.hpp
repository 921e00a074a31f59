#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include <partita/processes/process_actor.hpp>
#include <partita/runtime/trial_resources.hpp>

#include "../../protocol/machine_records.hpp"
#include "failure_reader.hpp"

namespace partita::detail {

/// `SIGSEGV`, or `signal 40`.
[[nodiscard]] std::string signal_name(int signal);

/// The stream of descriptor 1 or 2.
[[nodiscard]] inline output_stream stream_numbered(std::uint32_t descriptor) {
    return descriptor == 2 ? output_stream::standard_error : output_stream::standard_output;
}

/// Cuts what a job prints into lines, and keeps what the report of its end needs.
class job_output {
   public:
    using line_sink = std::function<void(output_stream, std::string_view line)>;

    void add(output_stream, std::string_view bytes, time_point now, const line_sink&);
    void drop_incomplete_output() { incomplete_.front().clear(); }
    /// Passes on incomplete lines, and describes the end. `crash`: the machine's last one, or null.
    [[nodiscard]] program_end finish(const protocol::job_ended&, const crash_backtrace* crash,
                                     time_point now, const line_sink&);
    /// The failure of a process of the job that a signal has killed. Its description is empty, or
    /// continues a sentence about the signal.
    [[nodiscard]] program_failure failure_of_child(const child_crash&, const crash_backtrace*,
                                                   time_point now) const;
    /// The last complete report of a sanitizer, once. Its description continues a sentence.
    [[nodiscard]] std::optional<program_failure> take_finding();
    void close_reports() { failures_.close_reports(); }
    /// See process_actor::failure_of_line.
    [[nodiscard]] std::shared_ptr<const program_failure> watch_last_line() {
        return failures_.watch_last_line();
    }
    /// `; standard error ends with: ...`, or empty.
    [[nodiscard]] std::string last_errors() const;

   private:
    failure_reader failures_;
    std::array<std::string, 2> incomplete_;  // by output_stream
    // These make program_end::description, which is hashed and must therefore stay as it is.
    std::array<std::deque<std::string>, 2> last_lines_;
    std::string crash_message_;  // the last line that has announced one
};

/// Adds a line to the hash of the trial's output, and shows it to the observer, if there is one.
void record_line(trial_resources&, node_id, std::string_view line, bool is_workload);

}  // namespace partita::detail
