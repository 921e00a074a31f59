#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

struct Elf;

/// Finds the instructions whose result depends on the computer; see guest/sites/uncontrolled.hpp.
namespace partita::detail {

/// The records that answer a protocol::describe_uncontrolled. Each file is read once per thread.
[[nodiscard]] const std::string& uncontrolled_records(const std::string& real_file,
                                                      std::int64_t bytes);

/// The protocol::file_offsets for these.
[[nodiscard]] std::string offset_records(const std::vector<std::uint32_t>&);

struct code_segment {
    std::uint64_t address = 0;
    std::uint64_t offset = 0;
    std::string_view bytes;  ///< not empty
};
/// The sections with instructions, or the executable segments of a file without sections.
[[nodiscard]] std::vector<code_segment> code_segments_of(Elf*);

}  // namespace partita::detail
