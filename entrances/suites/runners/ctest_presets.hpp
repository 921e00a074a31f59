#pragma once

#include <optional>
#include <string>
#include <vector>

/// The test presets of CMake. The list of `ctest --show-only` has none of their settings.
namespace partita::engine::suites {

/// What a preset has under `execution`. A member is empty if it does not set that.
struct ctest_execution {
    std::optional<bool> is_parallel;
    std::optional<bool> shuffles;
    std::optional<bool> retries;  ///< a test that fails is repeated
};

/// Of the preset that these options select, with what it inherits. Nothing if they select none.
[[nodiscard]] std::optional<ctest_execution> ctest_preset_in(
    const std::vector<std::string>& options);

}  // namespace partita::engine::suites
