#pragma once

#include <partita/trials/application.hpp>

namespace partita {

/// The kind of violation if a command or a server has failed during the set-up.
inline constexpr std::string_view setup_failed = "set-up failed";

/// The application `processes`: the programs of a cluster file; see docs/programs/cluster-files.md.
/// It runs no trial itself: application::load returns the application of one file.
[[nodiscard]] application process_cluster();
/// The same with further properties for every file. They find what the programs have reported
/// among the notes of the trace: see printed_history() and partita/processes/assertions.hpp.
[[nodiscard]] application process_cluster(std::vector<property> additions);
/// Reads a cluster file. The result is ready for run() and explore(), and may get more properties.
[[nodiscard]] result<application> load_cluster(const std::string& path);

/// The application `program`: one command that exits with 0 when it passes, such as a test. Its
/// default faults are stalls; see docs/programs/command.md.
[[nodiscard]] application single_program();

}  // namespace partita
