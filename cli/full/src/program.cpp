#include <partita/cli/program.hpp>

#include <cli/commands/commands.hpp>
#include <cli/full/full_parts.hpp>
#include <cli/report/failure.hpp>
#include <cli/report/terminal.hpp>
#include <partita/discovery/discovery.hpp>
#include <partita/runtime/node.hpp>
#include <partita/runtime/socket_node.hpp>

namespace partita {
namespace {

cli::discovery_starter prepare_discovery(const std::string& source) {
    const auto options = cli::value_or_throw(parse_discovery(source));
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
        return std::make_shared<discovery_agent>(options, std::move(calls));
    };
}

}  // namespace

cli::optional_parts cli::full_parts() {
    return {.usual_commands = add_usual_commands,
            .commands = {add_zoo, add_tables, add_overlay},
            .discovery = prepare_discovery};
}

int run_program(int argc, char** argv, std::vector<application> applications) {
    return cli::run_command_line(argc, argv, std::move(applications), cli::full_parts());
}

}  // namespace partita
