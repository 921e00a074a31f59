#pragma once

#include <string>
#include <vector>

#include <cli/report/session.hpp>
#include <cli/searches/program_target.hpp>

/// The part of a command line that names one program: `explore --env CI -- ./my_test`.
namespace partita::cli {

/// Adds `--env` to the sub-commands that take a program, if the session has that application.
void declare_variables(const session&, CLI::App& root);

}  // namespace partita::cli
