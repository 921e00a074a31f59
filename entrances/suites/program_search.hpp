#pragma once

#include <entrances/suites/test_search.hpp>

/// A command such as `go test ./...` starts several programs. Their tests share no memory, but they
/// do share files and ports.
namespace partita::engine {

/// Runs the entry for all programs, and shrinks a failure to the programs that it needs.
/// A program that fails by itself is left to its own entry.
[[nodiscard]] test_findings run_all_programs(const listed_test&, const suite_context&,
                                             const isolation_options&);

}  // namespace partita::engine
