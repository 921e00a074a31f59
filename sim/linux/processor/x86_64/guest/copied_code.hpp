#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

// A runtime may copy a function of its own as a template for generated code, breakpoints included.
// Nothing records such a copy, so the bytes around its breakpoint must show where it came from.
namespace partita::guest {

/// The bytes on each side of a breakpoint that are compared.
inline constexpr std::size_t code_margin_bytes = 24;
/// The code around a breakpoint, which is in the middle.
using code_window = std::array<std::uint8_t, 2 * code_margin_bytes + 1>;

/// Bytes that cannot be read count as breakpoints, which are no evidence.
code_window window_around(long address);

/// Finds the instruction that a copied breakpoint has replaced.
class origin_search {
   public:
    explicit origin_search(const code_window& copy) : copy_(copy) {}

    /// Compares the copy with an address of the current process that has had a breakpoint in place
    /// of `first_byte`.
    void consider(long address, std::uint8_t first_byte);
    /// That of the most similar instruction. Nothing if none is similar enough, or if the most
    /// similar ones disagree; the breakpoint may then be the program's own.
    [[nodiscard]] std::optional<std::uint8_t> first_byte() const;

   private:
    code_window copy_;
    std::size_t equal_bytes_max_ = 0;
    std::optional<std::uint8_t> first_byte_;  // of all candidates with that many equal bytes
};

}  // namespace partita::guest
