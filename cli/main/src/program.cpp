#include <partita/cli/program.hpp>

#include <cli/commands/commands.hpp>

int partita::run_program(int argc, char** argv, std::vector<application> applications) {
    return cli::run_command_line(argc, argv, std::move(applications),
                                 {.usual_commands = cli::add_usual_commands});
}
