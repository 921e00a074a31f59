#include "job_output.hpp"

#include <sys/wait.h>

#include <algorithm>
#include <cstring>
#include <span>
#include <utility>

#include <partita/text/failure_words.hpp>
#include <partita/text/hash.hpp>
#include <partita/text/list.hpp>
#include <partita/text/quote.hpp>

#include "machine/guest_process.hpp"

namespace partita::detail {
namespace {

std::string quoted_end(std::string_view stream, const std::deque<std::string>& lines) {
    std::string text;
    for (const std::string& each : lines)
        text +=
            (text.empty() ? "; " + std::string(stream) + " ends with: " : " | ") + escaped(each);
    return text;
}

/// The runtimes of Go, Rust and Java print the message of a fatal error before its stack.
bool announces_crash(std::string_view line) {
    return line.starts_with("panic: ") || line.starts_with("fatal error: ") ||
           line.starts_with("Exception in thread ") || line.starts_with("panicked at ") ||
           (line.starts_with("thread '") && line.find("' panicked at ") != line.npos);
}

/// `` after `FAIL: ...` `` if the last line that speaks of a failure is not in the description.
std::string unquoted_alarm(const program_failure& failure, const std::string& description) {
    constexpr std::size_t line_bytes_max = 200;
    const auto alarm =
        std::find_if(failure.lines.rbegin(), failure.lines.rend(), speaks_of_failure);
    if (alarm == failure.lines.rend()) return "";
    const std::string line = escaped(alarm->substr(0, line_bytes_max));
    return description.find(line) == std::string::npos ? " after `" + line + "`" : "";
}

/// Continues a sentence about how a process has ended. Requires: the failure has errors.
std::string reasons_text(const program_failure& failure) {
    constexpr std::size_t quoted_lines_max = 3;
    constexpr std::size_t line_bytes_max = 200;
    const bool is_place = failure.errors.front().format == backtrace_format;
    std::string text = errors_text(failure.errors);
    if (!text.empty()) text.insert(0, is_place ? " " : ": ");
    const std::size_t count = std::min(failure.lines.size(), quoted_lines_max);
    if (count == 0) return text;
    return text + "; its output ends with: " +
           joined_names(
               std::span(failure.lines).last(count),
               [&](const std::string& it) { return without_controls(it, line_bytes_max); }, " | ");
}

}  // namespace

std::string signal_name(int signal) {
    const char* const name = sigabbrev_np(signal);
    return name != nullptr ? std::string("SIG") + name : "signal " + std::to_string(signal);
}

void job_output::add(output_stream stream, std::string_view bytes, time_point now,
                     const line_sink& on_line) {
    constexpr std::size_t line_bytes_max = 64 << 20;
    constexpr std::size_t last_lines_max = 3;
    constexpr std::size_t quoted_bytes_max = 200;
    std::string& line = incomplete_.at(static_cast<std::size_t>(stream));
    std::deque<std::string>& last = last_lines_.at(static_cast<std::size_t>(stream));
    for (auto end = bytes.find('\n'); end != bytes.npos; end = bytes.find('\n')) {
        line += bytes.substr(0, end);
        bytes.remove_prefix(end + 1);
        if (line.ends_with('\r')) line.pop_back();
        // Python and compilers underline the line before.
        if (line.find_first_not_of(" \t^~") != line.npos)
            last.push_back(line.substr(line.find_first_not_of(" \t"), quoted_bytes_max));
        if (announces_crash(line)) crash_message_ = last.back();
        if (last.size() > last_lines_max) last.pop_front();
        failures_.add(stream, line, now);
        on_line(stream, line);
        line.clear();
    }
    line += bytes;
    if (line.size() > line_bytes_max) cannot_simulate("line bound: a line has more than 64 MiB");
}

program_end job_output::finish(const protocol::job_ended& ending, const crash_backtrace* crash,
                               time_point now, const line_sink& on_line) {
    constexpr int signal_status = 128;
    for (const auto stream : {output_stream::standard_output, output_stream::standard_error}) {
        if (!incomplete_.at(static_cast<std::size_t>(stream)).empty())
            add(stream, "\n", now, on_line);
    }
    const int signal = WTERMSIG(ending.status);
    program_end end{signal_status + signal, "was killed by " + signal_name(signal)};
    if (signal == 0) {
        end.status = WEXITSTATUS(ending.status);
        end.description = "exited with code " + std::to_string(end.status);
    }
    // A shell passes on the signal of its command as an exit code.
    if (end.status <= signal_status ||
        (crash != nullptr && crash->signal != signal_name(end.status - signal_status)))
        crash = nullptr;
    end.failure = failures_.blame(now, crash);
    end.has_read_input = ending.has_read_input != 0;
    if (signal == 0) end.failure.exit_code = end.status;
    if (signal != 0) end.failure.signal = signal_name(signal);
    if (ending.handled_fault != 0) end.failure.child_signals = {signal_name(ending.handled_fault)};
    if (end.status == 0 && ending.left_children != 0 && ending.children_run_on == 0)
        end.description += " and left other processes behind; a server must stay in the foreground";
    const std::string headline = end.description;
    if (end.status != 0 && !crash_message_.empty() &&
        std::ranges::count(last_lines_.back(), crash_message_) == 0)
        end.description += " after `" + escaped(crash_message_) + "`";
    // Some servers log only to standard output.
    const auto& [output, errors] = last_lines_;
    const bool lacks_errors = errors.empty() && end.status != 0;
    end.description += lacks_errors ? quoted_end("standard output", output) : last_errors();
    end.quotes_output = lacks_errors && !output.empty();
    end.failure.description = end.failure.errors.empty()
                                  ? headline + unquoted_alarm(end.failure, end.description) +
                                        end.description.substr(headline.size())
                                  : headline + reasons_text(end.failure);
    return end;
}

program_failure job_output::failure_of_child(const child_crash& child, const crash_backtrace* crash,
                                             time_point now) const {
    const crash_backtrace unknown{child.program, child.signal};
    program_failure failure =
        failures_.blame(now, crash != nullptr && crash->signal == child.signal ? crash : &unknown);
    failure.program = child.program;
    failure.signal = child.signal;
    failure.description = reasons_text(failure);
    return failure;
}

std::optional<program_failure> job_output::take_finding() {
    program_failure failure{.errors = failures_.take_finding(),
                            .defect = program_defect::sanitizer};
    if (failure.errors.empty()) return std::nullopt;
    failure.description = reasons_text(failure);
    return failure;
}

std::string job_output::last_errors() const {
    return quoted_end("standard error", last_lines_.back());
}

void record_line(trial_resources& resources, node_id node, std::string_view line,
                 bool is_workload) {
    resources.output_hash = mix_bits(resources.output_hash ^ name_hash(line));
    if (resources.output != nullptr) resources.output->on_line(node, line, is_workload);
}

}  // namespace partita::detail
