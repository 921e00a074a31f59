#include "adapter_server.hpp"

#include <utility>

#include <partita/processes/command_shell.hpp>
#include <partita/runtime/node.hpp>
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
        auto request = content_of<op_request>(message);
        if (!is_up_) {
            answer(self, op_error{request.serial, false, name_ + " is not running"});
            return true;
        }
        // Separate processes could overlap on Linux, unlike the requests to one adapter.
        if (current_ && workload_.place == operation_place::shell &&
            !excuses_.grant(excuse::serial_commands, name_))
            throw bound_reached{"commands of two clients would have overlapped"};
        waiting_.push_back(std::move(request));
    } else if (*message.type != message_type_of<next_request>) {
        return false;
    }
    write_next(self);
    return true;
}

void adapter_server::write_next(context& self) {
    if (current_ || waiting_.empty()) return;
    const op_request request = std::move(waiting_.front());
    waiting_.pop_front();
    current_ = request.serial;
    output_.clear();
    last_error_.clear();
    write_(self, request.line + "\n");
}

template <described Answer>
void adapter_server::answer(context& self, const Answer& content) {
    self.send(self.peer(workload_.host.node), content);
    current_.reset();
    // Only when the program waits again, so that a second line is not taken for the next answer.
    if (!waiting_.empty()) self.send_after(duration{0}, next_request{});
}

void adapter_server::on_line(context& self, output_stream stream, std::string_view line,
                             bool is_ending) {
    if (line.find_first_not_of(" \t") == line.npos) return;
    if (stream == output_stream::standard_error) {
        last_error_ = quoted_output(line);
    } else if (workload_.place == operation_place::shell) {
        on_shell_line(self, line);
    } else if (is_ending && !(current_ && parse_json(line))) {
        return;  // half an answer, or a last word
    } else if (current_) {
        answer(self, op_reply{*current_, std::string(line)});
    } else {
        strays_.add(self, name_, line);
    }
}

void adapter_server::on_shell_line(context& self, std::string_view line) {
    if (!current_) return;  // a command has left a child behind
    const std::optional<std::string> code = command_shell::exit_code_in(line);
    if (!code) {
        output_.append(line).push_back('\n');
    } else if (*code == "0") {
        answer(self, op_reply{*current_, output_});
    } else {
        answer(self, op_error{*current_, true,
                              "the command exited with code " + *code +
                                  (last_error_.empty() ? "" : " after " + last_error_)});
    }
}

void adapter_server::on_end(context& self, const program_end& end) {
    is_up_ = false;
    const std::deque<op_request> unseen = std::exchange(waiting_, {});
    const std::string reason = name_ + " " + end.description;
    if (current_) answer(self, op_error{*current_, true, reason});
    for (const op_request& each : unseen) answer(self, op_error{each.serial, false, reason});
}

}  // namespace partita::detail
