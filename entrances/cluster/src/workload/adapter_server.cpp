#include "adapter_server.hpp"

#include <algorithm>
#include <utility>

#include <partita/processes/command_shell.hpp>
#include <partita/runtime/node.hpp>
#include <partita/schedules/excuses.hpp>
#include <partita/text/json.hpp>
#include <partita/text/quote.hpp>

#include "cluster_actor.hpp"
#include "operation_texts.hpp"

namespace partita::detail {
namespace {

struct next_request {};
PARTITA_MESSAGE(next_request)

}  // namespace

std::string line_for_shell(word_list command) {
    const bool sets_variable = command.front().find('=') != std::string::npos;
    if (sets_variable) command.insert(command.begin(), "env");
    return shell_line(command);
}

bool adapter_server::receive(context& self, const envelope& message) {
    if (*message.type == message_type_of<op_request>) {
        add(self, content_of<op_request>(message), 1);
    } else if (*message.type == message_type_of<process_request>) {
        auto content = content_of<process_request>(message);
        add(self, std::move(content.request), content.process);
    } else if (*message.type == message_type_of<next_request>) {
        write_next(self);
    } else {
        return false;
    }
    return true;
}

adapter_server::process& adapter_server::process_of(job_id job) {
    return processes_.at(job == program ? 1 : copies_.at(job));
}

void adapter_server::add(context& self, op_request request, std::uint32_t number) {
    process& target = processes_[number];
    if (!is_up_) {
        return self.send(self.peer(workload_.host.node),
                         op_error{request.serial, false, name_ + " is not running"});
    }
    // Separate processes could overlap on Linux, unlike the requests to one adapter.
    if (target.current && workload_.place == operation_place::shell &&
        !excuses_.grant(excuse::serial_commands, name_))
        throw bound_reached{"commands of two clients would have overlapped"};
    target.waiting.push_back(std::move(request));
    if (processes_.size() == 1) return write_next(self);
    // Computing takes no time, so the requests that arrive at one time must begin together.
    self.send_after(duration{0}, next_request{});
}

void adapter_server::write_next(context& self) {
    const auto is_due = [](const auto& it) {
        return !it.second.current && !it.second.waiting.empty();
    };
    if (std::ranges::none_of(processes_, is_due)) return;
    jobs_.run_together(self, [&] {
        for (auto& entry : processes_) {
            if (!is_due(entry)) continue;
            process& target = entry.second;
            if (!target.job && !jobs_.is_program_running()) {
                refuse_waiting(self, target, name_ + " is not running");
                continue;
            }
            if (!target.job) {
                target.job = jobs_.start_copy(self);
                copies_[*target.job] = entry.first;
            }
            const op_request request = std::move(target.waiting.front());
            target.waiting.pop_front();
            target.current = request.serial;
            target.output.clear();
            target.last_error.clear();
            jobs_.write(self, *target.job, request.line + "\n");
        }
    });
}

template <described Answer>
void adapter_server::answer(context& self, process& source, const Answer& content) {
    self.send(self.peer(workload_.host.node), content);
    source.current.reset();
    // Only when the program waits again, so that a second line is not taken for the next answer.
    if (!source.waiting.empty()) self.send_after(duration{0}, next_request{});
}

void adapter_server::refuse_waiting(context& self, process& target, const std::string& reason) {
    for (const op_request& each : std::exchange(target.waiting, {}))
        answer(self, target, op_error{each.serial, false, reason});
}

void adapter_server::on_line(context& self, job_id job, output_stream stream,
                             std::string_view line) {
    if (line.find_first_not_of(" \t") == line.npos) return;
    process& source = process_of(job);
    if (stream == output_stream::standard_error) {
        source.last_error = quoted_output(line);
    } else if (workload_.place == operation_place::shell) {
        on_shell_line(self, source, line);
    } else if (!jobs_.is_program_running() && !(source.current && parse_json(line))) {
        return;  // a fault is ending the program: half an answer, or a last word
    } else if (source.current) {
        answer(self, source, op_reply{*source.current, std::string(line)});
    } else {
        strays_.add(self, name_, line);
    }
}

void adapter_server::on_shell_line(context& self, process& source, std::string_view line) {
    if (!source.current) return;  // a command has left a child behind
    const std::optional<std::string> code = command_shell::exit_code_in(line);
    if (!code) {
        source.output.append(line).push_back('\n');
    } else if (*code == "0") {
        answer(self, source, op_reply{*source.current, source.output});
    } else {
        const std::string after = source.last_error.empty() ? "" : " after " + source.last_error;
        answer(self, source,
               op_error{*source.current, true, "the command exited with code " + *code + after});
    }
}

void adapter_server::on_end(context& self, job_id job, const program_end& end) {
    process& source = process_of(job);
    if (job == program) is_up_ = false;
    if (copies_.erase(job) != 0) source.job.reset();
    std::deque<op_request> unseen = std::exchange(source.waiting, {});
    const std::string reason = name_ + " " + end.description;
    if (source.current) answer(self, source, op_error{*source.current, true, reason});
    source.waiting = std::move(unseen);
    refuse_waiting(self, source, reason);
}

}  // namespace partita::detail
