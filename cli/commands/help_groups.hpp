#pragma once

#include <cli/report/session.hpp>

namespace partita::cli {

/// Sorts the commands in the help by task, and the options of each long list by subject. A command
/// or an option that is hidden stays so.
void group_help(CLI::App& root);

}  // namespace partita::cli
