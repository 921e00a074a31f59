#include <chrono>
#include <optional>
#include <string>

#include <cli/nodes/asking.hpp>
#include <cli/nodes/security_arguments.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <partita/runtime/client.hpp>
#include "commands.hpp"

namespace partita::cli {
namespace {

struct retire_arguments {
    std::string address;
    std::optional<std::string> name;
    client_arguments client;
    bool json = false;
};

struct retire_report {
    std::string retired;
    bool confirmed = false;
};
PARTITA_MESSAGE(retire_report, retired, confirmed)

int retire_member(const retire_arguments& args) {
    constexpr duration retirement_max = 10s;
    if (args.name && args.name->empty()) throw failure("NAME is empty: expected a member");
    const auto node = value_or_throw(client::open(args.client.connection_to(args.address)));
    const retire_request request{args.name.value_or("")};
    const auto answer = value_or_throw(node->ask<retire_answer>(request, retirement_max));
    if (!answer.refused.empty()) throw failure(answer.refused);
    if (args.json) {
        print_json(retire_report{answer.name, answer.was_known});
    } else if (answer.was_known) {
        print(answer.name + " has left the cluster\n");
    } else {
        print("cannot tell: " + args.address + " has announced the removal, but " + answer.name +
              " is not its neighbour; ask a neighbour of " + answer.name + "\n");
    }
    return answer.was_known ? exit_code::holds : exit_code::inconclusive;
}

}  // namespace

void add_retire(declaration& parser, session& invocation) {
    declaration command =
        parser.sub("retire", "Remove a member from a running cluster", "127.0.0.1:9001 n3");
    auto& args = command.runs<retire_arguments>(invocation, retire_member);
    command.word({"ADDRESS", "", "HOST:PORT of a node", true}, args.address);
    command.word({"NAME", "", "The member, which may be down (default: the node at ADDRESS)"},
                 args.name);
    args.client.declare(command);
    command.toggle("--json", "Print JSON", args.json);
}

}  // namespace partita::cli
