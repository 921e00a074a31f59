#pragma once

#include <string>
#include <vector>

#include <cli/report/session.hpp>

/// The part of a command line that names one program: `explore --env CI -- ./my_test`.
namespace partita::cli {

/// Turns the words after `--`, and the variables of `--env`, into those that select the application
/// `program`. Throws failure.
[[nodiscard]] std::vector<std::string> with_program_target(const session&,
                                                           std::vector<std::string> words);

/// Adds `--env` to the sub-commands that take a program, if the session has that application.
void declare_variables(const session&, CLI::App& root);

}  // namespace partita::cli
