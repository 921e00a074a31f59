#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <string_view>

/// Whole files of the real computer. Each function throws failure.
namespace partita::detail {

/// That of a schedule; see parse_bounds.
inline constexpr std::size_t usual_file_bytes_max = 16U << 20;

/// Reads a file, or standard input for `-`. It is an error if that exceeds `bytes_max`.
[[nodiscard]] std::string read_file(const std::filesystem::path&,
                                    std::size_t bytes_max = usual_file_bytes_max);
/// Writes a file atomically by renaming a temporary file next to it.
void write_file(const std::filesystem::path&, std::string_view bytes);
/// Fails if write_file() could not create the file.
void check_creatable(const std::filesystem::path&);

}  // namespace partita::detail
