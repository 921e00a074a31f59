#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

/// Runs Docker, podman, skopeo or Compose on the real computer. No trial does that.
namespace partita::images {

struct tool_result {
    bool has_succeeded = false;
    std::string output;  ///< its first 64 MiB
    std::string errors;

    /// The last lines of standard error, as one short line without control characters.
    [[nodiscard]] std::string complaint() const;
};

/// Returns nothing if PATH has no such program. Its standard input is empty.
[[nodiscard]] std::optional<tool_result> run_tool(const std::vector<std::string>& words,
                                                  const std::filesystem::path& directory = ".");

}  // namespace partita::images
