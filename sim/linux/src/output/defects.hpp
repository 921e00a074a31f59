#pragma once

#include <string_view>

#include <partita/processes/threads.hpp>
#include <partita/text/program_failure.hpp>

/// Tells a defect that a library has detected from an abort or an exit that the program has chosen.
namespace partita::detail {

/// The defect that this line announces, if an abort follows it. Without one it says nothing:
/// `malloc(): Cannot allocate memory` is the program's own message.
[[nodiscard]] program_defect defect_before_abort(std::string_view line);

/// The defect that the stack of an abort shows. A server's standard error may go to a file.
[[nodiscard]] program_defect defect_in(const crash_backtrace&);

/// Depends on the format in which the error was printed, and never on its type, which the program
/// names.
[[nodiscard]] program_defect defect_in(const reported_error&);

}  // namespace partita::detail
