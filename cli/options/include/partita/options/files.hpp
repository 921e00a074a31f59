#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include <partita/schedules/codec.hpp>
#include <partita/text/encoding.hpp>

namespace partita::cli {

/// Whether that is a file, or `-`, which is standard input.
[[nodiscard]] bool is_file(const std::string& name);

/// The bytes of a file, or of standard input for `-`, of at most that many, usually the most that a
/// schedule may have. Throws failure.
[[nodiscard]] std::string read_file(const std::filesystem::path&,
                                    std::size_t bytes_max = parse_bounds{}.bytes_max);
/// The same, converted to UTF-8.
[[nodiscard]] decoded_text read_text_file(const std::filesystem::path&,
                                          std::size_t bytes_max = parse_bounds{}.bytes_max);

/// Writes the whole file or leaves what was there: to a temporary file beside it, which then takes
/// its name. Throws failure.
void write_file(const std::filesystem::path&, std::string_view bytes);

/// The files `*.schedule` of a directory, in order of name. Throws failure; when there are none,
/// too.
[[nodiscard]] std::vector<std::filesystem::path> schedule_files_in(const std::filesystem::path&);

}  // namespace partita::cli
