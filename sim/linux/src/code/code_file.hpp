#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "go_table.hpp"

struct Elf;

namespace partita::detail {

/// An executable or a shared library of this machine: its functions, and the names of places in
/// them. Addresses are those of the file, as if it were loaded at 0.
class code_file {
   public:
    struct function {
        std::uint64_t start = 0;
        std::uint64_t end = 0;
        std::string name;              ///< one word, unique in the file; empty if it has no symbol
        bool is_of_sanitizer = false;  ///< of a runtime that is linked into the file
    };

    /// Returns null unless the real file is for this processor and has this size. So a file that
    /// a program has written during the trial has no places. Each file is read once per thread.
    [[nodiscard]] static const code_file* open(const std::string& real_file, std::int64_t bytes);
    /// The same for any path and size.
    [[nodiscard]] static const code_file* open(const std::string& path);
    code_file(const code_file&) = delete;
    code_file& operator=(const code_file&) = delete;
    ~code_file();

    /// Without its directory.
    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] Elf* elf() const { return elf_; }
    /// Both are empty for other languages.
    [[nodiscard]] const go_table& go() const { return go_; }
    [[nodiscard]] std::string_view go_build_information() const { return go_build_information_; }
    /// Whether it is below /usr/lib or /lib.
    [[nodiscard]] bool is_of_system() const { return is_of_system_; }
    /// Whether it is a part of the C or C++ library, or the runtime of a sanitizer.
    [[nodiscard]] bool is_runtime_library() const;

    /// Whether the file is such a library, or has a sanitizer's function at the address.
    [[nodiscard]] bool is_runtime_code(std::uint64_t address) const;

    /// Sorted, and without overlaps.
    [[nodiscard]] const std::vector<function>& functions() const { return functions_; }
    [[nodiscard]] bool defines(std::string_view name) const { return by_name_.contains(name); }
    /// Returns null if no function is known there.
    [[nodiscard]] const function* function_at(std::uint64_t address) const;
    /// The symbol whose address the loader writes into this slot; empty if there is none.
    [[nodiscard]] std::string_view import_at(std::uint64_t slot) const;
    /// Equal for the functions of one package of Go, or of one namespace or class of C++.
    [[nodiscard]] std::uint64_t group_of(std::uint64_t address) const;

    /// Whether the function belongs neither to the system nor to the library of Go or C++.
    [[nodiscard]] bool is_own_code(std::uint64_t address) const;
    /// All such functions, in ascending order.
    [[nodiscard]] const std::vector<const function*>& own_functions() const;

    [[nodiscard]] std::optional<std::uint64_t> address_of(std::uint64_t offset) const;
    [[nodiscard]] std::optional<std::uint64_t> offset_of(std::uint64_t address) const;
    /// From the address to the end of its segment; empty if the file has no bytes for it.
    [[nodiscard]] std::string_view bytes_at(std::uint64_t address) const;
    /// Whether the program can write there once it has been loaded.
    [[nodiscard]] bool is_writable(std::uint64_t address) const;

    /// `sell+0x1c`. Without a symbol, `libc.so.6@3fa1c2+0x8a2f1`, with a digest of the code, so
    /// that the name fits no other build.
    [[nodiscard]] std::string place_of(std::uint64_t address) const;
    /// The reverse. The address may be in the middle of an instruction.
    [[nodiscard]] std::optional<std::uint64_t> address_named(std::string_view place) const;
    /// The function that such a name refers to, even if its offset is too large.
    [[nodiscard]] const function* function_named(std::string_view place) const;

   private:
    struct segment {
        std::uint64_t address = 0;
        std::uint64_t offset = 0;
        std::uint64_t file_bytes = 0;
        std::uint64_t memory_bytes = 0;
        bool is_writable = false;
        bool is_code = false;
    };

    /// `path` is the one on its machine.
    code_file(Elf*, const std::string& path);
    void read_segments();
    void read_sections();
    void arrange_functions();
    [[nodiscard]] const segment* segment_at(std::uint64_t address) const;
    [[nodiscard]] const std::string& build_name() const;

    Elf* elf_;
    std::string name_;
    bool is_of_system_;
    std::string_view image_;
    std::vector<segment> segments_;
    segment relocated_;  // read-only after the loader has written it
    std::vector<function> functions_;
    std::map<std::string_view, const function*, std::less<>> by_name_;
    std::map<std::uint64_t, std::string_view> imports_;
    go_table go_;
    std::string_view go_build_information_;
    std::vector<std::uint64_t> own_go_starts_;  // of the functions outside Go's library; sorted
    bool is_go_ = false;
    // Caches.
    mutable std::string build_name_;
    mutable std::optional<std::vector<const function*>> own_functions_;
};

/// Returns null unless it is an ELF file for this processor. Pass the result to elf_end().
[[nodiscard]] Elf* map_elf(const std::string& path);

/// `0x1c`.
[[nodiscard]] std::string offset_text(std::uint64_t);
/// Splits `NAME+0x1c`. Returns nothing for another form.
[[nodiscard]] std::optional<std::pair<std::string_view, std::uint64_t>> split_place(
    std::string_view);

/// Turns a symbol into one word of a schedule: `shop::sell` for `_ZN4shop4sellEi`.
[[nodiscard]] std::string function_word(std::string_view symbol);

}  // namespace partita::detail
