#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include <partita/schedules/codec.hpp>
#include <partita/text/encoding.hpp>
#include <partita/text/files.hpp>

namespace partita::engine {

/// Whether `name` exists or is `-` (standard input).
[[nodiscard]] bool is_file(const std::string& name);

/// Whether a later command can use the same name: not standard input, a pipe or a descriptor.
[[nodiscard]] bool can_be_read_again(const std::string& name);

/// Returns `./-x` for `-x`, so that a command does not read the path as a flag. Keeps `-`.
[[nodiscard]] std::string as_operand(const std::string& path);

using partita::detail::read_file;
using partita::detail::write_file;
static_assert(partita::detail::usual_file_bytes_max == parse_bounds{}.bytes_max);

/// Like read_file, but converts to UTF-8.
[[nodiscard]] decoded_text read_text_file(const std::filesystem::path&,
                                          std::size_t bytes_max = parse_bounds{}.bytes_max);

/// Like write_file, for a text that may have secrets, such as a schedule. Masks them.
void write_result(const std::filesystem::path&, std::string_view text);
/// Throws failure if write_file() could not create the file. Call it before long work. To protect
/// inputs, also fails if the file has content that does not begin with `prefix`.
void check_writable(const std::filesystem::path&, std::string_view prefix = "");
/// Throws failure if writing `output` would replace `input`.
void check_distinct(const std::filesystem::path& output, const std::filesystem::path& input);

/// Returns the `*.schedule` files of a directory, sorted by name. Throws failure on an error or if
/// there are none.
[[nodiscard]] std::vector<std::filesystem::path> schedule_files_in(const std::filesystem::path&);

}  // namespace partita::engine
