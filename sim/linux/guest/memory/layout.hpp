#pragma once

namespace partita::guest {

/// Where the guest kernel puts the memory whose address a program leaves open.
struct memory_layout {
    long stack_top = 0;    ///< mmap chooses addresses above it,
    long mapping_end = 0;  ///< and below this one
    long spare_start = 0;  ///< where mmap looks if that area has no room
    /// Sanitizers describe the program's memory here, in terabytes that are mostly untouched.
    long shadow_start = 0;
    long shadow_end = 0;

    [[nodiscard]] constexpr long break_start() const { return stack_top - (1L << 36); }
    [[nodiscard]] constexpr bool is_shadow(long address) const {
        return address >= shadow_start && address < shadow_end;
    }
};

/// Programs hash and order by addresses, so stored counterexamples depend on these numbers.
inline constexpr memory_layout usual_layout{.stack_top = 0x2000'0000'0000,
                                            .mapping_end = 0x6000'0000'0000,
                                            .spare_start = 0x6000'0000'0000};

/// A sanitizer claims all addresses but those where Linux puts a program: its libraries and stack
/// from 0x7e80'0000'0000, and its executable from 0x5500'0000'0000.
inline constexpr memory_layout sanitizer_layout{.stack_top = 0x7e90'0000'0000,
                                                .mapping_end = 0x7ef0'0000'0000,
                                                .spare_start = 0x5500'0000'0000,
                                                .shadow_start = 0x7fff'7000,
                                                .shadow_end = 0x5000'0000'0000};

}  // namespace partita::guest
