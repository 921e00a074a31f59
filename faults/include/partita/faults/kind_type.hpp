#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include <partita/text/result.hpp>

/// Kinds of fault as values. Only code that names a kind needs their list, which is in kind.hpp, so
/// a new kind does not compile the rest again.
namespace partita {

enum class fault_kind : std::uint8_t;

/// The size of an array that has an entry for each kind, and the number of bits in a set of kinds.
inline constexpr std::size_t fault_kinds_max = 64;

[[nodiscard]] std::string_view to_text(fault_kind);
[[nodiscard]] result<fault_kind> parse_fault_kind(std::string_view);
/// In the order of the table.
[[nodiscard]] const std::vector<fault_kind>& all_fault_kinds();
/// The kinds that a search draws by default: those that occur on any network and machine. The
/// faults of programs are not among them; see trials/programs.hpp.
[[nodiscard]] const std::vector<fault_kind>& usual_fault_kinds();

}  // namespace partita

// Programs of users get the list with any header that has the type.
#ifndef PARTITA_EXPLICIT_INCLUDES
#include <partita/faults/kind.hpp>
#endif
