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

void keep_last_output(std::deque<std::string>& last_output, output_stream stream,
                      std::string_view line) {
    constexpr std::size_t lines_max = 3;
    constexpr std::size_t line_bytes_max = 200;
    // The description of the job's end has the last lines of standard error.
    if (stream != output_stream::standard_output || line.empty()) return;
    last_output.push_back(without_controls(line, line_bytes_max));
    if (last_output.size() > lines_max) last_output.pop_front();
}

program_end with_last_output(program_end end, const std::deque<std::string>& last_output) {
    if (last_output.empty() || end.quotes_output) return end;
    end.description += "; standard output ends with: " + joined(last_output, " | ");
    if (end.failure.errors.empty()) end.failure.description = end.description;
    return end;
}

void keep_routine_alarm(std::set<std::string>& alarms, std::string_view line) {
    constexpr std::size_t alarms_max = 256;
    constexpr std::size_t line_bytes_max = 1'024;  // as in program_failure::lines
    line = line.substr(0, line_bytes_max);
    if (alarms.size() < alarms_max && speaks_of_failure(line)) alarms.insert(stable_words(line));
}

program_end without_routine_alarm(program_end end, const std::set<std::string>& alarms) {
    const std::vector<std::string>& lines = end.failure.lines;
    const auto alarm = std::find_if(lines.rbegin(), lines.rend(), speaks_of_failure);
    if (end.failure.errors.empty() && alarm != lines.rend() &&
        alarms.contains(stable_words(*alarm)))
        end.failure.description = end.description;  // which has only the last lines
    return end;
}

void note_program_exit(context& self, const cluster_host& host, supervised_resources& shared,
                       const program_end& end, bool is_failure) {
    const std::string& name = host.address.name;
    self.note(program_exit{is_failure, name + " " + end.description});
    if (!is_failure) return;
    attach_failure(self,
                   shared.has_ended_setup ? without_routine_alarm(end, shared.routine_alarms) : end,
                   name, name);
    if (shared.operations) shared.operations->has_failed_program = true;
    if (host.role == host_role::server && !shared.has_acknowledged)
        shared.has_failed_before_acknowledging = true;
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
    const std::string text = waits_text(threads) + status.last_errors;
    const bool has_timeout = std::ranges::any_of(threads, &thread_wait::has_timeout);
    if (!has_timeout && !threads.empty() &&
        std::ranges::none_of(threads, &thread_wait::awaits_input)) {
        self.note(program_deadlock{text});
        attach_failure(self, std::make_shared<program_failure>(deadlock_of(threads)));
    }
    self.note(program_waits{text, has_timeout});
}

}  // namespace partita::detail
