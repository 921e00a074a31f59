#pragma once

#include <string>
#include <string_view>

#include <partita/text/result.hpp>

namespace partita {

struct decoded_text {
    std::string text;           ///< UTF-8, without a byte order mark
    std::string_view encoding;  ///< of the input: `UTF-8`, `UTF-16LE`, `Windows-1252`, ...
};

/// Detects the encoding of a file and converts it: UTF-8, UTF-16 and UTF-32 with or without a byte
/// order mark, and Windows-1252. If lines end in a carriage return alone, it becomes a line feed.
/// Damaged UTF-8 and binary data are returned unchanged, for the parser to report the position.
[[nodiscard]] result<decoded_text> decode_text(std::string bytes);

/// Converts the ASCII letters.
[[nodiscard]] std::string lower_case(std::string_view text);

}  // namespace partita
