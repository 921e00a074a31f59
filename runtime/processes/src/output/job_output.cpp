#include "job_output.hpp"

#include <sys/wait.h>

#include <algorithm>
#include <cstring>
#include <utility>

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
           line.starts_with("Exception in thread ") ||
           (line.starts_with("thread '") && line.find("' panicked at ") != line.npos);
}

}  // namespace

std::string signal_name(int signal) {
    const char* const name = sigabbrev_np(signal);
    return name != nullptr ? std::string("SIG") + name : "signal " + std::to_string(signal);
}

void job_output::add(output_stream stream, std::string_view bytes, const line_sink& on_line) {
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
        on_line(stream, line);
        line.clear();
    }
    line += bytes;
    if (line.size() > line_bytes_max) cannot_simulate("line bound: a line has more than 64 MiB");
}

program_end job_output::finish(const protocol::job_ended& ending, const line_sink& on_line) {
    constexpr int signal_status = 128;
    for (const auto stream : {output_stream::standard_output, output_stream::standard_error}) {
        if (!incomplete_.at(static_cast<std::size_t>(stream)).empty()) add(stream, "\n", on_line);
    }
    const int signal = WTERMSIG(ending.status);
    program_end end{signal_status + signal, "was killed by " + signal_name(signal)};
    if (signal == 0) {
        end.status = WEXITSTATUS(ending.status);
        end.description = "exited with code " + std::to_string(end.status);
    }
    if (end.status == 0 && ending.left_children != 0)
        end.description += " and left other processes behind; a server must stay in the foreground";
    if (end.status != 0 && !crash_message_.empty() &&
        std::ranges::count(last_lines_.back(), crash_message_) == 0)
        end.description += " after `" + escaped(crash_message_) + "`";
    // Some servers log only to standard output.
    const auto& [output, errors] = last_lines_;
    const bool quotes_output = errors.empty() && end.status != 0;
    end.description += quotes_output ? quoted_end("standard output", output) : last_errors();
    return end;
}

std::string job_output::last_errors() const {
    return quoted_end("standard error", last_lines_.back());
}

}  // namespace partita::detail
