#pragma once

#include <elfutils/libdw.h>
#include <cstdint>
#include <memory>
#include <optional>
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

/// The tables for exceptions have the start of an instruction shortly before most addresses, and
/// are much quicker to read than the symbols.
class unwind_tables {
   public:
    explicit unwind_tables(Elf* elf) : tables_(dwarf_getcfi_elf(elf), dwarf_cfi_end) {}
    [[nodiscard]] std::optional<std::uint64_t> start_before(std::uint64_t address) const;

   private:
    std::unique_ptr<Dwarf_CFI, int (*)(Dwarf_CFI*)> tables_;
};

/// The start of the function that contains the address, according to the symbols.
[[nodiscard]] std::optional<std::uint64_t> function_start_before(const std::string& real_file,
                                                                 std::uint64_t address);

struct code_segment {
    std::uint64_t address = 0;
    std::uint64_t offset = 0;
    std::string_view bytes;  ///< not empty
};
/// The sections with instructions, or the executable segments of a file without sections.
[[nodiscard]] std::vector<code_segment> code_segments_of(Elf*);

}  // namespace partita::detail
