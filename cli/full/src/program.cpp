#include <partita/cli/program.hpp>

#include <cli/commands/command_line.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <partita/discovery/discovery.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/socket_node.hpp>

#include "stock_commands.hpp"

namespace partita {
namespace {

cli::discovery_starter prepare_discovery(const std::string& source) {
    const auto options = parse_discovery(source);
    if (!options) throw cli::failure(options.error());
    return [options](socket_node& here) {
        discovery_callbacks calls;
        calls.found = [&here,
                       own = here.self().address](const std::vector<std::string>& addresses) {
            here.post([addresses, own](node& inside) {
                for (const std::string& each : addresses) {
                    if (each != own) inside.join(contact_at(each));
                }
            });
        };
        calls.failed = [](const std::string& reason) { cli::complain("discovery: " + reason); };
        return std::make_shared<discovery_agent>(*options, std::move(calls));
    };
}

}  // namespace

int run_program(int argc, char** argv, std::vector<application> applications) {
    return cli::run_command_line(
        argc, argv, std::move(applications),
        {{cli::add_zoo, cli::add_tables, cli::add_overlay}, prepare_discovery});
}

}  // namespace partita
