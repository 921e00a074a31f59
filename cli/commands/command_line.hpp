#pragma once

#include <vector>

#include <cli/commands/run_wrapper.hpp>
#include <cli/options/declaration.hpp>
#include <cli/report/session.hpp>
#include <partita/runtime/code_coverage.hpp>

namespace partita::cli {

/// The parts that partita::cli links and partita::main does not.
struct optional_parts {
    std::vector<void (*)(declaration&, session&)> commands;
    discovery_parser discovery = nullptr;
    run_wrapper_maker run_wrapper = nullptr;
    detail::code_mapper code_mapper = nullptr;  ///< for `explore --coverage`
    decltype(session::list_suite) list_suite = nullptr;
};

/// Runs the words after the name of the program, such as `explore raft`. Throws failure.
[[nodiscard]] int run_words(session, std::vector<std::string> words, const optional_parts& = {});

/// See run_program.
[[nodiscard]] int run_command_line(int argc, char** argv, std::vector<application>,
                                   const optional_parts&);

}  // namespace partita::cli
