#include "copied_code.hpp"

#include <guest/base/abi.hpp>
#include <guest/base/user_memory.hpp>
#include <guest/sites/coverage.hpp>

namespace partita::guest {
namespace {

/// Counts the equal bytes on one side of the middle, up to the first difference, where the template
/// ends or the runtime has filled in a constant. Other breakpoints have come and gone since the
/// copy was made, so they are skipped.
std::size_t equal_bytes_towards(int direction, const code_window& copy, const code_window& origin) {
    constexpr int margin = code_margin_bytes;
    std::size_t count = 0;
    for (int distance = 1; distance <= margin; ++distance) {
        const auto index = as<std::size_t>(margin + direction * distance);
        if (copy[index] == breakpoint_byte || origin[index] == breakpoint_byte) continue;
        if (copy[index] != origin[index]) break;
        ++count;
    }
    return count;
}

}  // namespace

code_window window_around(long address) {
    const long start = address - long{code_margin_bytes};
    code_window window{};
    if (copy_from_user(window.data(), start, window.size()) == 0) return window;
    for (std::size_t index = 0; index < window.size(); ++index) {
        if (copy_from_user(&window[index], start + as<long>(index), 1) != 0)
            window[index] = breakpoint_byte;
    }
    return window;
}

void origin_search::consider(long address, std::uint8_t first_byte) {
    // The instruction of a site has at least two bytes. This test excludes nearly all candidates.
    if (byte_at(address + 1) != copy_[code_margin_bytes + 1]) return;
    const code_window origin = window_around(address);
    const std::size_t count =
        equal_bytes_towards(-1, copy_, origin) + equal_bytes_towards(1, copy_, origin);
    if (count > equal_bytes_max_) {
        equal_bytes_max_ = count;
        first_byte_ = first_byte;
    } else if (count == equal_bytes_max_ && first_byte_ != first_byte) {
        first_byte_.reset();
    }
}

std::optional<std::uint8_t> origin_search::first_byte() const {
    // About three instructions. Fewer would often be equal by chance in a large program.
    constexpr std::size_t equal_bytes_min = 10;
    return equal_bytes_max_ >= equal_bytes_min ? first_byte_ : std::nullopt;
}

}  // namespace partita::guest
