#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include <partita/trials/run.hpp>
#include <partita/workers/isolation.hpp>

namespace partita::cli {

/// A counterexample of programs, and the node whose files matter if the user has named one.
struct exported_trial {
    const application& app;
    const partita::schedule& schedule;
    const outcome& result;
    isolation_options isolation{};
    std::optional<node_id> node{};
};

/// Writes a folder with which a maintainer sees the failure on Linux, without Partita; see
/// docs/programs/debugging.md. Returns a line that describes it. Throws failure, and then writes
/// nothing. Requires: the directory is new or empty.
std::string export_bug_folder(const exported_trial&, const std::filesystem::path& directory);

}  // namespace partita::cli
