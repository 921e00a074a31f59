#pragma once

#include <optional>
#include <string>
#include <vector>

#include <rapidcheck/Gen.h>

namespace partita::detail {

/// The implementation of an argument_generator.
struct argument_source {
    rc::Gen<std::vector<std::string>> words;
    /// Set for constant arguments. They use no randomness, so adding one changes no other draw.
    std::optional<std::vector<std::string>> fixed{};
};

}  // namespace partita::detail
