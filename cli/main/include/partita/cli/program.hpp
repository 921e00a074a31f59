#pragma once

#include <vector>

#include <partita/trials/application.hpp>

#if __has_include(<partita/applications/stock.hpp>)
#include <partita/applications/stock.hpp>
#endif

namespace partita {

/// Runs the partita command line (list, run, explore, exhaust, replay, ...) for these applications.
/// Returns the exit code: 0 holds, 1 violated, 2 bad input, 3 nondeterminism, 4 inconclusive.
/// Example:
///
///     int main(int argc, char** argv) {
///         return partita::run_program(argc, argv, {lock_service()});
///     }
///
/// Link partita::main, or partita::cli for the stock applications and `node --discover` as well.
[[nodiscard]] int run_program(int argc, char** argv, std::vector<application> applications);

}  // namespace partita
