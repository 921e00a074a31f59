#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <partita/processes/process_actor.hpp>

namespace partita {

/// Among the variables of a command, this and a path stand for the variables in that file. A null
/// byte ends each. The directories of PATH and LD_LIBRARY_PATH are put before the earlier ones.
inline constexpr std::string_view variables_file_word = "PARTITA_VARIABLES=";

/// With what a machine starts program::command.
struct planned_start {
    std::vector<std::string> arguments;  ///< the command without the words that set variables
    std::map<std::string, std::string> variables;
    std::string directory;        ///< absolute, as the program sees it
    std::string real_executable;  ///< see real_file_of()
};

/// Returns an error if the executable or the user is missing.
[[nodiscard]] result<planned_start> planned_start_of(const program&);

}  // namespace partita
