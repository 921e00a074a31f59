#include "job_reports.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include <partita/checkers/history_codec.hpp>
#include <partita/text/duration.hpp>
#include <partita/text/failure_words.hpp>
#include <partita/text/list.hpp>
#include <partita/text/number.hpp>
#include <partita/text/quote.hpp>

#include "cluster_actor.hpp"
#include "operations/operated_actor.hpp"

namespace partita::detail {

namespace {

constexpr std::size_t quoted_bytes_max = 200;

/// Its stable words, and after a line break its end. Numbers at the start of a line are usually a
/// time, but those at its end may be the news.
std::string routine_key(std::string_view line) {
    constexpr std::size_t end_bytes = 24;
    line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
    line = line.substr(0, quoted_bytes_max);
    line = line.substr(0, line.find_last_not_of(" \t") + 1);
    return (stable_words(line) + "\n")
        .append(line.substr(line.size() - std::min(line.size(), end_bytes)));
}

/// Goroutines say more than the threads of Go that wait for work.
std::string status_text(const program_status& status) {
    const auto first = std::ranges::find(status.threads, 1U, &thread_wait::thread);
    if (status.goroutines.empty() || first == status.threads.end())
        return waits_text(status.threads) + status.last_errors;
    std::vector<thread_wait> threads = status.threads;
    std::erase_if(threads, [&](const thread_wait& it) {
        return it.program == first->program &&
               (it.call == "futex" || it.call == "nanosleep" || it.call.starts_with("epoll_"));
    });
    return goroutines_text(status.goroutines) +
           (threads.empty() ? "" : "; " + waits_text(threads)) + status.last_errors;
}

}  // namespace

void keep_last_output(std::deque<std::string>& last_output, output_stream stream,
                      std::string_view line) {
    constexpr std::size_t lines_max = 3;
    // The description of the job's end has the last lines of standard error.
    if (stream != output_stream::standard_output || line.empty()) return;
    last_output.push_back(without_controls(line, quoted_bytes_max));
    if (last_output.size() > lines_max) last_output.pop_front();
}

program_end with_last_output(program_end end, const std::deque<std::string>& last_output) {
    if (last_output.empty() || end.quotes_output) return end;
    end.description += "; standard output ends with: " + joined(last_output, " | ");
    if (end.failure.errors.empty()) end.failure.description = end.description;
    return end;
}

void routine_output::keep(std::string_view line, bool is_first, time_point now) const {
    constexpr std::size_t lines_max = 1'024;
    constexpr time_point first_moment(std::chrono::milliseconds(100));
    const bool is_routine = has_setup ? !shared.has_ended_setup : is_first && now < first_moment;
    if (!is_routine || shared.routine_lines.size() == lines_max) return;
    if (std::string key = routine_key(line); key.front() != '\n')
        shared.routine_lines.insert(std::move(key));
}

program_end routine_output::removed_from(program_end end, bool is_first) const {
    constexpr std::ptrdiff_t lines_max = 3;
    program_failure& failure = end.failure;
    const std::string words = stable_words(failure.description);
    const auto is_quoted = [&](const std::string& it) {
        return words.find(it.substr(0, it.find('\n'))) != words.npos;
    };
    const bool is_later = has_setup ? shared.has_ended_setup : !is_first;
    if (!is_later || end.status == 0 || failure.lines.empty() ||
        std::ranges::none_of(shared.routine_lines, is_quoted))
        return end;
    std::vector<std::string> lines;
    for (const std::string& each : failure.lines) {
        if (!shared.routine_lines.contains(routine_key(each)))
            lines.push_back(without_controls(each, quoted_bytes_max));
    }
    // A clean-up may follow the line that gives the reason.
    const auto alarm = std::find_if(lines.rbegin(), lines.rend(), speaks_of_failure);
    const auto first = lines.end() - std::min(std::ssize(lines), lines_max);
    if (alarm != lines.rend() && alarm.base() <= first) *first = *alarm;
    lines.erase(lines.begin(), first);

    failure.description = failure.exit_code
                              ? "exited with code " + std::to_string(*failure.exit_code)
                              : "was killed by " + failure.signal;
    if (const std::string errors = errors_text(failure.errors); !errors.empty())
        failure.description += (failure.errors[0].format == backtrace_format ? " " : ": ") + errors;
    if (!lines.empty()) failure.description += "; its last unusual output: " + joined(lines, " | ");
    return end;
}

void note_program_exit(context& self, const cluster_host& host, supervised_resources& shared,
                       const program_end& end, bool is_failure) {
    const std::string& name = host.address.name;
    self.note(program_exit{is_failure, name + " " + end.description});
    if (!is_failure) return;
    attach_failure(self, end, name, name);
    if (shared.operations) shared.operations->has_failed_program = true;
    if (host.role == host_role::server && !shared.has_acknowledged)
        shared.has_failed_before_acknowledging = true;
}

void note_policy_exit(context& self, const cluster_host& host, const program_end& end) {
    self.note(policy_exit{end.status != 0, end.description});
    if (end.status == 0) return;
    auto failure = std::make_shared<program_failure>(end.failure);
    failure->program = host.address.name;
    attach_failure(self, std::move(failure));
}

void add_to_description(program_end& end, const std::string& text) {
    end.description += text;
    end.failure.description += text;
}

std::string failed_job_text(const cluster_host& host, const word_list& command,
                            const failed_job& job) {
    const std::string bound = time_in_words(job.time_max);
    std::string text = "`" + shell_line(command) + "` on " + host.address.name;
    if (!job.is_probe)
        return job.exceeded_time ? text + " did not end within " + bound + " and" : text;
    text += job.is_unhealthy
                ? " failed " + counted(host.health.value().retries, "time") + " in a row"
                : " did not succeed within " + bound;
    text += "; the last attempt";
    if (job.exceeded_time) text += " took more than " + to_text(*job.exceeded_time) + " and";
    return text;
}

bool is_history_event(std::string_view line) {
    const auto operations = parse_history(line, "", {.form = form_of(line)});
    return operations && !operations->empty();
}

/// First the threads that wait on a descriptor, then those that wait without a timer.
void note_waits(context& self, program_status status) {
    std::vector<thread_wait>& threads = status.threads;
    std::ranges::stable_sort(threads, {}, [](const thread_wait& it) {
        return std::pair(it.subject.empty(), it.has_timeout);
    });
    const std::string text = status_text(status);
    const bool has_timeout = std::ranges::any_of(threads, &thread_wait::has_timeout);
    if (!has_timeout && !threads.empty() &&
        std::ranges::none_of(threads, &thread_wait::awaits_input)) {
        self.note(program_deadlock{text});
        attach_failure(self, std::make_shared<program_failure>(deadlock_of(threads)));
    }
    self.note(program_waits{text, has_timeout});
}

}  // namespace partita::detail
