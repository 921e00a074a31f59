#include <partita/trials/asking.hpp>

#include <variant>

#include <partita/schedules/codec.hpp>

namespace partita {

tl::expected<command, std::string> parse_command(std::string_view line) {
    const auto script = parse_schedule("app asked\n" + std::string(line) + "\n");
    const command* request = nullptr;
    if (script && script->steps.size() == 1) request = std::get_if<command>(&script->steps.front());
    if (request == nullptr || !request->node.empty()) {
        return tl::unexpected("'" + std::string(line) +
                              "': expected a command, such as: write x 1");
    }
    return *request;
}

tl::expected<response, std::string> ask(client& node, std::string_view line, duration timeout) {
    const auto request = parse_command(line);
    if (!request) return tl::unexpected(request.error());
    auto answer = node.ask<asked_response>(*request, timeout);
    if (!answer) return response::unknown(answer.error());
    if (!answer->refused.empty()) return tl::unexpected(answer->refused);
    return std::move(answer->response);
}

}  // namespace partita
