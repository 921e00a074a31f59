// The part of the program that tools/run needs for its first results. It builds in two thirds of
// the time of the whole, and is not installed.

#include <cli/command_line/command_line.hpp>
#include <cli/command_line/stored_commands.hpp>
#include <cli/crash_test/command_crash_test.hpp>
#include <partita/applications/commit.hpp>
#include <partita/applications/crash_test.hpp>

int main(int argc, char** argv) {
    using namespace partita;
    return cli::run_command_line(
        argc, argv, {commit::lampson_2pc(), crash_test()},
        {.commands = {cli::add_crash_test, cli::add_corpus, cli::add_replay, cli::add_why}});
}
