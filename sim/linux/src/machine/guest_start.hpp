#pragma once

#include <partita/text/result.hpp>

/// Starts the real process of a guest kernel, and explains why a computer cannot.
namespace partita::detail {

/// Starts a guest kernel that has `socket` as its link to the simulator and leads a new process
/// group. Returns its id. The caller keeps the socket, and reaps the process.
[[nodiscard]] result<int> spawn_guest(int socket);

/// Returns one line with the reason and the remedy if no trial of a program can run on this
/// computer. Starts a guest kernel to find out, until that has succeeded once.
[[nodiscard]] result<void> check_computer();

}  // namespace partita::detail
