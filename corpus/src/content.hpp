#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <partita/corpus/counterexample.hpp>

namespace partita::detail::store {

inline constexpr std::size_t id_length = 64;

/// Returns the SHA-256 (FIPS 180-4) of `bytes` as 64 hexadecimal digits. Throws std::runtime_error
/// if OpenSSL lacks SHA-256.
[[nodiscard]] std::string sha256_hex(std::string_view bytes);

/// Returns bad_input for a mismatched id (both ids are named), a verdict of `holds`, or a malformed
/// signature.
[[nodiscard]] result<void> check_content(const counterexample&);

/// Inverses of to_text. Return false for an unknown name.
[[nodiscard]] bool parse_status(std::string_view text, counterexample_status&);
[[nodiscard]] bool parse_verdict(std::string_view text, verdict&);

}  // namespace partita::detail::store
