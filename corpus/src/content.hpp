#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include <partita/corpus/counterexample.hpp>

namespace partita::detail::store {

inline constexpr std::size_t id_length = 64;

/// A field of a counterexample apart from its schedule: a header line of the text form, and a
/// column.
struct stored_field {
    std::string_view key;
    std::string_view expectation{};  ///< empty if any text is valid
};

/// In the order of the header.
inline constexpr std::array<stored_field, 12> stored_fields{
    {{"id", "64 hexadecimal digits"},
     {"property"},
     {"kind"},
     {"explanation"},
     {"verdict", "violated or inconclusive"},
     {"trace_hash", "16 hexadecimal digits"},
     {"signature", "16 hexadecimal digits"},
     {"status", "open, reproduces, fixed or stale"},
     {"strategy"},
     {"seed"},
     {"build"},
     {"found_at"}}};

[[nodiscard]] std::string field_value(std::string_view key, const counterexample&);
/// Inverts field_value(). Returns false for a text that is no verdict, status or trace hash.
[[nodiscard]] bool set_field(std::string_view key, const std::string& text, counterexample&);

/// The inputs as they are stored. They include the identity of the failure, so that neither the
/// schema nor the header of the text form needs a field that earlier files lack.
[[nodiscard]] std::map<std::string, std::string> stored_inputs_of(const counterexample&);
/// Inverts that: moves the identity from the inputs to the violation.
void take_identity(counterexample&);

/// Describes a mismatched id, a verdict of `holds` or a malformed signature; empty if there is
/// none.
[[nodiscard]] std::string content_problem(const counterexample&);

}  // namespace partita::detail::store
