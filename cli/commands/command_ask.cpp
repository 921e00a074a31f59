#include <algorithm>
#include <iostream>
#include <memory>
#include <optional>
#include <thread>

#include <cli/nodes/asking.hpp>
#include <cli/nodes/security_arguments.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <engine/wording/json_report.hpp>
#include <partita/runtime/client.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct ask_arguments {
    std::string address;
    std::vector<std::string> words;
    client_arguments client;
    duration timeout = 10s;
    bool retry = false;
    bool from_input = false;
    bool json = false;
};

/// Sends commands to one node. Connects and reconnects on demand.
class command_client {
   public:
    explicit command_client(const ask_arguments& args)
        : options_(args.client.connection_to(args.address)),
          retries_(args.retry),
          timeout_(args.timeout) {}

    /// Returns an `unknown` response if the command may or may not have run, and an error if it was
    /// refused. Throws failure if the node is unreachable.
    [[nodiscard]] tl::expected<response, std::string> ask(const command& request) {
        const time_point deadline = steady_now() + timeout_;
        std::string reason;
        do {
            if (auto answer = try_once(request, deadline, reason)) {
                if (!answer->refused.empty()) return tl::unexpected(std::move(answer->refused));
                const bool is_known = answer->response.kind != response_kind::unknown;
                if (is_known || !retries_) return std::move(answer->response);
                reason = std::move(answer->response.value);
            }
            if (!retries_) break;
            std::this_thread::sleep_for(100ms);
        } while (steady_now() < deadline);
        return response::unknown(reason);
    }

   private:
    [[nodiscard]] std::optional<asked_response> try_once(const command& request,
                                                         time_point deadline, std::string& reason) {
        const auto left = [&] { return std::max<duration>(deadline - steady_now(), 1ms); };
        if (connected_ && !connected_->is_connected()) connected_.reset();
        if (!connected_) {
            options_.connect_max = left();
            auto connection = client::open(options_);
            if (!connection) {
                if (!retries_) throw failure(connection.error());
                reason = connection.error();
                return std::nullopt;
            }
            connected_ = std::move(*connection);
        }
        auto answer = connected_->ask<asked_response>(request, left());
        if (!answer) {
            connected_.reset();
            reason = answer.error();
            return std::nullopt;
        }
        if (answer->is_ending && retries_) {
            connected_.reset();
            reason = answer->response.value;
            return std::nullopt;
        }
        return std::move(*answer);
    }

    client_options options_;
    bool retries_;
    duration timeout_;
    std::unique_ptr<client> connected_;
};

struct reply_report {
    std::string_view kind;
    std::string value;
};
PARTITA_MESSAGE(reply_report, kind, value)

void print_response(const response& reply, bool json) {
    print((json ? as_json(reply_report{to_text(reply.kind), reply.value}) : shown(reply)) + "\n");
}

/// Prints one line, so that each input line has an output line.
void print_refusal(const std::string& reason, bool json) {
    print((json ? as_json(reply_report{"refused", reason}) : "REFUSED " + reason) + "\n");
}

int code_for(const response& reply) {
    return reply.kind == response_kind::ok     ? exit_code::holds
           : reply.kind == response_kind::fail ? exit_code::violated
                                               : exit_code::inconclusive;
}

int ask(const ask_arguments& args) {
    if (args.from_input != args.words.empty())
        throw failure("expected a command, such as 'write x 1', or --stdin");
    command_client requester(args);
    if (!args.from_input) {
        command request;
        request.name = args.words.front();
        request.arguments.assign(args.words.begin() + 1, args.words.end());
        const response reply = value_or_throw(requester.ask(request));
        print_response(reply, args.json);
        return code_for(reply);
    }
    int code = exit_code::holds;
    bool any_refused = false;
    for (std::string line; std::getline(std::cin, line);) {
        if (line.empty()) continue;
        const auto request = parse_command(line);
        const auto answer = request ? requester.ask(*request) : tl::unexpected(request.error());
        if (answer) {
            print_response(*answer, args.json);
            code = std::max(code, code_for(*answer));
        } else {
            print_refusal(answer.error(), args.json);
            any_refused = true;
        }
        finish_output();
    }
    return any_refused ? exit_code::bad_input : code;
}

}  // namespace

void add_ask(declaration& parser, session& invocation) {
    declaration command =
        parser.sub("ask", "Send a command to a running node and print the response",
                   "127.0.0.1:9001 write x 1");
    auto& args = command.runs<ask_arguments>(invocation, ask);
    command.word({"ADDRESS", "", "HOST:PORT of the node", true}, args.address);
    command.words({"COMMAND", "", "The command and its arguments"}, args.words);
    command.toggle("--stdin", "Read one command per line and print one response per line",
                   args.from_input);
    command.toggle("--retry",
                   "Retry until the timeout while the outcome is unknown; only for commands that "
                   "are safe to repeat",
                   args.retry);
    command.duration({"--timeout", "DURATION", "How long to wait for a response (default: 10s)"},
                     {1ms, 24h}, args.timeout);
    args.client.declare(command);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
