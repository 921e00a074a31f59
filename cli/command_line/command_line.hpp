#pragma once

#include <vector>

#include <cli/command_line/run_wrapper.hpp>
#include <cli/options/declaration.hpp>
#include <cli/report/session.hpp>
#include <partita/runtime/code_coverage.hpp>

namespace partita::cli {

/// What a program links. partita::main has only the usual commands.
struct optional_parts {
    void (*usual_commands)(declaration&, session&, const optional_parts&) = nullptr;
    std::vector<void (*)(declaration&, session&)> commands{};
    discovery_parser discovery = nullptr;
    run_wrapper_maker run_wrapper = nullptr;
    detail::code_mapper code_mapper = nullptr;  ///< for `explore --coverage`
    decltype(session::list_suite) list_suite = nullptr;
};

/// Runs the words after the name of the program, such as `explore raft`. Throws failure.
[[nodiscard]] int run_words(session, std::vector<std::string> words, const optional_parts&);

/// See run_program.
[[nodiscard]] int run_command_line(int argc, char** argv, std::vector<application>,
                                   const optional_parts&);

}  // namespace partita::cli
