#pragma once

#include <array>
#include <vector>

#include "../base/abi.hpp"

namespace partita::guest {

class address_space;

/// Replaces the frequently used `syscall` instructions of one address space with jumps into the
/// guest kernel, which cost a tenth of a trap. A jump reaches only 2 GiB, so it leads to a stub in
/// an area near the program's code. The program is not told of these areas, and may take them.
class call_stubs {
   public:
    /// Counts a trap at the instruction, and may replace it. Its stub jumps to `entry`, with the
    /// registers of the call and the address of the next instruction in rcx.
    void count_trap(const address_space&, long instruction, long number, long entry);
    /// Call before the program maps or unmaps the range.
    void give_way(long address, long bytes);
    /// Restores all instructions, and replaces none from then on.
    void remove();
    [[nodiscard]] bool contains(long address) const;

   private:
    static constexpr std::size_t patch_bytes_max = 8;
    using patch_bytes = std::array<char, patch_bytes_max>;
    struct patch {
        long address = 0;
        std::size_t size = 0;
        int protection = 0;  ///< of its page
        patch_bytes original{};
        patch_bytes replacement{};
    };

    /// Returns the stub's address, or 0.
    long add_stub(const address_space&, long instruction, long number, long entry);
    void add_patch(long address, std::string_view bytes, int protection);

    std::array<long, 2> areas_{};       // their addresses, once there is a stub
    std::array<long, 2> used_bytes_{};  // of each area; 0: it is not mapped
    std::vector<patch> patches_;
    std::array<std::uint8_t, 256> traps_{};  // by a hash of the instruction's address
    bool is_removed_ = false;
};

}  // namespace partita::guest
