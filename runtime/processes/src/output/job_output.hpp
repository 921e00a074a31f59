#pragma once

#include <array>
#include <deque>
#include <functional>
#include <string>

#include <partita/processes/process_actor.hpp>

#include "../../protocol/machine_records.hpp"

namespace partita::detail {

/// `SIGSEGV`, or `signal 40`.
[[nodiscard]] std::string signal_name(int signal);

/// Cuts what a job prints into lines, and keeps the last ones for the report of its end.
class job_output {
   public:
    using line_sink = std::function<void(output_stream, std::string_view line)>;

    void add(output_stream, std::string_view bytes, const line_sink&);
    void drop_incomplete_output() { incomplete_.front().clear(); }
    /// Passes on incomplete lines, and describes the end.
    [[nodiscard]] program_end finish(const protocol::job_ended&, const line_sink&);
    /// `; standard error ends with: ...`, or empty.
    [[nodiscard]] std::string last_errors() const;

   private:
    // By output_stream.
    std::array<std::string, 2> incomplete_;
    std::array<std::deque<std::string>, 2> last_lines_;
    std::string crash_message_;  // the last line that has announced one
};

}  // namespace partita::detail
