#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include <partita/runtime/ids.hpp>
#include <partita/trials/test_parameters.hpp>

/// The checks that existing tests get without any code; see docs/programs/calls.md.
namespace partita::detail {

enum class call_check : std::uint8_t { no_timeout, retries, effect_twice, crash, recovery };
/// In the order of the enumerators.
inline constexpr std::array<std::string_view, 5> call_check_names{
    "no-timeout", "retries", "effect-twice", "crash", "recovery"};

/// An `allow` line, for one pair of machines.
struct allowed_call {
    call_check check = call_check::no_timeout;
    node_id caller{};
    node_id callee{};
    std::string name{};
    std::string line{};  ///< for messages
    bool operator==(const allowed_call&) const = default;
};

}  // namespace partita::detail
