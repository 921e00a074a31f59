#include <chrono>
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

struct switch_arguments {
    std::string address;
    std::string overlay;
    std::vector<std::string> servers;
    std::optional<std::chrono::nanoseconds> wait;
    client_arguments client;
    bool json = false;
};

struct switch_report {
    const overlay_answer& state;
    nullable<std::string> overlay{only_if(!state.overlay.empty(), state.overlay)};  // null: initial
    bool moving = state.is_moving;
};
PARTITA_PARTIAL_MESSAGE(switch_report, overlay, moving)

constexpr duration answer_max = 10s;

overlay_answer send_request(client& node, const overlay_request& request) {
    overlay_answer answer = value_or_throw(node.ask<overlay_answer>(request, answer_max));
    if (!answer.refused.empty()) throw failure(answer.refused);
    return answer;
}

int switch_cluster(const switch_arguments& args) {
    const auto node = value_or_throw(client::open(args.client.connection_to(args.address)));
    const time_point deadline = steady_now() + args.wait.value_or(duration{0});
    overlay_answer state = send_request(*node, {args.overlay, args.servers});
    while (state.is_moving && steady_now() < deadline) {
        std::this_thread::sleep_for(200ms);
        state = send_request(*node, {});
    }
    if (args.json) {
        print_json(switch_report{state});
    } else {
        print((state.is_moving ? "moving to " : "") +
              (state.overlay.empty() ? "initial overlay" : state.overlay) + "\n");
    }
    const bool is_done = !state.is_moving || (!args.wait && !args.overlay.empty());
    return is_done ? exit_code::holds : exit_code::inconclusive;
}

}  // namespace

void add_switch(declaration& parser, session& invocation) {
    declaration command =
        parser.sub("switch", "Move the running nodes of a cluster to another overlay",
                   "127.0.0.1:9001 hyparview:active=4 --wait 1m");
    auto& args = command.runs<switch_arguments>(invocation, switch_cluster);
    command.word({"ADDRESS", "", "HOST:PORT of any node; it notifies the others", true},
                 args.address);
    command.word({"OVERLAY", "", "As for `node --overlay`; omit it to print the current overlay"},
                 args.overlay);
    command.words({"--server", "HOST:PORT",
                   "A server for client-server (the contacted node); may be repeated"},
                  args.servers);
    command.duration({"--wait", "DURATION", "Wait up to this long for the switch to complete"},
                     {1ms, 24h}, args.wait);
    args.client.declare(command);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
