#pragma once

#include <vector>

#include <cli/options/declaration.hpp>
#include <cli/report/session.hpp>

namespace partita::cli {

/// The parts that partita::cli links and partita::main does not.
struct optional_parts {
    std::vector<void (*)(declaration&, session&)> commands;
    discovery_parser discovery = nullptr;
};

/// Runs a command line such as `explore raft`, for a command that translates to another.
[[nodiscard]] int run_sub_command(session, std::vector<std::string> words);

/// See run_program.
[[nodiscard]] int run_command_line(int argc, char** argv, std::vector<application>,
                                   const optional_parts&);

}  // namespace partita::cli
